"""Decides whether a shop has only reworded a listing, or now sells another wine under its ID. Pure.

Between shops, a Monthelie is taken for red. Within one listing, such a guess gives way to what the shop states.

the shop                                          the listing
------------------------------------------------  ------------------------------------------------------------------
keeps the ID, barcode, vintage and size           keeps its wine, unless the shop gives that barcode to another too
changes order, case, a region or the usual grape  keeps its wine at any price
adds a colour that we would not have guessed      keeps it at a near price, unless somebody has stated another colour
adds or drops unknown words                       keeps it at a near price. A new number or a second wine moves it
turns a Champagne or a grape into its rosé        moves, since the plain name is another wine. So does a white port
"""

from __future__ import annotations

from pricing.names.bottle_sizes import find_packing_words
from pricing.names.likeness import Likeness, compare, contradict
from pricing.names.matching import Description, KnownWine, SoughtWine, describe_facts, have_other_lwins, price_factor
from pricing.names.vocabulary import PLACES, WordKind, spell_words
from pricing.names.wine_names import WineName, read_category, split_name
from pricing.text import fold

# How far the price may move along with the title, as a factor.
MAX_PRICE_FACTOR_OF_REWORDED = 1.2  # if it gains or loses unknown words
MAX_PRICE_FACTOR_OF_RECOLOURED = 1.5  # if it gains or loses a colour that we would not have guessed


def is_still_same_wine(
    product: SoughtWine, before: SoughtWine, wine: KnownWine, *, by_person: bool = False, fixed_colour: str = ""
) -> bool:
    """Returns whether a listing keeps its wine after its shop has changed the title or other details.

    The caller has compared vintage and size. Unknown new words may be a promotion or another wine: the price tells.
    `by_person`: an operator has matched the listing. `fixed_colour` is the wine's, if an operator has entered it.
    """
    new = product.description
    old = before.description
    if have_other_lwins(new, old):
        return False
    if _is_only_rearranged(new, old):
        return True
    if _is_other_wine_by_colour(product, before, wine, fixed_colour):
        return False

    # The colour is settled, so the names are compared as if they all had the new one.
    old_name = _in_colour_of(new.name, old.name)
    own_name, *aliases = (_in_colour_of(new.name, each.name) for each in wine.descriptions)
    if contradict(new.name, old_name):  # a Barolo becomes a Barbaresco
        return False
    newly_contradicts_wine = contradict(new.name, own_name) and not contradict(old_name, own_name)
    if newly_contradicts_wine and not by_person:
        return False
    if _has_lost_its_name(new.name, old.name):
        return True

    likeness = max(compare(new.name, each) for each in (old_name, own_name, *aliases))
    enough = Likeness.RELATED if by_person else Likeness.LIKELY
    if likeness >= enough:  # “Ch. Montrose” becomes “Montrose, Saint-Estèphe”
        return True
    if _list_words_but_colours(new) == _list_words_but_colours(old):  # “Rioja” becomes “Rioja Tinto”
        return True

    is_related = likeness >= Likeness.RELATED or _extends_common_name(new, old) or _extends_common_name(old, new)
    return is_related and _has_price_of_reworded(product, before) and not _names_other_wine(new, old)


def is_reworded(product: SoughtWine, before: SoughtWine) -> bool:
    """Decides the same for a product on a page, without knowing its wine."""
    old = before.description
    year = old.vintage.year if old.vintage else None
    wine = KnownWine("", old.facts, year, old.vintage is None, old.size_ml)
    wine.descriptions = [describe_facts(old.facts, wine), old]
    return is_still_same_wine(product, before, wine)


def has_same_words(one: Description, other: Description) -> bool:
    """Compares titles and producers. Order, case, accents and punctuation do not count."""
    return _list_words(one) == _list_words(other)


def _list_words(described: Description) -> list[str]:
    in_title = spell_words(described.clean_title)
    return sorted([*in_title, *set(spell_words(described.producer)).difference(in_title)])


def _list_words_but_colours(described: Description) -> list[str]:
    return [part.value for part in split_name(described.clean_title) if part.kind is not WordKind.COLOUR]


def _is_only_rearranged(new: Description, old: Description) -> bool:
    """Returns True if “Château Montrose” becomes “MONTROSE, CHATEAU” in the same category."""
    return new.title != old.title and new.category == old.category and has_same_words(new, old)


def _has_lost_its_name(new: WineName, old: WineName) -> bool:
    """Returns True if “Ch. Montrose 2016 75cl” becomes “2016 75cl”, which names no other wine."""
    return not new.words and not new.places and new.spellings <= old.spellings


def _has_price_of_reworded(product: SoughtWine, before: SoughtWine) -> bool:
    """Returns whether the price has moved so little that words such as “our Christmas pick” are only a promotion."""
    factor = _price_change_factor(product, before)
    if product.description.name.is_second_wine != before.description.name.is_second_wine:
        return factor == 1  # at any other price, “Clos des Chênes” is more likely than “Coup de Cœur”
    return factor <= MAX_PRICE_FACTOR_OF_REWORDED


def _price_change_factor(product: SoughtWine, before: SoughtWine) -> float:
    """Returns how many times higher or lower the price is now, or 1 if that is unknown."""
    old_prices = {currency: [price] for currency, price in before.prices.items()}
    return price_factor(product, old_prices) or 1


