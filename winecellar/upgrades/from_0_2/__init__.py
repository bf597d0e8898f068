"""Converts the data of 0.2.0."""
