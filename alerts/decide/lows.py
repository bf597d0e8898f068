"""Compares prices with the lowest ones before them.

An earlier price in the same currency is compared as the merchant stated it. A price is below one in another currency
only if it is so by today's rate and by the rate of that day, so that no rate makes a low.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from typing import NamedTuple

from alerts.offer_facts import LowRank
from jobs.lib.database import fetch_tuples
from jobs.messages import dumps
from pricing.currencies.exchange_rates import find_rates
from pricing.money.conversion import Converter, CurrencyAmount, stated_price
from pricing.money.rates import Rate
from pricing.offers.price_steps import ObservedPrice
from pricing.shopper import OfferKey

# The lowest price of each offer in each of its currencies, within a period or still valid when it began, and the time
# of its first one.
LOWEST_PRICES = """
SELECT query.n, lowest.* FROM jsonb_to_recordset(%s::jsonb) AS query (
    n int, wine_id text, since timestamptz, until timestamptz, event_id text)
CROSS JOIN LATERAL (
    SELECT DISTINCT ON (merchant_id, terms, currency) min(observed_at) OVER (PARTITION BY merchant_id, terms),
           observed_at, merchant_id, price_usd, native_price, currency, terms
    FROM (
        SELECT observed_at, merchant_id, price_usd, native_price, coalesce(native_currency, '') AS currency, terms
        FROM pricing_pricehistory
        WHERE wine_id = query.wine_id AND NOT late AND event_id <> query.event_id
          AND observed_at BETWEEN coalesce(query.since, '-infinity') AND coalesce(query.until, 'infinity')
        UNION ALL
        SELECT * FROM (
            SELECT DISTINCT ON (merchant_id, terms)
                   query.since, merchant_id, price_usd, native_price, coalesce(native_currency, ''), terms
            FROM pricing_pricehistory WHERE wine_id = query.wine_id AND NOT late AND observed_at < query.since
            ORDER BY merchant_id, terms, observed_at DESC, id DESC
        ) first
        WHERE (SELECT change.price_usd IS NOT NULL FROM pricing_availability change
               WHERE change.wine_id = query.wine_id AND change.observed_at < query.since
                 AND (change.merchant_id, change.terms) = (first.merchant_id, first.terms)
               ORDER BY change.observed_at DESC, change.id DESC LIMIT 1) IS NOT FALSE
    ) prices ORDER BY merchant_id, terms, currency, coalesce(native_price, price_usd), price_usd
) lowest
"""


class LowestPriceQuery(NamedTuple):
    """Asks for a wine's lowest prices in a period, without that of one event."""

    wine_id: str
    since: datetime | None
    until: datetime | None
    event_id: str


@dataclass(frozen=True, eq=False)
class LowQuestion:
    """Asks whether the price of an event is a low among the offers of these wines that `count`.

    `processed` are earlier prices that count, with their times. The history may not have them yet. A price that
    `is_current` is compared with those since it began too.
    """

    stated: CurrencyAmount
    at: datetime
    event_id: str
    wine_ids: Sequence[str]
    counts: Callable[[str, OfferKey], bool]
    processed: Sequence[tuple[datetime, CurrencyAmount]]
    is_current: bool = False

    def since(self, days: int | None) -> datetime | None:
        return None if days is None else self.at - timedelta(days=days)

    def queries(self, days: int | None) -> list[LowestPriceQuery]:
        until = None if self.is_current else self.at
        return [LowestPriceQuery(wine_id, self.since(days), until, self.event_id) for wine_id in self.wine_ids]


class Lows:
    """Answers questions about the last `days`, or about all time. Load them first."""

    def __init__(self, converter: Converter) -> None:
        self._converter = converter
        self._lowest: dict[LowestPriceQuery, list[ObservedPrice]] = {}
        self._first_seen: dict[tuple[LowestPriceQuery, OfferKey], datetime] = {}
        self._rates: dict[tuple[str, date], Rate] = {}

    def load(self, questions: Iterable[tuple[LowQuestion, int | None]]) -> None:
        """Makes 1 query for new questions, and another if a price has to be compared with one in another currency."""
        questions = list(questions)
        queries = list({query for question, days in questions for query in question.queries(days)} - set(self._lowest))
        if queries:
            found = defaultdict(list)
            for n, first_seen, *row in fetch_tuples(
                LOWEST_PRICES, [dumps([{"n": n, **q._asdict()} for n, q in enumerate(queries)])]
            ):
                lowest = ObservedPrice(*row)
                found[n].append(lowest)
                self._first_seen[queries[n], lowest.key] = first_seen
            self._lowest |= {query: found[n] for n, query in enumerate(queries)}
        wanted = {
            _rate_key(question, earlier)
            for question, days in questions
            for earlier in self._in_other_currencies(question, days)
        } - self._rates.keys()
        if wanted:
            self._rates |= find_rates(wanted)

    def rank(self, question: LowQuestion, days: int | None) -> LowRank:
        amount, currency = question.stated
        since = question.since(days)
        processed = [price for at, price in question.processed if since is None or at >= since]
        earlier = [*processed, *map(stated_price, self._history(question, days))]
        lowest = min((self._converter.convert(price, currency) for price in earlier), default=None)
        if lowest is None:
            return LowRank.UNKNOWN
        if amount > lowest:
            return LowRank.HIGHER
        for other in self._in_other_currencies(question, days):
            dollars_then: Decimal | None = self._rates[_rate_key(question, other)].to_usd(amount)
            if dollars_then is None or other.price_usd is None or dollars_then >= other.price_usd:
                return LowRank.UNKNOWN
        return LowRank.LOWER if amount < lowest else LowRank.SAME

    def recorded_days(self, question: LowQuestion) -> int:
        """Returns for how many whole days before the question's price we have prices that count."""
        times = [at for at, _ in question.processed]
        for query in question.queries(None):
            counted = (price.key for price in self._lowest[query] if question.counts(query.wine_id, price.key))
            times += [self._first_seen[query, key] for key in counted]
        return (question.at - min([question.at, *times])).days

    def offers_seen_before(self, question: LowQuestion, days: int | None) -> list[tuple[str, OfferKey]]:
        """Returns the wines and offers that count, and had a price before that of the question."""
        return [
            (query.wine_id, price.key)
            for query in question.queries(days)
            for price in self._lowest[query]
            if question.counts(query.wine_id, price.key) and self._first_seen[query, price.key] < question.at
        ]

    def _history(self, question: LowQuestion, days: int | None) -> list[ObservedPrice]:
        return [
            price
            for query in question.queries(days)
            for price in self._lowest[query]
            if question.counts(query.wine_id, price.key)
        ]

    def _in_other_currencies(self, question: LowQuestion, days: int | None) -> list[ObservedPrice]:
        return [
            each for each in self._history(question, days) if stated_price(each).currency != question.stated.currency
        ]


def _rate_key(question: LowQuestion, earlier: ObservedPrice) -> tuple[str, date]:
    return question.stated.currency, earlier.at.astimezone(UTC).date()
