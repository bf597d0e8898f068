"""Reads the prices of WooCommerce shops."""

# Values of “Catalog visibility” with which customers do not find a product when they browse the shop.
OUTSIDE_CATALOGUE = ("hidden", "search")
