"""Decides what a merchant's offer of a wine is when several of its listings are that wine on the same terms.

The cheapest listing sets the price. The offer is withdrawn only when no listing with a price is left. The caller holds
the locks of the listings and of their wines.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from django.db.models import QuerySet

from pricing.constants import CURRENCIES, TAX_EXCLUDED
from pricing.currencies import exchange_rates
from pricing.models import AnyOffer, Listing, Merchant, Wine
from pricing.models.offer_details import OFFER_DETAILS
from pricing.names.listed import observe
from pricing.offers.services import record_observations, withdraw_offers
from pricing.price_rules import PriceObservation, WineTerms
from pricing.terms import Basis, Terms


class _LowestPrice(NamedTuple):
    observation: PriceObservation
    listings: int  # how many listings in the file are this wine on these terms


def row_time(as_of: datetime, n: int) -> datetime:
    """Returns a time for row `n` that is later than that of the rows before it: a file's rows share one time."""
    return as_of + timedelta(microseconds=n)


def separate_untaxed(merchant: Merchant, listings: Collection[Listing]) -> None:
    """Gives listings without tax the basis EX_VAT, in memory, if the merchant lists their wine with tax too.

    Otherwise the lower price would hide the one that people pay. Stored listings follow with the next file.
    """
    wine_ids = {each.wine_id for each in listings if each.wine_id and each.tax}
    if not wine_ids:
        return
    stored = Listing.objects.filter(merchant=merchant, wine__pk__any_of=wine_ids)
    ids = {each.pk for each in listings}
    others = [each for each in stored.only("wine", "terms", "tax") if each.pk not in ids]
    taxed = {(each.wine_id, each.terms) for each in (*listings, *others) if each.tax != TAX_EXCLUDED}

    def hides_a_price(listing: Listing) -> bool:
        is_untaxed = listing.tax == TAX_EXCLUDED and not Terms.parse(listing.terms).basis
        return is_untaxed and listing.wine_id in wine_ids and (listing.wine_id, listing.terms) in taxed

    for listing in filter(hides_a_price, listings):
        listing.terms = replace(Terms.parse(listing.terms), basis=Basis.EX_VAT).key
    if late := [each.pk for each in filter(hides_a_price, others)]:
        unlocked = Listing.objects.filter(pk__in=late).select_for_update(skip_locked=True)
        Listing.objects.filter(pk__in=list(unlocked.values_list("pk", flat=True))).update(price_digest=None)


def order_observations(
    merchant: Merchant, observations: Sequence[PriceObservation], row_numbers: Sequence[int | None]
) -> list[PriceObservation]:
    """Adjusts the times and prices of rows, so that their order in the file does not matter.

    A row number of None leaves an observation as it is: it does not come from a file, or is older than its listing.
    """
    times = [observed.occurred_at for observed, n in zip(observations, row_numbers, strict=True) if n is not None]
    if not times:
        return list(observations)
    wine_ids = {observed.wine_id for observed in observations}
    lowest = _lowest_in_file(merchant, wine_ids)
    newer = AnyOffer.objects.filter(merchant=merchant, wine__pk__any_of=wine_ids, seen_at__gt=min(times))
    seen_at = {(wine_id, terms): at for wine_id, terms, at in newer.values_list("wine_id", "terms", "seen_at")}
    return [
        observed
        if n is None
        else _order_observation(observed, n, lowest.get(observed.wine_terms), seen_at.get(observed.wine_terms))
        for observed, n in zip(observations, row_numbers, strict=True)
    ]


def _order_observation(
    observed: PriceObservation, n: int, lowest: _LowestPrice | None, offer_seen_at: datetime | None
) -> PriceObservation:
    """Returns the observation to record for row `n`.

    `offer_seen_at` is set only if the offer changed after the time of the file, perhaps by an earlier row.
    """
    at = row_time(observed.occurred_at, n)
    if lowest is not None and lowest.listings > 1:
        return replace(lowest.observation, occurred_at=at, tax=lowest.observation.tax or observed.tax)
    return replace(observed, occurred_at=at) if offer_seen_at is not None and offer_seen_at < at else observed


