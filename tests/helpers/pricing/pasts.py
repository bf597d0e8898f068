"""Makes the past of a wine without a database, from its shops' prices in dollars."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal

from pricing.history.past_prices import EndOrReturn, OfferHistory, PastPrices, PriceSeries, to_microseconds
from pricing.money.conversion import Converter, CurrencyAmount
from pricing.shopper import OfferConditions, OfferKey, Shopper

NOW = datetime(2026, 6, 1, tzinfo=UTC)
SOLD_OUT, LAPSED = "sold out", "lapsed"


def offer_with(changes, *, at="A", has_arrived=True, now=NOW):
    """`changes` are a price, SOLD_OUT or LAPSED by the number of days ago."""
    prices, stock, withdrawn_at = {}, [], None
    for days, change in changes.items():
        time = now - timedelta(days=days)
        if change in (SOLD_OUT, LAPSED):
            stock.append(EndOrReturn(time, has_ended=True, is_lapse=change == LAPSED))
        else:
            prices[time] = Decimal(change)
            stock += [EndOrReturn(time, has_ended=False)] if withdrawn_at else []
        withdrawn_at = time if change in (SOLD_OUT, LAPSED) else None
    series = PriceSeries("USD", list(map(to_microseconds, prices)), list(prices.values()))
    current, arrived_at = CurrencyAmount(prices[max(prices)], "USD"), min(prices) if has_arrived else None
    return OfferHistory(OfferKey(at, ""), [series], stock, current, max(prices), withdrawn_at, arrived_at)


def past_of(*histories, now=NOW):
    offers = [OfferConditions(merchant_id=history.key.merchant_id) for history in histories]
    return PastPrices(histories, offers, Shopper(), Converter(list), now=now)
