"""Takes a product with no other sign of wine for one, if it is a bottle of a producer that we know. Pure.

>>> is_by_known_producer(read_listing("VEUVE CLICQUOT RICH 750ML"))
True
"""

from __future__ import annotations

from pricing.names.bottle_sizes import BOTTLE_ML, SIZE_NAMES
from pricing.names.listed import ListingDetails, read_listing
from pricing.origins.producers import OriginTable, find_names

WINE_SIZES_ML = frozenset({BOTTLE_ML, *SIZE_NAMES})
LONGEST_NAME = 3  # words at the beginning of a title, among which the producer has to be


def is_by_known_producer(listed: ListingDetails) -> bool:
    """Returns whether a product counts as wine because its title begins with a known producer.

    The title itself needs a wine's size: other goods have the same brands, and get the merchant's default size. A
    product with a category does not count, since that would have said that it is wine. Nor does one with a number,
    which may be the age of a brandy, or one by a maker of sherry, since these distil too.
    """
    stated = read_listing(listed.title).packing
    words = listed.name.split()
    if listed.category or stated is None or stated.size_ml not in WINE_SIZES_ML or any(map(str.isdigit, words)):
        return False
    found = find_names(listed.name, OriginTable.PRODUCERS)
    is_first = bool(find_names(" ".join(words[:LONGEST_NAME]), OriginTable.PRODUCERS))
    return bool(found) and is_first and all(guess.place.name != "Jerez" for namesakes in found for guess in namesakes)
