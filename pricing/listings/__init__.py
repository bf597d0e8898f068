"""Turns what a merchant lists into offers of wines. A listing is one product of one merchant.

Each folder has one job, and neither imports the other: `identifying/` finds a product's wine, and `waits/` lets a
product that a webhook has named wait for its shop's answer. To follow a webhook, read `waits/__init__.py`.

Otherwise begin with `recording.py`, which takes a batch of listings through steps 3 to 5. Only the products of Shopify
and WooCommerce need steps 1, 2 and 6, which `following/webhooks/updates.py`, `following/sources/product_answers.py` and
`catalogues/row_recorder.py` add.

1. `shop_products.py` finds a product's one listing, whichever way it comes. `joining.py` joins its copies.
2. `waits/` leaves out a row that may be older than a webhook.
3. `years.py` settles the vintage, and `state.py` updates the listing.
4. `identifying/` finds its wine, or adds it. A shop's product skips this step until it has been public.
5. `results.py` decides whether the price is recorded. `wine_offers.py` makes one offer of a wine's listings.
6. `waits/` begins a wait for a webhook, or keeps the shop's answer with it.

`removal.py` ends the listings that have gone from a list. `services.py` has what operators and upgrades do with one.
"""
