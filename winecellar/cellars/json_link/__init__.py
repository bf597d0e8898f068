"""Lets other programs read a cellar as JSON, through a secret link. docs/using/cellar-json.md describes the format."""
