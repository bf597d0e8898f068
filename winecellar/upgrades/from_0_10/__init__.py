"""Converts data that 0.10.0 has stored."""
