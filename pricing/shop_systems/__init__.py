"""Does for the products of Shopify and WooCommerce what other listings do not need, before and after their prices.

`shop_products.py` finds a product's one listing, whichever way it comes, and `joining.py` joins its copies. `waits/`
lets a product that a webhook has named wait for its shop's answer, and leaves out the rows that may be older.
"""
