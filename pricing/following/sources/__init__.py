"""Follows shops: reads the price lists that they publish anyway, and imports them like merchants' files.

views.py has the operators' pages, services.py what they do; `queue_due_sources` publishes a command for
each check. checks.py reads a whole list, and product_checks.py only the products that webhooks have named.
"""
