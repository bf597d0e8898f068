"""Follows shops: reads the price lists that they publish anyway, and imports them like merchants' files.

`add_source()` and `follow()` (services.py) are for operators; `queue_due_sources` publishes a command for each check.
"""
