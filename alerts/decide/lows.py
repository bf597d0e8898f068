"""Says whether a price is below all earlier ones. Pure.

An earlier price in the same currency is compared as the merchant stated it. A price is below one in another currency
only if it is so by today's rate and by the rate of that day, so that no rate makes a low.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import UTC, date, timedelta

from alerts.decide.inputs import OfferNow, PriceOrigin
from pricing.history.past_prices import EarlierPrice, PastPrices
from pricing.money.conversion import Converter, CurrencyAmount, original_of
from pricing.money.rates import Rate
from pricing.times import ALWAYS

FindRates = Callable[[Iterable[tuple[str, date]]], Mapping[tuple[str, date], Rate]]


def is_new_low(
    offer: OfferNow,
    pasts: Mapping[str, PastPrices],
    recent: Sequence[CurrencyAmount],
    days: int | None,
    converter: Converter,
    find_rates: FindRates,
) -> bool:
    """Compares with the `days` before the price, or with all time. `recent` are prices that the `pasts` may lack."""
    is_back_unchanged = offer.origin is PriceOrigin.RETURN and not offer.lapsed_at and not offer.old_price
    if is_back_unchanged or offer.origin is PriceOrigin.CORRECTION:
        return False
    since = ALWAYS if days is None else offer.occurred_at - timedelta(days=days)
    stated = original_of(offer.price, offer.currency)
    steps = [
        (step, original_of(step.price, offer.currency))
        for wine_id, past in pasts.items()
        for step in past.prices_to_beat(offer.key if wine_id == offer.wine_id else None, since=since)
    ]
    earlier = [price for _, price in steps]
    if offer.old_price:
        earlier.append(original_of(offer.old_price, offer.currency))
    if not earlier or any(converter.convert(price, stated.currency) <= stated.amount for price in (*earlier, *recent)):
        return False
    return _is_lower_on_their_days(stated, steps, find_rates)


def _is_lower_on_their_days(
    stated: CurrencyAmount, steps: Sequence[tuple[EarlierPrice, CurrencyAmount]], find_rates: FindRates
) -> bool:
    foreign = [(step.at.astimezone(UTC).date(), price) for step, price in steps if price.currency != stated.currency]
    if not foreign:
        return True
    rates = find_rates({(currency, day) for day, price in foreign for currency in (price.currency, stated.currency)})
    for day, price in foreign:
        ours, theirs = (
            rates[stated.currency, day].to_usd(stated.amount),
            rates[price.currency, day].to_usd(price.amount),
        )
        if ours is None or theirs is None or ours >= theirs:
            return False
    return True
