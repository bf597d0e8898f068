"""Adds wines without prices from a table, for `manage.py import_wines` and the admin."""
