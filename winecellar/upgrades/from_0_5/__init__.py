"""Converts data that 0.5.0 has stored."""
