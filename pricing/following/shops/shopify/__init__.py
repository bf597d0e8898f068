"""Reads the prices of Shopify shops."""

ONLY_VARIANT = "Default Title"  # Shopify's name for the single variant of a product without variants
