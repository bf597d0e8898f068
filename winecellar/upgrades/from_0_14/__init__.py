"""Converts the data of 0.14.0 and earlier releases."""
