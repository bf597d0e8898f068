"""Reads and compares the names of wines. Pure: listings/ stores what matching.py decides."""
