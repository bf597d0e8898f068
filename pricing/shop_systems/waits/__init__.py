"""A webhook names a product, and we ask the shop for it. Without a fresh answer, the product has no offer.

A merchant cuts a wine from £40 to £35, and WooCommerce sends a webhook. `webhooks/` and `sources/` are in `following/`.

1. `webhooks/named_products.py` lets the product wait (`list_waits.py`), and queues a request (`product_requests.py`).
2. `sources/product_checks.py` asks the shop, at an address that no cache has: for the product, or for its page.
3. `sources/product_answers.py` records the £35, and keeps it with the wait as its answer.
4. We ask again after five minutes and after CACHE_TIME, since some caches ignore the address.

If step 2 fails, `lapses.py` hides the offer until the shop answers.

A whole list may come from a cache. So for CACHE_TIME, its row counts only if it agrees with the wait's answer. That is
how we read a shop that refuses single products too: the page gives the answer, and the list (`early_readings.py`) the
row. Shopify's webhook has the prices of visitors, so it is its own answer. So is a webhook that says “not for sale”.
"""