def _is_other_wine_by_colour(product: SoughtWine, before: SoughtWine, wine: KnownWine, fixed_colour: str) -> bool:
    """Returns whether a colour that has come, gone or changed makes the listing another wine."""
    new = product.description
    old = before.description
    if not _has_new_colour(new.name, old.name):
        return False
    if _state_other_colours(new, old):  # “Monthelie Rouge” becomes “Monthelie Blanc”
        return True
    if _is_expected(new.name, old.name, wine):  # “Barolo” becomes “Barolo Rosso”
        return False

    # “Monthelie” becomes “Monthelie Blanc”: we may only have guessed wrongly.
    if _price_change_factor(product, before) > MAX_PRICE_FACTOR_OF_RECOLOURED:
        return True
    return _is_colour_disputed(product, old.name, wine, fixed_colour)


def _has_new_colour(new: WineName, old: WineName) -> bool:
    return (new.colour, new.stated_colour, new.title_colours) != (old.colour, old.stated_colour, old.title_colours)


def _is_expected(new: WineName, old: WineName, wine: KnownWine) -> bool:
    """Returns whether a name has the colour that we took the listing for. Titles leave out “red” most often."""
    colour = new.colour or "red"
    expected = wine.descriptions[0].name.colour or old.colour
    if not expected:
        expected = "red" if new.title_colours else colour
    added = new.title_colours - old.title_colours
    return colour == expected and added <= {expected}


def _state_other_colours(one: Description, other: Description) -> bool:
    """Returns whether two descriptions state different colours.

    The word in “Terres Rouges” is part of the name if the other title is “Terres Rouges White”.
    """
    fewer, more = sorted((one, other), key=lambda each: len(each.name.title_colours))
    if not fewer.name.title_colours <= more.name.title_colours:
        return True
    if "fortified" in (one.name.style, other.name.style):  # shops file tawny port and sherry under either colour
        return False
    stated = read_category(fewer.category).colour
    added = more.name.title_colours - fewer.name.title_colours
    if added:
        return bool(stated) and stated not in added
    are_both_stated = bool(one.name.stated_colour and other.name.stated_colour)
    return are_both_stated and one.name.stated_colour != other.name.stated_colour


def _is_colour_disputed(product: SoughtWine, old: WineName, wine: KnownWine, fixed_colour: str) -> bool:
    """Returns whether more than a guess speaks against the colour that a listing has now."""
    new = product.description
    own, *aliases = wine.descriptions
    if _is_second_colour(new.name, old, own.name) or _is_second_colour(old, new.name, new.name):
        return True
    if any(_state_other_colours(new, alias) for alias in aliases):
        return True
    if _has_colour_of_other_grape(new.name, old) or _has_colour_of_other_grape(old, new.name):
        return True
    if fixed_colour and new.name.stated_colour not in ("", fixed_colour):
        return True
    # The shop tells two products apart that we took for lots of one wine.
    others = (name for source_id, name in wine.shop_names.items() if source_id != product.source_id)
    return any(name.colour != new.name.colour for name in others)


def _has_colour_of_other_grape(one: WineName, other: WineName) -> bool:
    return bool(one.grapes - other.grapes) and other.stated_colour not in ("", one.colour)


def _is_second_colour(coloured: WineName, plain: WineName, wine: WineName) -> bool:
    """Returns whether the name without the colour is always another wine.

    That is so with the rosé of a Champagne or of a grape, with white port, and with the white of a Pauillac estate.
    """
    if not coloured.stated_colour or plain.stated_colour:
        return False
    if "fortified" in (coloured.style, plain.style):
        return bool(coloured.title_colours - {plain.colour or "red"})
    if coloured.colour == "rose" and (plain.style == "sparkling" or plain.grapes):
        return plain.colour != "rose"
    if "Zinfandel" in plain.grapes:  # the white one is a rosé
        return coloured.colour != "red"
    places = (PLACES[place] for place in wine.origins)
    return any("Bordeaux" in place.within and place.grapes and place.colour != coloured.colour for place in places)


def _in_colour_of(model: WineName, name: WineName) -> WineName:
    return name._replace(colour=model.colour, title_colours=model.title_colours)


def _extends_common_name(longer: Description, shorter: Description) -> bool:
    """Returns whether the shorter name is a generic one, and the longer has all its words.

    A generic name such as “Barolo Riserva” matches nothing by itself, since any producer could have it.
    """
    is_common = compare(shorter.name, shorter.name) is Likeness.DIFFERENT
    return is_common and set(_list_words(shorter)) <= set(_list_words(longer))


def _names_other_wine(new: Description, old: Description) -> bool:
    return (
        new.name.tiers != old.name.tiers
        or _is_named_after(new, old)
        or _is_named_after(old, new)
        or any(not word.isalpha() for word in new.name.words - old.name.spellings)  # such as several vintages
        or bool(find_packing_words(fold(new.clean_title)))  # a size that contradicts the field
    )


def _is_named_after(second: Description, first: Description) -> bool:
    """Tells “La Dame de Montrose” from “Montrose, Pick of the Month”."""
    parts = [part for part in split_name(second.clean_title) if part.is_word or part.kind is WordKind.PARTICLE]
    return any(
        name.value not in first.name.spellings and of.kind is WordKind.PARTICLE and estate.value in first.name.words
        for name, of, estate in zip(parts, parts[1:], parts[2:], strict=False)
    )
