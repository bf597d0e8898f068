"""Lets a webhook's change wait until its followed shop confirms it. We never publish a WooCommerce webhook's price.

Begin with this example, and then read `list_waits.py`. `webhooks/`, `sources/` and `shops/` are in `following/`.

A merchant cuts a wine from £40 to £35, and WooCommerce sends a webhook:

1. `webhooks/updates.py` gets it from `webhooks/intake.py`, and takes steps 2 to 5 in one transaction.
2. `shown_prices.doubt_all` holds back the £35.
3. `doubted_prices.keep_offers` leaves the offer at £40. If we did not follow the shop, the offer would lapse.
4. `list_waits.begin` stores a wait. It has the replaced £40 as an appearance (`appearances.py`).
5. `product_requests.ask` queues the command `check_products`, which a worker gives to `following/handler.py`.
6. `sources/product_checks.py` asks the shop for the product (`shops/woocommerce/single_products.py`).
7. The shop answers £35, and `sources/product_answers.py` takes the last steps in one transaction.
8. `list_waits.drop_lagging_answers` keeps the £35. It would drop £40, which may have come from a cache.
9. `../recording.py` makes £35 the offer, and `list_waits.finish_request` quietens the wait.

If step 6 is refused or keeps failing, `early_readings.py` queues a reading of the whole list, which answers waits too
(`catalogues/row_recorder.py`). If that fails as well, step 6 tries both in turn. Every five minutes,
`sources/open_waits.py` follows up the waits that are left.

Shopify's webhooks have the prices of visitors, so these count at once, and we only read its list early if that lags.

Each product is in one of these states:

none     It has no wait, so we believe the list.
quiet    Its wait remembers what webhooks have replaced, so that a cached list cannot bring that back.
urgent   The same, and we keep asking the shop. If it is silent, a waiting price hides the offer (`doubted_prices.py`).
         A higher price also hides it if the shop's whole list lags.

The table has the state that follows each event, and the function of `list_waits.py` that decides:

event                                            its price  none    quiet   urgent  where
-----------------------------------------------  ---------  ------  ------  ------  -----------------------
A WooCommerce webhook or export has a price      waits      urgent  urgent  urgent  begin, begin_for_export
A webhook is late, or leaves a variation open    ignored    urgent  urgent  urgent  begin
A webhook has Shopify's price, or none           recorded   quiet   quiet   urgent  begin
The shop's answer lags behind a webhook          ignored    -       urgent  urgent  is_answer
The shop answers for the product alone           recorded   -       quiet   quiet   finish_request
The shop's whole list answers                    recorded   none    none    none    end_answered

An answer lags if it shows what a webhook has replaced, within CACHE_TIME of that webhook. Otherwise it counts, also if
it leaves the product out. Waits compare the shop's own prices, before a plugin's discount, but also remember a discount
that an answer has ended. If a webhook has another wine's name, the old offer ends.
"""
