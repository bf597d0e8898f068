"""Knows the shop systems, each in a folder of its own. registry.py lists them.

price_list.py   detects the system at an address and downloads its products
products.py     reads rows from what was downloaded
webhook.py      reads the system's webhooks
export.py       reads the file that merchants export from it

sitemap/ is for all other shops. webhook_fields.py reads what the webhooks of all systems have.
"""
