"""Brings stored wines up to date after each change of the matcher's rules or vocabulary, whichever release made them.

The job `match-listings` first renews their keys (wine_keys.py), and then matches them again (steps.py). Last come the
listings that have no wine (refused.py).
"""
