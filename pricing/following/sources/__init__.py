"""Follows shops: reads the price lists that they publish anyway, and imports them like merchants' files.

services.py adds, follows and stops a source; `queue_due_sources` publishes a command for each check. checks.py reads a
whole list, linked_files.py takes the file at a link, and product_checks.py reads the products that webhooks have named.
"""
