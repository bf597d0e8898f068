"""Follows shops: reads the price lists that they publish anyway, and imports them like merchants' files.

views.py has the operators' pages, services.py what they do; `queue_due_sources` publishes a command for
each check.
"""
