"""Reads the rows of a stored price list, stages them in a table, and turns them into prices."""
