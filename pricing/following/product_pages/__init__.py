"""Finds a page's own product and its variants, from schema.org markup or Open Graph. No database, no network.

Call `reader.read_product`. The types are in product.py.
"""
