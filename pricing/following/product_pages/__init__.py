"""Finds a page's own product and its variants, from schema.org markup or Open Graph. No database, no network.

Begin with `reader.read_product`. Its types are in `product.py`. Each step imports only those above it in this list:

wording    knows what shops write beside a price
visible    finds the lines and amounts that visitors see
markup     reads the product and its offers in the markup
checks     corrects these offers by what visitors see
variants   tells which bottles each offer is for
unmarked   lists the amounts of a pasted page without a price in its markup

`doubts.py` tells an unreadable price from a product that is gone. `links.py` reads the links of a page, for shops
without a sitemap.
"""
