"""Declares what pricing needs from the code above it. Each app connects its functions in its apps.py.

The `move_` functions run in the transaction that merges two wines, moves a listing, or undoes either. They move the
source wine's rows with these `ids`, or all of them for None, and return the IDs of those that moved.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import date, datetime
from decimal import Decimal
from typing import Any, NamedTuple, Protocol
from uuid import UUID

from django.db.models import QuerySet

from jobs.lib.callbacks import Callback
from pricing.models import Merchant, Wine


@dataclass(frozen=True, slots=True)
class StockCount:
    """How many bottles of a wine a merchant has. `is_new`: the merchant did not offer the wine before.

    A merchant may have several listings of a wine, each with its bottles. `since`: since when the one that is offered
    now has had this number. A `quantity` of None means that it has none.
    """

    wine_id: str
    quantity: int | None
    at: datetime
    price: Decimal
    currency: str
    is_new: bool
    since: datetime | None = None


class PriceSince(NamedTuple):
    """An offer's price from a time on. It has no `price_usd` while it is not on sale."""

    at: datetime
    price_usd: Decimal | None
    native_price: Decimal | None
    native_currency: str


class CorrectedPrices(NamedTuple):
    """The prices of a merchant's offer, oldest first, as we had read them and with an operator's corrected answer."""

    wine_id: str
    terms: str
    wrong: Sequence[PriceSince]
    right: Sequence[PriceSince]


class PersonsWine(NamedTuple):
    """A wine that a person owns or watches. It need not be in the catalogue."""

    user_id: int
    name: str
    producer: str
    family_id: UUID | None


class FoundOwnWine(NamedTuple):
    """A wine that a household owns or drank, in words: how many bottles it has, and each person's last note."""

    name: str
    colour: str
    country: str
    region: str
    url: str
    anchor: tuple[str, int]  # the kind and ID of the row that stands for it in addresses
    held: str
    notes: Sequence[str]
    wine_ids: Sequence[str]  # its vintages and sizes in the catalogue
    is_match: bool  # the search has found it among the household's wines, and not only among the shops'

    @property
    def wine_id(self) -> str | None:
        """Returns the wine whose picture it has."""
        return self.wine_ids[0] if self.wine_ids else None


class OwnMatches(NamedTuple):
    """A household's rows that match a search, the best first. The other fields are as in SearchResults."""

    rows: Sequence[tuple[str, int]] = ()
    corrected: str = ""
    is_partial: bool = False


class OwnWines(Protocol):
    """The wines that a household owns or drank."""

    def search(
        self, text: str, *, colour: str, region: str, vintage: int | None, limit: int, is_unfinished: bool
    ) -> OwnMatches:
        """Returns the rows of more than `limit` wines, if so many match."""

    def describe(self, rows: Sequence[tuple[str, int]], listed: Sequence[Wine], *, text: str) -> list[FoundOwnWine]:
        """Returns the wines of these rows, and then the others that are among the listed wines.

        Their addresses open the vintage and size in the search's `text`, or else the household's own.
        """


class Watched(NamedTuple):
    """The wines of people's alerts, and the texts of their saved searches, each with its user's ID."""

    wines: list[PersonsWine]
    searches: list[tuple[int, str]]


@Callback
def count_stock(*, merchant_id: str, counts: Mapping[str, StockCount]) -> None:
    """Takes the numbers of bottles in a merchant's feed, by wine. Connected by purchases."""
    raise NotImplementedError


@Callback
def warn_silent_merchant(*, to: str, name: str, heard_on: date, ends_on: date) -> None:
    """Queues the email that a merchant's offers are about to end. Connected by accounts."""
    raise NotImplementedError


@Callback
def move_stock(
    *, source_id: str, target_id: str, ids: Collection[int] | None, merchant_ids: Collection[str]
) -> list[int]:
    """Moves stock to the target wine, including that of these merchants. Connected by purchases."""
    raise NotImplementedError


@Callback
def move_alerts(
    *,
    source_id: str,
    target_id: str,
    ids: Collection[int] | None,
    page_ids: Collection[int],
    divided_shops: Collection[str],
    now: datetime,
    wrong_since: datetime | None = None,
) -> list[int]:
    """Moves alerts to the target wine, including those for these pasted pages. Connected by alerts.

    For an undo, `wrong_since` is the time of the correction.
    """
    raise NotImplementedError


@Callback
def correct_page_alerts(*, user_id: int, source_id: str, target_id: str, factor: int) -> None:
    """Moves the alerts of a private wine whose prices were too low by the factor. Connected by alerts."""
    raise NotImplementedError


@Callback
def correct_alerts(
    *, merchant: Merchant, corrected: Sequence[CorrectedPrices], is_tax_corrected: bool, now: datetime
) -> None:
    """Makes alerts count from the corrected prices of a merchant's lists. Connected by alerts."""
    raise NotImplementedError


@Callback
def move_bottles(*, source_id: str, target_id: str, ids: Collection[int] | None) -> list[int]:
    """Moves the bottles in people's cellars, also those that a merge took from the target. Connected by cellars."""
    raise NotImplementedError


@Callback
def list_bottles_matched_by_name(wine_id: str) -> list[int]:
    """Returns the IDs of the bottles that have a wine only because of their name. Connected by cellars."""
    raise NotImplementedError


@Callback
def match_bottles_again(*, wine_id: str, except_ids: Collection[int]) -> None:
    """Matches those bottles anew, except some. Connected by cellars."""
    raise NotImplementedError


@Callback
def wines_with_alerts() -> QuerySet[Any, Any]:
    """Returns a query of the IDs of the wines that active alerts watch, except by a search. Connected by alerts."""
    raise NotImplementedError


@Callback
def wines_chosen_for_alerts() -> QuerySet[Any, Any]:
    """Returns `wines_with_alerts` without the wines that count only as another vintage. Connected by alerts."""
    raise NotImplementedError


@Callback
def find_searched_wines(merchant_id: str) -> dict[str, int]:
    """Returns the IDs of a shop's wines that active searches watch. Too slow for a page. Connected by alerts.

    Each has the breadth of its narrowest search: how many of the shop's wines that search watches.
    """
    raise NotImplementedError


@Callback
def list_watched(user_ids: Sequence[int]) -> Watched:
    """Returns what these people's active alerts wait for. Connected by alerts."""
    raise NotImplementedError


@Callback
def list_owned_wines(user_ids: Sequence[int], *, limit: int) -> list[PersonsWine]:
    """Returns the first wines in these people's cellars, by ascending user. Connected by cellars."""
    raise NotImplementedError


@Callback
def open_own_wines(user_id: int) -> OwnWines | None:
    """Returns the wines of a person's household, or None without a cellar. Connected by cellars."""
    raise NotImplementedError


@Callback
def find_wines_on_page(address: str) -> list[Wine]:
    """Returns the wines that a shop lists at an address, the likeliest first. Connected by pricing, for following/."""
    raise NotImplementedError
