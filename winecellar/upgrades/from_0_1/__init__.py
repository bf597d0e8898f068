"""Converts the data of 0.1.0."""
