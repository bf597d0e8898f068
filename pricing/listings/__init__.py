"""Turns what a merchant lists into offers of wines. A listing is one product of one merchant.

Begin with `recording.py`, which takes a batch of listings through steps 3 to 5. Only the products of Shopify and
WooCommerce need steps 1, 2 and 6, which `following/webhooks/updates.py`, `following/sources/product_answers.py` and
`catalogues/row_recorder.py` add.

1. `shop_products.py` finds a product's one listing, whichever way it comes. `joining.py` joins its copies.
2. `shown_prices.py` doubts a WooCommerce price that visitors may not see, and `held_prices.py` holds it back.
3. `years.py` settles the vintage, and `state.py` updates the listing.
4. `identify.py` finds its wine among `known_wines.py` and the shop's own `shop_listings.py`, or plans a new one.
   `wine_store.py` stores that. A shop's product skips this step until it has been public.
5. `results.py` decides whether the price is recorded. `wine_offers.py` makes one offer of a wine's listings.
6. `list_waits.py` waits for a followed shop's list to show what a webhook has changed. It begins with a table of
   the states and events of steps 2 and 6. `product_requests.py` asks for single products, `early_readings.py` for all.

`removal.py` ends the listings that have gone from a list. `services.py` has what operators and upgrades do with one.
"""
