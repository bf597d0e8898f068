"""Saves the database to files and restores them, with the programs of Postgres (docs/hosting/backup.md)."""
