"""Reads the product lists that shops write for Google, Wine-Searcher and Vivino. Pure.

Begin with `google.py`. Each format has its file, and `xml_products.py` reads the XML for all of them.

Google's fields are those of its product data specification (support.google.com/merchants/answer/7052112).
Wine-Searcher's page for merchants (wine-searcher.com/trade/datafeed) defines the order of the text's columns. Vivino
publishes its format only to its merchants; these fields are those that feed plugins for WooCommerce write.
"""
