"""Lets a webhook's change wait until its followed shop confirms it, since a webhook may have a club's price.

Begin with this example, and then read `list_waits.py`. `webhooks/`, `sources/` and `shops/` are in `following/`.

A merchant cuts a wine from £40 to £35, and WooCommerce sends a webhook:

1. `webhooks/updates.py` gets it from `webhooks/intake.py`, and takes steps 2 to 5 in one transaction.
2. `shown_prices.doubt_all` doubts the £35, since we can ask this shop.
3. `doubted_prices.keep_offers` leaves the offer at £40.
4. `list_waits.begin` stores a wait. It has the £35, and the replaced £40 as an appearance (`appearances.py`).
5. `product_requests.ask` queues the command `check_products`, which a worker gives to `following/handler.py`.
6. `sources/product_checks.py` asks the shop for the product (`shops/woocommerce/single_products.py`).
7. The shop answers £35, and `sources/product_answers.py` takes the last steps in one transaction.
8. `list_waits.drop_lagging_answers` keeps the £35. It would drop £40, which may have come from a cache.
9. `shown_prices.settle_rows` notes that visitors see the price that the merchant has entered.
10. `../recording.py` makes £35 the offer, and `list_waits.finish_request` quietens the wait.

If step 6 is refused or keeps failing, `early_readings.py` queues a reading of the whole list, which answers waits too
(`catalogues/row_recorder.py`). If that fails as well, step 6 tries both in turn. Every five minutes,
`sources/open_waits.py` follows up the waits that are left.

Shopify's webhooks have the prices of visitors, so these count at once, and we only read its list early if that lags.
A WooCommerce shop that we cannot ask has no waits: `shown_price_rules.py` decides what its webhooks' prices mean.
If it cannot tell, `doubted_prices.lapse_changed` hides the old price.

Each product is in one of these states:

none     It has no wait, so we believe the list.
quiet    Its wait remembers what webhooks have replaced, so that a cached list cannot bring that back.
urgent   The same, and we keep asking the shop until it answers.
doubted  The same, and the wait holds WooCommerce's price. That is never published: it can only hide the old one.

The table has the state that follows each event, and the function of `list_waits.py` or the file that decides:

event                             what becomes of its price   none     quiet    urgent   doubted  where
--------------------------------  --------------------------  -------  -------  -------  -------  ---------------
A webhook…
  has WooCommerce's price         waits; the offer stays      doubted  doubted  doubted  doubted  begin
  has Shopify's price, or none    recorded                    quiet    quiet    urgent   urgent   begin
  leaves a variation to the list  the offer ends              urgent   urgent   urgent   urgent   begin
  is older than the last list     dropped                     urgent   urgent   urgent   doubted  begin
  is unused, as from a copy       dropped                     none     quiet    urgent   doubted  in webhooks/
  comes while we have no list     judged without a list       none     none     none     none     begin
The list, or a product of it…
  was read before the wait        dropped                     -        quiet    urgent   doubted  is_answer
  lags behind the webhook         dropped                     -        urgent   urgent   doubted  is_answer
  answers for the product alone   recorded                    -        quiet    quiet    quiet    finish_request
  answers as a whole              recorded                    none     none     none     none     end_answered
  is no longer read               dropped                     -        none     none     none     give_up
An export…
  repeats the price, or has none  recorded                    none     quiet    urgent   doubted  shown_prices.py
  has another price               dropped                     none     quiet    urgent   doubted  shown_prices.py

A list lags if it shows what a webhook has replaced, within CACHE_TIME of that webhook. Otherwise it answers, also by
leaving the product out. Waits compare the shop's own prices, before a plugin's discount, but also remember a discount
that an answer has ended. If a waiting price comes with another wine's name, the old offer ends. If it is higher, has
new details or lacks the offer's discount, that offer lapses once the shop fails to answer (`doubted_prices.py`).
If it is lower, the offer lapses only when we give up.
"""
