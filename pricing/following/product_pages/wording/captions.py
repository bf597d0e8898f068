"""Reads what a page says about a variant beside its name: in the line with its price, and in its link. Pure."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import dataclass
from decimal import Decimal
from urllib.parse import urlsplit

from pricing.following.product_pages.product import Variant
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.counts import without_other_counts
from pricing.money.amount_text import NUMBER, SIGN_IN_TEXT, amount_of, currencies_around
from pricing.names.bottle_sizes import Packing, UnclearSizeError, find_packing
from pricing.names.details import read_name_and_vintage, sort_options
from pricing.names.listed import read_listing
from pricing.names.stated_terms import NO_TERMS, split_terms
from pricing.text import fold

MAX_NAME_LENGTH = 400
# PrestaShop marks up one combination, and names its options only in the link: #/25-contenance-37_5_cl/31-annee-2016
_COMBINATION = re.compile(r"/(?:[0-9]+-)?\w+-(\w+)")
PER_BOTTLE = re.compile(r"(?:\b(?:per|a|la|par|pro|je|por|al|each)\s+|/\s*)(?:bot|bou|btl|fl)|\beach\b", re.IGNORECASE)
_SIGN = f"(?:{SIGN_IN_TEXT})"
_AMOUNT_WITH_SIGN = re.compile(rf"(?<!\w){_SIGN}\.? ?\0|\0(?:[.,][-–]+)? ?{_SIGN}(?!\w)|\0", re.IGNORECASE)
_COUNTS = {
    **dict.fromkeys(("three", "trois", "drei", "tre", "tres", "drie"), 3),
    **dict.fromkeys(("six", "sechs", "sei", "seis", "zes"), 6),
    **dict.fromkeys(("twelve", "douze", "zwölf", "dodici", "doce", "twaalf"), 12),
}
_COUNT_IN_WORDS = re.compile(rf"\b(of|de|da|di|mit|van) ({'|'.join(_COUNTS)})\b", re.IGNORECASE | re.ASCII)
_UNIT = r"(?:1 ?|100 ?)?(?:l|lt|ltr|lit(?:er|re|ro)|ml)\b\.?"
_PER_UNIT = re.compile(rf"(?:/|\b(?:per|pro|par|por|je|al|le)\b) ?{_UNIT}|(?<![\w.,]){_UNIT} ?=", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Caption:
    """What the visible line of a price says, as texts for the fields of a listing."""

    size: str = ""
    vintage: str = ""
    terms: str = ""
    is_case: bool = False


def read_caption(variant: Variant) -> Caption:
    """Reads “Half bottle, $80”. Ignores a line with another price, since its words may belong to that."""
    prices = [each for each in NUMBER.finditer(variant.shown_as) if currencies_around(each)]
    if any(amount_of(each) != variant.price for each in prices):
        return Caption()
    words = NUMBER.sub(lambda each: "" if amount_of(each) == variant.price else each[0], variant.shown_as)
    try:
        packing = shown_packing(words)
    except UnclearSizeError:
        packing = None
    count = packing.pack if packing and not PER_BOTTLE.search(words) else 1
    vintage = read_name_and_vintage(fold(words)).vintage
    return Caption(
        size=f"{count} x {packing.size_ml} ml".removeprefix("1 x ") if packing else "",
        vintage=str(vintage.year or "NV") if vintage else "",
        terms=words,
        is_case=count > 1,
    )


def shown_packing(line: str) -> Packing | None:
    """Returns the size in the line of a price, but no instalments or price per litre. Raises UnclearSizeError."""
    line = _COUNT_IN_WORDS.sub(lambda count: f"{count[1]} {_COUNTS[count[2].lower()]}", line)
    return find_packing(_PER_UNIT.sub(" ", without_other_counts(line)))[0]


def without_amount(caption: str, amount: Decimal) -> str:
    """Returns the words of a price, without its number and its currency."""
    words = NUMBER.sub(lambda number: "\0" if amount_of(number) == amount else number[0], caption)
    return _AMOUNT_WITH_SIGN.sub(" ", words)


def remove_known_words(words: str) -> str:
    """Returns what a text says beyond a size, terms and words such as “our price”."""
    rest = fold(split_terms(words)[1])
    with suppress(UnclearSizeError):
        rest = find_packing(rest)[1]
    return " ".join(re.findall(r"[^\W_]+", shop_words.PRICE_LABEL.sub(" ", rest)))


def name_with_options(variant: Variant) -> str:
    """Adds the options in a variant's link that are about its vintage, size or terms."""
    name = variant.name[:MAX_NAME_LENGTH]
    found = _COMBINATION.findall(urlsplit(variant.url).fragment)
    size, vintage, rest = sort_options(re.sub(r"(?<=\d)_(?=\d)", ".", each).replace("_", " ") for each in found)
    listed = read_listing(name)
    added = [vintage] if vintage and not listed.vintage else []
    if size and (packing := read_listing("", size=size).packing) and packing != listed.packing:
        added.append(f"{packing.size_ml} ml" if packing.pack == 1 else size)
    added += [each for each in rest if _is_about_the_offer(each) and each not in name.casefold()]
    return " ".join([name, *added])[:MAX_NAME_LENGTH]


def _is_about_the_offer(option: str) -> bool:
    listed = read_listing(option)
    return bool(listed.packing or listed.unclear) or split_terms(option)[0] != NO_TERMS