def _lowest_in_file(merchant: Merchant, wine_ids: Collection[str]) -> dict[WineTerms, _LowestPrice]:
    """Returns the lowest price for each offer among the listings in the merchant's files."""
    in_file = _with_price(merchant, wine_ids).filter(
        in_file=True, price_digest__isnull=False, occurred_at__isnull=False
    )
    observations = _observations(in_file)
    counts = Counter(observed.wine_terms for observed in observations)
    cheapest = exchange_rates.cheapest_by_offer(observations)
    return {key: _LowestPrice(observed, counts[key]) for key, observed in cheapest.items()}


@dataclass(frozen=True, slots=True)
class EndedListing:
    """A listing that is no longer this wine on these terms, or no longer has a price."""

    wine_id: str
    terms: str
    since: datetime
    reason: str
    is_lapse: bool = False  # we do not know that it has sold out

    @property
    def wine_terms(self) -> WineTerms:
        return self.wine_id, self.terms


def find_ended(
    listing: Listing, *, old_wine_id: str | None, old_terms: str, reason: str, since: datetime, is_lapse: bool = False
) -> list[EndedListing]:
    """Returns the offers that a changed listing has left. `reason` is why it has no price, if it has none."""
    ended = []
    if old_wine_id is not None and (listing.wine_id, listing.terms) != (old_wine_id, old_terms):
        why = "listed on other terms" if listing.wine_id == old_wine_id else "listed as something else"
        ended.append(EndedListing(old_wine_id, old_terms, since, why))
    if listing.wine_id and listing.price is None:
        ended.append(EndedListing(listing.wine_id, listing.terms, since, str(reason), is_lapse))
    return ended


def end_offers(
    merchant: Merchant,
    ended: Sequence[EndedListing],
    wines: Mapping[str, Wine],
    attributes: Mapping[str, str],
    now: datetime,
) -> list[str]:
    """Withdraws the offers without another listing; the others get the price of the cheapest one that is left.

    Returns the IDs of the wines whose offers were withdrawn. Listings change before their wine is locked, so the last
    of several concurrent callers sees all changes.
    """
    if not ended:
        return []
    wine_ids = {each.wine_id for each in ended}
    known_currency = _with_price(merchant, wine_ids).filter(currency__in=CURRENCIES)
    remaining = exchange_rates.cheapest_by_offer(_observations(known_currency, now))
    observations: list[PriceObservation] = []
    withdrawals: dict[tuple[datetime, str, str, bool], set[str]] = defaultdict(set)
    for each in ended:
        other = remaining.get(each.wine_terms)
        if other is None:
            withdrawals[each.since, each.reason, each.terms, each.is_lapse].add(each.wine_id)
        elif not wines[each.wine_id].retired_at:
            observations.append(replace(other, occurred_at=max(each.since, other.occurred_at)))
    withdrawn: list[str] = []
    for (since, reason, terms, is_lapse), gone in sorted(withdrawals.items()):
        withdrawn += withdraw_offers(
            merchant=merchant,
            wine_ids=gone,
            terms=terms,
            at=since,
            why=reason,
            now=now,
            attributes=attributes,
            is_lapse=is_lapse,
        )
    record_observations(merchant=merchant, observations=observations, attributes=attributes, now=now)
    return withdrawn


def _with_price(merchant: Merchant, wine_ids: Collection[str]) -> QuerySet[Listing]:
    return Listing.objects.filter(merchant=merchant, wine__pk__any_of=wine_ids, price__isnull=False)


def _observations(listings: QuerySet[Listing], now: datetime | None = None) -> list[PriceObservation]:
    """Converts listings to price observations. `now` is the time of listings without one."""
    columns = ("wine_id", "terms", "tax", "price", "currency", "occurred_at", "counted_at", "quantity", *OFFER_DETAILS)
    rows: Iterable[dict[str, Any]] = listings.order_by("source_id").values(*columns)
    observations = []
    for row in rows:
        at = row["occurred_at"] or now
        observations.append(observe(**{**row, "occurred_at": at, "counted_at": row["counted_at"] or at}))
    return observations
