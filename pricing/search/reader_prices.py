"""Gives the search documents the prices that the reader sees, for filters and the order by price.

The index has the best price among all shops. A reader sees another if that shop does not deliver to them, or if they
count prices without tax. Then we read the offers.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from pricing.currencies.display_currency import current_reader
from pricing.models import Merchant
from pricing.offers.dollar_prices import dollar_values
from pricing.search.index import OFFERS_WHERE


class DocumentTable(NamedTuple):
    """The SQL of a table with the columns of the search documents, and its values by name.

    No wine costs less than its `price_band` says, so a search can skip bands without reading their offers.
    """

    sql: str
    values: dict[str, Any]

    @property
    def is_index(self) -> bool:
        return self == INDEX


INDEX = DocumentTable("pricing_winedocument", {})
READERS_OFFERS = OFFERS_WHERE.format(
    condition="merchant_id <> ALL (%(undelivering)s::text[])", counts="%(counts_untaxed)s OR NOT is_untaxed"
)
# Fewer shops give no lower price. One that is lower is newer than the index, and may not fit the price band.
WITH_READERS_PRICES = f"""(
    SELECT wine_id, words, place, vintage, size_ml, colour, family_id, rank, given.offers, current.is_only_untaxed,
           CASE WHEN %(counts_untaxed)s THEN 0 ELSE price_band END AS price_band,
           CASE WHEN %(counts_untaxed)s OR current.best_usd >= given.best_usd THEN current.best_usd
                WHEN current.offers > 0 THEN given.best_usd END AS best_usd
    FROM pricing_winedocument given, {READERS_OFFERS}
)"""  # noqa: S608  (constants)


def choose_readers_documents() -> DocumentTable:
    """Returns the documents with the reader's prices: up to 2 queries."""
    reader = current_reader()
    undelivering = _list_undelivering_shops(reader.country)
    if not undelivering and not reader.includes_untaxed:
        return INDEX
    values = {"undelivering": undelivering, "counts_untaxed": reader.includes_untaxed, "dollars": dollar_values()}
    return DocumentTable(WITH_READERS_PRICES, values)


def _list_undelivering_shops(country: str) -> list[str]:
    """Returns the IDs of the merchants that are known not to deliver to a country."""
    if not country:
        return []
    restricted = Merchant.objects.exclude(delivers_to=[])
    return list(restricted.exclude(delivers_to__contains=[country]).values_list("pk", flat=True))
