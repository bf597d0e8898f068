"""Decides whether a shop's product is wine, and whether a case holds one wine. Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass

from pricing.names.bottle_sizes import states_weight
from pricing.names.details import OLDEST_USUAL_VINTAGE, SEVERAL_YEARS, find_years
from pricing.names.listed import ListingDetails
from pricing.names.matching import Description
from pricing.names.vocabulary import PLACES, WordKind, list_terms
from pricing.names.wine_names import GRAPES, ShopCategory, read_category
from pricing.text import fold

SPIRITS_ML = frozenset({50, 330, 350, 355, 440, 473, 568, 700})  # sizes that hardly any wine has
_NOT_WINE = frozenset({WordKind.ACCESSORY, WordKind.OTHER_DRINK})
_SIGNS_OF_WINE = frozenset({*GRAPES, WordKind.WINE, WordKind.STYLE, WordKind.CLASS, WordKind.ESTATE})
_WEAK_SIGNS = frozenset({WordKind.TIER, WordKind.SWEETNESS})  # spirits are called Reserve and Dry too
_MIXED = re.compile(
    r"\b(?:mix(?:ed)?|assort\w+|variety|sampler|discovery|tasting|vertical\w*|horizontal\w*|duo|trio|each\s+of|advent\w*"
    r"|mystery|combo|gemischt\w*|probier\w+|kennenlern\w*|\w*paket|\w*pakket|decouverte|panache\w*|degusta\w+|mist[aoe]"
    r"|mixt[aoe]|surtid[ao]|variad[ao]|gemengd\w*|proef\w+|bland(?:ad|et|lada|ede)\w*|sma[gk]e?(?:kasse|lada)|je\s+[0-9])\b"
)
# These only look mixed: a field blend is one wine, and “deg 03/25” is the month of a Champagne's disgorgement.
_FIELD_BLEND = re.compile(r"\b(?:gemischte[rn]?\s+satz|mixed\s+blacks)\b")
_DISGORGED = re.compile(r"\b(?:deg|degorg\w+|disg\w*|sbocc\w*)\W+[0-9/]+")
# These also occur in the names of wines, so they only keep a case from adding a wine.
_SEVERAL = re.compile(
    r"\b(?:collec\w+|collezione|best|top|favou?rites?|lovers?|club|reds|whites|roses|wines|\w*weine"
    r"|vins|vini|vinos|wijnen|viner|lote?)\b"
)
_SELECTION = re.compile(r"\b(?:selec\w+|selezione)\b")  # of an appellation or a grape, it is rather of plots or barrels
_AND = re.compile(r"\b(\w+)\W*\s(?:\+|&|and|und|et)\s(?=\W*(\w+))")  # with the words around it
# They follow “&” in the name of one firm: “Père & Fils”, “et ses Filles”, “& Co.”
_PARTNERS = re.compile(
    r"ses|fils|filles?|freres?|soeurs?|enfants|sons?|daughters?|soe?hne?|tochter|figli[aeo]?|hijos?|cie|co|compagnie|company"
)
# Colours and kinds of wine, but not a “Red Label” or a tequila “Blanco”.
_WINE_WORDS = re.compile(
    r"\b(?:rose(?!'s)|rosato|rosado|rouge|tinto|(?:red|white) blend|blanc de (?:blanc|noir)s?)\b"
    r"|\b(?:brut|demi sec|claret|late bottled)\b|\b(?:red|white|rosso|blanc)$"
)
# Red, white, rosé or sparkling wine in one word, but not what is cooked in it or made for it.
_WINE_IN_ONE_WORD = re.compile(
    r"(?:\b(?P<preposition>in|i|mit|med|met|fur|til|till|voor) )?"
    r"\b(?:\w*(?:rot|weiss?|rose|schaum|perl)weine?|(?:roe?d|h?vi[dt]|rose|skum)vin(?:e|er)?|(?:rose|schuim)wijn(?:en)?"
    r"|(?:puna|valko|rosee?|kuohu)viinit?|\w{4,}(?<!in)sekt|weissherbst)\b"
)
# Goods that are named after a wine or its colour. Many languages join these words to others.
_VINEGARS = r"\w*(?:essig|eddike?|vinager|attika|etikka|azijn)|vinaigrette"
_SAUCES = r"\w*(?:sauce|sosse|saus|kastike|marinade|gelee)|\w*vins?sas|\w*sovs|molho|salsa (?:de|al|rosa)"
_COSMETICS = (
    r"lip(?:stick|gloss)|lippenstift|labial|batom|rossetto|rouge a levres|nagellack|esmalte|shampoo|champu|duschgel"
    r"|shower gel|\w*seife|soap|savon|jabon|sabonete|eau de (?:parfum|toilette)|desodorante|deodorant"
)
_GLASSES = r"\w*(?:wein|vins?|wijn|sekt)(?:glas|glass|glaser|glazen)|glazen|\w*viinilasit?|lasit?"
_OTHER_GOODS = re.compile(rf"\b(?:{_VINEGARS}|{_SAUCES}|{_COSMETICS}|{_GLASSES})s?\b")
_BEGINS_AS_WINE = re.compile(r"(?:vino|vinho|vin)\b")  # in South America, wine also comes in 70 cl
_SPIRITS_BARREL = re.compile(r"\b(?:bourbon|whiske?y|rye|rum|tequila) barrels?\b")
_AGE = re.compile(r"\b[0-9]{1,2} ?(?:yrs?|yo|years?)\b")
# “Subskription” and “souscription” are en primeur, and a Special Club is a Champagne.
_SUBSCRIPTION = re.compile(
    r"\b(?:subscriptions?|memberships?|monthly|quarterly|(?:per|a|every)\s+(?:month|quarter)|[0-9]+\s+months?\s+of"
    r"|\w*abonnement\w*|(?:wein|wijn)abo|mitgliedschaft|monatlich\w*|mensuel\w*|trimestr\w+|abbonament[oi]|mensile"
    r"|suscripcion|mensual|assinatura|\w*prenumeration|lidmaatschap|maandelijks\w*"
    r"|(?:wine|wein|wijn|vin)\s*[ck]lubb?|clube?\s+d\w+\s+vin\w*|(?<!special\s)club(?!\s+[a-z]))\b"
)


def is_mixed_case(listed: ListingDetails) -> bool:
    """Returns whether a pack says that it has several wines or vintages."""
    title = _DISGORGED.sub("", fold(listed.title))
    has_several_years = len({year[1] for year in find_years(title)}) > 1 or bool(SEVERAL_YEARS.search(title))
    with_type = f"{title}, {fold(listed.category.partition(',')[0])}"
    return has_several_years or bool(_MIXED.search(_FIELD_BLEND.sub("", with_type)))


def names_one_wine(listed: ListingDetails, described: Description) -> bool:
    """Returns whether a case is surely not mixed, although we do not know its wine. “Rioja 2019” may be."""
    name = described.name
    has_vintage = listed.vintage is not None or name.style in ("sparkling", "fortified")
    if not (has_vintage and (name.words | name.producer) - name.common) or _SEVERAL.search(fold(listed.name)):
        return False
    has_appellation = any(PLACES[place].kind in ("appellation", "cru") for place in name.places)
    if _SELECTION.search(fold(listed.name)) and not (has_appellation or name.grapes):
        return False
    joined_words = _AND.findall(fold(described.clean_title))
    return all(_are_one_producer(before, after, described.producer) for before, after in joined_words)


def _are_one_producer(before: str, after: str, producer: str) -> bool:
    """Returns whether the words around an “&” are in a producer's name, and not in those of two wines."""
    are_two_people = _is_given_name(before) and _is_given_name(after)  # “Anne & Hubert Morel”, “W & J Graham”
    return are_two_people or bool(_PARTNERS.fullmatch(after)) or (before, after) in _AND.findall(fold(producer))


