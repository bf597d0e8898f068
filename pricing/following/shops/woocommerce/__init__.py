"""Reads the prices of WooCommerce shops."""
