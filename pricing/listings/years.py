"""Gives listings the year that follows from what they stated before. The rule is in names/stated_years.py."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import replace

from django.db.models import F

from pricing import labels
from pricing.models import Listing, Merchant
from pricing.names.details import OLDEST_USUAL_VINTAGE, Vintage
from pricing.names.listed import ListedPrice, ListingDetails, read_listing
from pricing.names.stated_years import SettledYears, StatedYears, choose_year


def settle_years(merchant: Merchant, prices: Sequence[ListedPrice], stored: Mapping[str, Listing]) -> list[ListedPrice]:
    """Returns the prices with the right vintages. `stored` has their listings before the update, by source ID."""
    in_doubt = {new.listed.title for new in prices if new.listed.years and new.listed.years.disagree}
    known = {source_id: listing for source_id, listing in stored.items() if listing.title}
    titles_with_new_id = {new.listed.title for new in prices if new.source_id not in known}
    namesakes = _load_namesakes(merchant, in_doubt & titles_with_new_id)

    sent: dict[str, list[ListingDetails]] = defaultdict(list)
    for new in prices:
        if new.listed.title in in_doubt:
            sent[new.listed.title].append(new.listed)
    return [
        _settle(new, known.get(new.source_id), namesakes.get(new.listed.title, ()), sent.get(new.listed.title, ()))
        for new in prices
    ]


def describe_disagreements(merchant_id: str) -> str:
    """Returns a remark on the rows of a merchant's files that state two years, or ""."""
    with_year = Listing.objects.filter(merchant=merchant_id, in_file=True, years__0__gte=OLDEST_USUAL_VINTAGE)
    listings = with_year.exclude(years__0=F("years__1"))
    if not (count := listings.count()):
        return ""
    first = listings.earliest("source_id")
    years = _recall(first)
    return labels.YEARS_DISAGREE.format(count=count, title=first.title, field=years.field, taken=years.taken)


def _load_namesakes(merchant: Merchant, titles: set[str]) -> dict[str, list[Listing]]:
    """Returns the merchant's listings with these titles, the newest first."""
    found = defaultdict(list)
    for listing in Listing.objects.filter(merchant=merchant, title__in=titles).order_by("-pk"):
        found[listing.title].append(listing)
    return found


def _settle(
    new: ListedPrice, listing: Listing | None, namesakes: Sequence[Listing], sent: Sequence[ListingDetails]
) -> ListedPrice:
    """Returns the price with the vintage to use where its title and its vintage field may disagree.

    `namesakes` are stored with the same title, and `sent` have come with it.
    """
    listed = new.listed
    years = listed.years
    if years is None or not years.field:
        return new
    has_stored_years = listing is not None and bool(listing.years)
    if not years.disagree and not has_stored_years:
        return new
    if listing and _was_misread(listing, listed.title, years):
        return new

    old = _recall(listing) if listing else _recall_namesake(listed, years.field, namesakes)
    has_siblings = any(_are_siblings(listed, other) for other in sent)
    vintage = Vintage(choose_year(years, old, has_siblings=has_siblings))
    if vintage == listed.vintage:
        return new
    return replace(new, listed=replace(listed, vintage=vintage))


def _was_misread(listing: Listing, title: str, years: StatedYears) -> bool:
    """Returns whether the same title is stored with a year that is no vintage, such as that of “(2024 release)”."""
    return listing.title == title and years.title is None and _recall(listing).title is not None


def _recall_namesake(listed: ListingDetails, field: int, namesakes: Sequence[Listing]) -> SettledYears | None:
    """Returns the years that a new listing had under another ID: in a list without IDs, that changes with the vintage.

    Takes the newest namesake with the same year in its field, or else the newest.
    """
    size_ml = listed.packing.size_ml if listed.packing else None
    earlier = [_recall(each) for each in namesakes if each.producer == listed.producer and each.size_ml == size_ml]
    for years in earlier:
        if years.field == field:
            return years
    return earlier[0] if earlier else None


def _are_siblings(one: ListingDetails, other: ListingDetails) -> bool:
    """Returns whether two listings with one title are two vintages. A magnum's field may just be more out of date."""
    if not (one.years and other.years) or other.years.field in (None, one.years.field):
        return False
    return one.years.is_selected or (one.producer, one.packing) == (other.producer, other.packing)


def _recall(listing: Listing) -> SettledYears:
    if listing.years:
        return SettledYears(*listing.years)
    in_title = read_listing(listing.title).vintage
    return SettledYears(in_title.year if in_title else None, None, listing.vintage)