def _is_given_name(word: str) -> bool:
    is_initial = len(word) == 1 and word.isalpha()
    return is_initial or any(term.kind is WordKind.GIVEN_NAME for term in list_terms(word))


@dataclass(slots=True)
class _WineSigns:
    """What speaks for wine in a product's title and category."""

    title_kinds: set[WordKind]
    has_year: bool
    has_grape: bool
    has_region: bool
    is_filed_by_kind: bool  # under “Red” or “Rioja”
    is_filed_as_wine: bool


def is_wine(listed: ListingDetails) -> bool | None:
    """Returns whether a product is wine, or None if nothing tells. The first rule that fits decides."""
    product_type = listed.category.partition(",")[0]  # the later parts are often tags, such as “cheese”
    if _is_for_other_products(product_type):
        return False
    if listed.packing is None and states_weight(listed.title):  # “Comté 250 g”
        return False

    # A product that names something else needs several signs of wine.
    signs = _read_signs(listed, product_type)
    if _SUBSCRIPTION.search(fold(f"{listed.title}, {product_type}")):
        return _is_bottle_for_members(signs)
    if WordKind.ACCESSORY in signs.title_kinds:
        return _is_wine_named_after_accessory(signs)
    if _is_other_goods(listed, signs):
        return False
    if WordKind.OTHER_DRINK in signs.title_kinds:
        return _is_wine_named_after_drink(listed, signs)

    # Then its category and size decide.
    if signs.is_filed_as_wine:
        return True
    if signs.is_filed_by_kind and _has_spirits_size(listed):  # 70 cl under “White” may be rum
        return signs.has_year or signs.has_region or signs.has_grape
    if signs.is_filed_by_kind:
        return True
    if _is_sold_like_other_product(listed):
        return signs.has_grape and signs.has_year

    # Nothing speaks against wine, so one sign is enough.
    if _has_wine_term(listed, signs, product_type) or _is_named_like_wine(listed, has_region=signs.has_region):
        return True
    return None


