"""Reads the titles of a wine's listings by today's rules: their terms, sizes and vintages, and the wine's own name.

The other columns of their rows are not stored. Each merchant's next file is read anew for those.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import asdict, replace
from datetime import datetime

from alerts.models import Alert
from pricing.corrections import services
from pricing.corrections.transfer import publish_corrected
from pricing.listings import state
from pricing.listings.identifying.wines import describe
from pricing.listings.services import unmatch
from pricing.models import Listing, Wine
from pricing.names.bottle_sizes import BOTTLE_ML, Packing, has_unknown_size
from pricing.names.likeness import Likeness, compare
from pricing.names.listed import ListingDetails, read_listing, with_terms_of_title
from pricing.names.matching import Description, describe_facts, find_mismatch
from pricing.names.new_wines import WineProfile
from pricing.names.stated_terms import NO_TERMS, split_title
from pricing.names.vocabulary import PLACES, Place, WordKind, list_terms
from pricing.terms import PLAIN, Terms
from pricing.text import fold, words
from winecellar.upgrades.rematching.moves import move_away
from winecellar.upgrades.rematching.stored_wines import StoredWine, load_stored_wines
from winecellar.upgrades.rematching.terms import give_terms_of_titles


def is_read_differently(stored: StoredWine) -> bool:
    return any(find(stored) for find in (_with_new_terms, _with_new_bottling, _with_unknown_size, _new_facts))


def read_again(wine_id: str, now: datetime) -> None:
    """Corrects a wine in the caller's transaction. Raises CorrectionError if it is busy."""
    services.lock([wine_id])
    for stored in load_stored_wines([wine_id]):
        for listing in _with_unknown_size(stored):
            unmatch(listing, unclear=read_listing(listing.title).unclear, now=now)
    for stored in load_stored_wines([wine_id]):
        if size_ml := _size_in_own_name(stored):
            _resize(stored, size_ml, now)
    for stored in load_stored_wines([wine_id]):
        wine = stored.wine
        if facts := _new_facts(stored):
            Wine.objects.filter(pk=wine_id).update(**facts)
            wine.refresh_from_db()
            describe(wines=[wine], now=now)
        if with_terms := _with_new_terms(stored):
            shops = {listing.merchant_id for listing in with_terms}
            of_shops = [listing for listing in stored.listings if listing.merchant_id in shops]
            give_terms_of_titles(wine, [listing for listing in of_shops if listing.terms == PLAIN])
            if all(Terms.parse(listing.terms).basis for listing in stored.listings):
                # The wine's alerts were made for these prices, which turn out to be without tax.
                Alert.objects.filter(wine=wine).update(includes_untaxed=True)
            publish_corrected(wine, wine, merged=False, now=now)
        for listing in _with_new_bottling(stored):
            state.set_details(listing, read_bottling(listing))
            state.save([listing])
            move_away(listing, now)


def _with_unknown_size(stored: StoredWine) -> list[Listing]:
    """Returns the listings that may have got the default size in place of their own.

    If a column has stated it, they regain their wine with the merchant's next file.
    """
    bottles = (listing for listing in stored.automatic if (listing.pack or 1) == 1)
    by_default = (listing for listing in bottles if listing.size_ml in (None, listing.merchant.default_size_ml))
    return [listing for listing in by_default if has_unknown_size(listing.title)]


def _size_in_own_name(stored: StoredWine) -> int | None:
    """Returns the size of a wine such as “Syrah 375 cc”, if we have taken it and all its listings for 75 cl."""
    wine, named = stored.wine, read_listing(stored.wine.name).packing
    if named is None or named.size_ml == BOTTLE_ML or wine.size_ml != BOTTLE_ML:
        return None
    if not stored.is_left_to_matcher:
        return None
    sizes = {read_bottling(listing).packing for listing in stored.listings}
    return named.size_ml if sizes == {Packing(1, named.size_ml)} else None


