"""Converts data that 0.4.0 has stored."""
