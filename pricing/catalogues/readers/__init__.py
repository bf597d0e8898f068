"""Reads the rows of a price list, without a database. Begin with `open_catalogue.py`.

`detect_format.py` recognises the format. The settings are in `options.py`, and what a reader returns is in `rows.py`.
Each step imports only those above it in this list:

cells           reads one cell: a size, a pack, a price, the stock
columns         recognises the columns of a table, and adds the merchant's choices
building        builds a row from its cells
product_lists   reads the feeds for Google, Wine-Searcher and Vivino
questions       finds what a person has to decide
report          describes each sheet, with a few rows as examples
"""
