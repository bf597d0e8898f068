"""Reads the prices of WooCommerce shops."""

# Values of “Catalog visibility” with which customers do not find a product when they browse the shop.
OUTSIDE_CATALOGUE = ("hidden", "search")


def system_id(product_id: str) -> str:
    """Returns our name for the product or variation with this ID."""
    return f"woocommerce/{product_id}"


def product_id(system_id: str) -> str:
    """Returns WooCommerce's ID of the product or variation with this system ID, or "" if it is none of its IDs."""
    system, _, number = system_id.partition("/")
    return number if system == "woocommerce" and number.isdecimal() else ""
