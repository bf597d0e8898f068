"""Converts data that 0.8.0 has stored."""