def _resize(stored: StoredWine, size_ml: int, now: datetime) -> None:
    """Corrects the wine itself, so that it keeps its alerts. A later step finds its family."""
    for listing in stored.listings:
        state.set_details(listing, read_bottling(listing))
    state.save(stored.listings)
    stored.wine.size_ml, stored.wine.family_id = size_ml, None
    stored.wine.save(update_fields=["size_ml", "family_id"])
    describe(wines=[stored.wine], now=now)


def _with_new_terms(stored: StoredWine) -> list[Listing]:
    """Returns the listings with an ordinary price whose titles say “Futures” or the like."""
    if stored.is_sent_by_id and split_title(stored.wine.name)[0] != NO_TERMS:
        return []  # the wine's name tells the terms of all its prices
    plain = (listing for listing in stored.listings if listing.terms == PLAIN and (listing.pack or 1) == 1)
    return [listing for listing in plain if with_terms_of_title(state.listing_details(listing)).terms.key != PLAIN]


def _with_new_bottling(stored: StoredWine) -> list[Listing]:
    return [listing for listing in stored.automatic if find_mismatch(read_bottling(listing), stored.wine)]


def read_bottling(listing: Listing) -> ListingDetails:
    """Reads size and vintage as an import would, if the stored ones came from columns. A year in the title did not."""
    listed = state.listing_details(listing)
    if (listing.pack or 1) > 1:
        return listed
    size = f"{listing.size_ml} ml" if listing.size_ml else ""
    year = str(listing.vintage or "")
    read = read_listing(listed.title, size=size, vintage="" if year in listed.title else year, is_vintage_selected=True)
    if read.unclear or (read.packing and read.packing.pack > 1):
        return listed
    vintage = read.vintage if read.vintage and read.vintage.year else listed.vintage
    return replace(listed, name=read.name, packing=read.packing, vintage=vintage, unclear="")


def _new_facts(stored: StoredWine) -> dict[str, str]:
    """Returns the columns that the wine would get otherwise today, if it has them from its first listing."""
    wine, founder = stored.wine, stored.founder
    if founder is None or stored.is_edited or stored.is_sent_by_id:
        return {}
    described = state.describe_stored(founder)
    origin = {}
    if _has_origin_of_producers_name(stored, described):
        origin = {"country": described.facts.country, "region": described.facts.region}
    own = describe_facts(WineProfile(wine.name, wine.producer, wine.colour, wine.country, wine.region), wine)
    if own.clean_title == wine.name and fold(wine.name) != fold(described.facts.name):
        is_like_title = compare(own.name, described.name) >= Likeness.LIKELY
        has_other_words = not set(words(wine.name)) <= set(words(f"{founder.producer} {founder.title}"))
        # “Corbin Saint-Émilion Grand Cru” is no name for “Grand Corbin”, although it has both words.
        lacks_word = own.name.words < described.name.words <= own.name.spellings
        if is_like_title or (has_other_words and not lacks_word):
            return origin  # it has the name of its other vintages, or of an earlier title
    changed = {name: value for name, value in asdict(described.facts).items() if value and value != getattr(wine, name)}
    return changed | origin


def _has_origin_of_producers_name(stored: StoredWine, described: Description) -> bool:
    """Returns whether nothing but the producer's name says where the wine is from, such as Sicily for Vega Sicilia."""
    origin = (stored.wine.country, stored.wine.region)
    if origin == (described.facts.country, described.facts.region):
        return False
    in_name = [PLACES[place] for place in described.name.producer_places]
    stated = []
    for listing in stored.listings:
        terms = list_terms(f"{listing.category}, {listing.tags}")
        stated += [PLACES[term.value] for term in terms if term.kind is WordKind.PLACE]
    return _is_among(origin, in_name) and not _is_among(origin, stated)


def _is_among(origin: tuple[str, str], places: Iterable[Place]) -> bool:
    return any((place.country, place.region) == origin for place in places)