def _is_for_other_products(product_type: str) -> bool:
    """Returns True for “Wine accessories”, “Whisky” and “Wine > Olive oil”, but not for “Wine & Spirits”."""
    kinds = read_category(product_type).kinds
    if WordKind.ACCESSORY in kinds or (WordKind.OTHER_DRINK in kinds and WordKind.WINE not in kinds):
        return True
    return read_category(product_type.rpartition(">")[2]).kinds == {WordKind.OTHER_DRINK}


def _read_signs(listed: ListingDetails, product_type: str) -> _WineSigns:
    category = read_category(listed.category)
    terms = list_terms(listed.title)
    kinds = {term.kind for term in terms}
    return _WineSigns(
        title_kinds=kinds,
        has_year=bool(listed.vintage and listed.vintage.year),
        has_grape=not kinds.isdisjoint(GRAPES),
        has_region=any(term.kind is WordKind.PLACE and PLACES[term.value].kind != "country" for term in terms),
        is_filed_by_kind=_names_kind_of_wine(category, read_category(product_type)),
        is_filed_as_wine=WordKind.WINE in category.kinds,
    )


def _is_bottle_for_members(signs: _WineSigns) -> bool:
    """Returns True for “Wine Club Pinot Noir 2021”, but not for “Wine Club 2021”."""
    return signs.has_year and (signs.has_grape or signs.has_region or WordKind.ESTATE in signs.title_kinds)


def _is_wine_named_after_accessory(signs: _WineSigns) -> bool:
    """Returns True for “Looking Glass Merlot 2020” under “Red”, but never for “Brut 2012 gift set”."""
    return signs.has_year and signs.is_filed_by_kind and WordKind.PACKAGING not in signs.title_kinds


def _is_other_goods(listed: ListingDetails, signs: _WineSigns) -> bool:
    """Returns True for “Rotwein-Sauce”, but not for “El Sauce Malbec 2020”."""
    if _at_least_two(signs.has_year, signs.has_grape, signs.has_region, signs.is_filed_by_kind, signs.is_filed_as_wine):
        return False
    return bool(_OTHER_GOODS.search(listed.name))


def _is_wine_named_after_drink(listed: ListingDetails, signs: _WineSigns) -> bool:
    """Returns True for “Bourbon Barrel Cabernet”, but not for “Grappa di Moscato”."""
    if _has_spirits_size(listed):
        return False
    has_year_or_barrel = signs.has_year or bool(_SPIRITS_BARREL.search(listed.name))
    return _at_least_two(has_year_or_barrel, signs.has_grape, signs.is_filed_by_kind, signs.is_filed_as_wine)


def _at_least_two(*conditions: bool) -> bool:
    return sum(conditions) >= 2


def _has_spirits_size(listed: ListingDetails) -> bool:
    return listed.packing is not None and listed.packing.size_ml in SPIRITS_ML


def _is_sold_like_other_product(listed: ListingDetails) -> bool:
    """Returns True for the category “Offers, Whisky” and for “Reserva 70cl”, but not for “Vino Reserva 70cl”."""
    if read_category(listed.category).kinds & _NOT_WINE:
        return True
    return _has_spirits_size(listed) and not _BEGINS_AS_WINE.match(listed.name)


def _has_wine_term(listed: ListingDetails, signs: _WineSigns, product_type: str) -> bool:
    """Returns True for “Merlot” and “Château”, and for “Reserve” unless it is filed under a type that we don't know."""
    if signs.title_kinds & _SIGNS_OF_WINE:
        return True
    is_filed_elsewhere = bool(listed.category) and not read_category(product_type).kinds
    return bool(signs.title_kinds & _WEAK_SIGNS) and not is_filed_elsewhere


def _is_named_like_wine(listed: ListingDetails, *, has_region: bool) -> bool:
    """Returns whether a product's name, region or vintage suggests wine.

    Spirits are named after their cask and age, or the year of their brand: “Sherry 18yr”, “Don Arturo 1946”.
    """
    if listed.lwin or _WINE_WORDS.search(listed.name):
        return True
    if any(not word["preposition"] for word in _WINE_IN_ONE_WORD.finditer(listed.name)):
        return True
    if "sherry" in listed.name and _AGE.search(listed.name):
        return False
    if listed.vintage and listed.vintage.year:
        return has_region or listed.vintage.year >= OLDEST_USUAL_VINTAGE
    return has_region or listed.vintage is not None


def _names_kind_of_wine(category: ShopCategory, product_type: ShopCategory) -> bool:
    """Returns whether a category has a colour, style, grape or wine region. Beer comes from California too."""
    return (
        bool(category.kinds & {WordKind.COLOUR, WordKind.STYLE, *GRAPES})
        or any(PLACES[place].colour or PLACES[place].style for place in category.places)
        or any(PLACES[place].kind != "country" for place in product_type.places)
    )
