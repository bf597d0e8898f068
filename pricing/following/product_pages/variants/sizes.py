"""Decides from a product's title, options and facts how many bottles of which size its price is for. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache

from pricing.catalogues.readers.cells.packs import MAX_USUAL_PACK, try_find_packing, try_read_packing
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.captions import PER_BOTTLE, shown_packing
from pricing.names.bottle_sizes import BOTTLE_ML, Packing, UnclearSizeError, names_one_bottle
from pricing.names.listed import read_listing
from pricing.names.stated_terms import split_terms
from pricing.tables import kinds
from pricing.text import fold

UNCLEAR = "unclear size: "
# Under “Volume” and “Size”, shops also state alcohol, weight and dimensions.
_OTHER_MEASURE = re.compile(r"%|°|[0-9] ?(?:[cm]m|in|k?g|lbs|vol)\b")


class SizeInDoubtError(Exception):
    """The message is what the shop says, in words from which no size can be read."""

    def __init__(self, *said: str) -> None:
        super().__init__(UNCLEAR + " or ".join(said))


def choose_size(
    name: str, *, chosen: Sequence[str], sizes: Sequence[str], packs: Sequence[str], price_words: str, is_variant: bool
) -> str:
    """Returns the text for a listing's size, or "" to leave it to the name. Raises SizeInDoubtError.

    `chosen` are the options that are sizes or cases. `sizes` and `packs` are the values of facts.
    The volume and the number of bottles each come from the first that states it: the options, the name, the facts.
    """
    if not (sizes or packs):  # most rows
        if not chosen:
            return ""
        if len(chosen) == 1 and states_volume(chosen[0]) and not names_one_bottle(chosen[0]):  # “Magnum”
            return chosen[0]

    is_single = any(map(names_one_bottle, chosen))
    in_options = _read_options(chosen)
    in_name = try_find_packing(name)
    in_facts = None  # the facts decide only if neither the options nor the name state a volume

    if in_options and any(map(states_volume, chosen)):
        size_ml = in_options.size_ml
        if is_single and size_ml == BOTTLE_ML:
            _check_standard_bottle(in_name, chosen)
    elif in_name and states_volume(name):
        size_ml = in_name.size_ml
        _check_volume(in_name, sizes)
    else:
        in_facts = _read_volume(sizes, is_variant=is_variant)
        size_ml = in_facts.size_ml if in_facts else BOTTLE_ML

    count = _choose_count(in_options, in_name, in_facts, is_single=is_single)
    if count is None:
        count = _read_count(sizes, packs, price_words)
    packing = Packing(count, size_ml)

    if chosen:
        return _describe_options(packing, chosen, is_single=is_single)
    if packing == in_name:  # the name says it all
        return ""
    if in_facts is None and count == 1:  # the facts add nothing
        return ""
    return _describe_facts(packing, sizes)


def _read_options(chosen: Sequence[str]) -> Packing | None:
    """Reads options such as “Magnum” and “Case of 6” together. None without options. Raises SizeInDoubtError."""
    packing = try_read_packing(", ".join(chosen))
    if chosen and packing is None:
        raise SizeInDoubtError(*chosen)
    return packing


def _check_standard_bottle(in_name: Packing | None, chosen: Sequence[str]) -> None:
    """Raises SizeInDoubtError if the name has another volume: the option “1 x 75 cl” would yield to its magnum."""
    if in_name and in_name.size_ml != BOTTLE_ML:
        raise SizeInDoubtError(*chosen, f"{in_name.size_ml} ml")


def _choose_count(
    in_options: Packing | None, in_name: Packing | None, in_facts: Packing | None, *, is_single: bool
) -> int | None:
    """Returns the number of bottles from the first that states it, or None."""
    if in_options and (in_options.pack > 1 or is_single):  # “Case of 6”, “Bottle”
        return in_options.pack
    if in_name and in_name.pack > 1:  # “Barolo, case of 6”
        return 1 if in_options else in_name.pack  # the name's case and an option's size are left to `read_listing`
    if in_facts and in_facts.pack > 1:  # “Size: 6 x 75 cl”
        return in_facts.pack
    return None


def _describe_options(packing: Packing, chosen: Sequence[str], *, is_single: bool) -> str:
    """Returns the only option if it says just this, or else our own words."""
    if len(chosen) == 1 and try_read_packing(chosen[0]) == packing:
        return chosen[0]
    return _format_packing(packing, is_single=is_single)


def _describe_facts(packing: Packing, sizes: Sequence[str]) -> str:
    """Returns the first fact that says just this, or else our own words."""
    for value in sizes:
        if try_read_packing(value) == packing:
            return value
    return _format_packing(packing, is_single=False)


def _format_packing(packing: Packing, *, is_single: bool) -> str:
    if packing.pack > 1 or is_single:
        return f"{packing.pack} x {packing.size_ml} ml"
    return f"{packing.size_ml} ml"


def add_volume(name: str, size: str) -> list[str]:
    """Returns the words that a name such as “Case of 6” needs, so that it is not read as standard bottles."""
    packing = try_read_packing(size)
    named = try_find_packing(name) if packing and packing.pack > 1 else None
    if named and packing and named.pack == packing.pack and named != packing and not states_volume(name):
        return [f"{packing.size_ml} ml"]
    return []


@lru_cache(maxsize=500)
def states_volume(text: str) -> bool:
    """Returns False for “Case of 6” and “Bottle”, which read as standard bottles but fit any."""
    packing = try_read_packing(text) or try_find_packing(text)
    if packing is None:
        return False
    return packing.size_ml != BOTTLE_ML or try_find_packing(f"{text}, 1500 ml") is None


@lru_cache(maxsize=500)
def is_unknown_size(value: str) -> bool:
    """Returns whether a value is a size that we cannot read, such as “Large”. Under “Taille”, “Guyot” is none."""
    folded, listed = fold(value), read_listing(value)
    is_known = try_read_packing(value) or listed.packing or listed.unclear or listed.vintage
    is_size = kinds.OTHER_SIZE.search(folded) or any(map(str.isdigit, split_terms(value)[1]))
    return bool(is_size and not (is_known or _OTHER_MEASURE.search(folded)))


def _find_packing(value: str) -> Packing | None:
    """Reads the size in an attribute, even in “0,75 l (13,20 € / l)”. Raises UnclearSizeError."""
    return try_read_packing(value) or shown_packing(value)


def _read_volumes(sizes: Sequence[str]) -> set[Packing]:
    """Returns the packings of the values that say how large a bottle is. Raises SizeInDoubtError."""
    packings = set()
    for value in sizes:
        try:
            packing = _find_packing(value)
        except UnclearSizeError:
            raise SizeInDoubtError(*sizes) from None
        if packing is None and is_unknown_size(value):
            raise SizeInDoubtError(*sizes)
        if packing and (packing.size_ml != BOTTLE_ML or states_volume(value)):
            packings.add(packing)
    return packings


def _read_volume(sizes: Sequence[str], *, is_variant: bool) -> Packing | None:
    """Returns the one size that the attributes state, or None.

    Several sizes raise SizeInDoubtError, except for a variant that can be the standard bottle: a variant that leaves
    the size open has its price for each of the product's sizes.
    """
    packings = _read_volumes(sizes)
    if len(packings) <= 1:
        return next(iter(packings), None)
    if is_variant and Packing(1, BOTTLE_ML) in packings:
        return None
    raise SizeInDoubtError(*sizes)


def _check_volume(named: Packing, sizes: Sequence[str]) -> None:
    """Raises SizeInDoubtError if the attributes contradict the size in the name.

    The standard bottle does not, since some shops state it for every product. Nor does the content of a whole case.
    """
    volumes = {packing.size_ml for packing in map(try_read_packing, sizes) if packing}
    if volumes and not volumes & {named.size_ml, named.size_ml * named.pack, BOTTLE_ML}:
        raise SizeInDoubtError(f"{named.size_ml} ml", *sizes)


def _read_count(sizes: Sequence[str], packs: Sequence[str], price_words: str) -> int:
    """Returns how many bottles the price is for, or raises SizeInDoubtError.

    “Case size: 6” may say how the wine is packed or how it is sold. Only the words beside the price settle that.
    """
    counts = {value: _count_bottles(value, is_pack=value in packs) for value in (*sizes, *packs)}
    cases = {value: count for value, count in counts.items() if count != 1}
    if not cases or PER_BOTTLE.search(price_words):
        return 1
    count, *others = set(cases.values())
    if count and not others and shop_words.PER_CASE.search(fold(price_words)):
        return count
    raise SizeInDoubtError("one bottle", *(f"case of {each}" if each.isdigit() else each for each in cases))


def _count_bottles(value: str, *, is_pack: bool) -> int:
    """Returns 0 for a case without a number. A large number is of the bottles that were made."""
    if is_pack and value.isascii() and value.isdigit():
        return int(value) if 1 < int(value) <= MAX_USUAL_PACK else 1
    try:
        packing = _find_packing(value)
    except UnclearSizeError:
        return 0 if is_pack else 1
    return packing.pack if packing else 1
