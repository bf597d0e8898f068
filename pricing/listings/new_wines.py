"""Decides which wine a shop's listing is, even if its name is written differently, and describes a new wine. Pure.

A wine is new only if its producer, name, vintage, size and colour are certain. Otherwise the listing needs a review.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from hashlib import blake2b

from pricing import labels
from pricing.listings.bottle_sizes import BOTTLE_ML, UnclearSizeError
from pricing.listings.details import UnclearVintageError, comparable, read_title
from pricing.listings.matching import COMMON_WORDS, ListingDetails
from pricing.listings.origins import Origin, find_origin, find_place
from pricing.listings.wine_names import NON_VINTAGE, Likeness, WineName, compare, read_wine

MAX_NAME_LENGTH = 200  # of a wine and its producer
_UMLAUT = re.compile("([aou])e")
_FIELD = re.compile("^(?:title|size|vintage): ")  # of a listing that is unclear


@dataclass(slots=True, eq=False)
class WineFamily:
    """A wine in all its vintages and sizes."""

    name: str
    producer: str
    colour: str
    country: str
    region: str
    wines: dict[tuple[int | None, int], str] = field(default_factory=dict)  # IDs; "" if we no longer list it

    @property
    def has_years(self) -> bool:
        return any(vintage for vintage, _ in self.wines)


@dataclass(frozen=True, slots=True)
class NewWine:
    """The columns of a wine. A vintage of None means NV."""

    name: str
    producer: str
    vintage: int | None
    size_ml: int
    colour: str
    country: str
    region: str

    @property
    def full_name(self) -> str:
        return f"{self.name} {self.vintage or 'NV'}"

    @property
    def id(self) -> str:
        """Returns the same ID for the same wine, so that nothing is added twice."""
        words = (comparable(self.producer), comparable(self.name), str(self.vintage), str(self.size_ml))
        return "wn_" + blake2b("\x1f".join(words).encode(), digest_size=6).hexdigest()


@dataclass(frozen=True, slots=True)
class IdentifiedWine:
    """The wine of a listing: a known one, a new one without an ID, or none, with the reason in `unlisted`.

    With a `review_reason`, a person decides: it is one of the `similar` wines, by ID, or `wine` is added.
    """

    wine_id: str = ""
    wine: NewWine | None = None
    unlisted: str = ""
    review_reason: str = ""
    is_wine: bool = True
    similar: Mapping[str, NewWine] = field(default_factory=dict)

    @property
    def choices(self) -> Mapping[str, NewWine]:
        """Returns the known wines that a person can choose from, by ID."""
        return {self.wine_id: self.wine, **self.similar} if self.wine_id and self.wine else self.similar


def search_words(listed: ListingDetails) -> frozenset[str]:
    """Returns the words by which a listing's wine is found: those that few wines have, if there are any."""
    words = [word for word in f"{listed.name} {comparable(listed.producer)}".split() if word not in PARTICLES]
    chosen = [word for word in words if _is_rare(word)] or words
    # Some write Prüm as Pruem, and Taylor's as Taylors.
    return frozenset(chosen) | {_UMLAUT.sub(r"\1", word) for word in chosen} | {word.rstrip("s") for word in chosen}


@lru_cache(maxsize=10_000)
def _is_rare(word: str) -> bool:
    return len(word) > 2 and word not in ESTATES | WINE_NAMES | COMMON_WORDS and not _is_kind([word])


def identify(
    listed: ListingDetails, families: Iterable[WineFamily], *, shop: str, default_size_ml: int | None
) -> IdentifiedWine:
    """Finds a listing's wine among the `families` that share words with it. `shop` is the merchant's name."""
    if not _is_producer(listed.producer, shop):
        listed = replace(listed, producer="")
    if listed.packing and listed.packing.pack > 1:
        return IdentifiedWine(unlisted=labels.ONLY_SINGLE_BOTTLES)
    words = set(f"{listed.name} {comparable(listed.category)}".split())
    size_ml = listed.packing.size_ml if listed.packing else default_size_ml
    draft, name = _describe(listed, words, families, size_ml=size_ml or BOTTLE_ML)
    if words & NON_FOOD or (words & DRINKS_AND_FOOD and not _is_wine_like_food(listed, name)):
        return IdentifiedWine(unlisted=labels.NOT_A_WINE, is_wine=False)
    same, similar = _compare(listed, name, families)
    family = same[0] if len(same) == 1 else None
    if family:
        draft = _copy_family(draft, family)
    is_wine = bool(same or listed.vintage or name.grapes or draft.region or draft.colour or words & WINE_WORDS)
    choices = [] if family else [*same, *similar]
    review_reason = _FIELD.sub("", listed.unclear) or (
        labels.MAYBE_KNOWN_WINE.format(wine=choices[0].name) if choices else ""
    )
    review_reason = review_reason or _find_missing(listed, draft, family, is_wine=is_wine, has_size=size_ml is not None)
    if review_reason or not family:
        copies = [(each, _copy_family(draft, each)) for each in choices]
        found = {each.wines.get((copy.vintage, copy.size_ml)) or copy.id: copy for each, copy in copies}
        return IdentifiedWine(wine=draft, review_reason=review_reason, is_wine=is_wine, similar=found)
    known = family.wines.get((draft.vintage, draft.size_ml))
    if known == "":
        return IdentifiedWine(unlisted=labels.WINE_RETIRED)
    return IdentifiedWine(wine_id=known or "", wine=draft)


def _is_wine_like_food(listed: ListingDetails, name: WineName) -> bool:
    """Returns whether a wine is only named after food or another drink: “The Chocolate Block 2020”, red wine."""
    category = set(comparable(listed.category).split())
    is_in_wines = category & WINE_WORDS and not category & DRINKS_AND_FOOD
    return bool(listed.vintage and (name.grapes or is_in_wines))


def _copy_family(draft: NewWine, family: WineFamily) -> NewWine:
    return replace(
        draft,
        name=family.name,
        producer=family.producer,
        colour=family.colour,
        country=family.country,
        region=family.region,
    )


def _find_missing(
    listed: ListingDetails, draft: NewWine, family: WineFamily | None, *, is_wine: bool, has_size: bool
) -> str:
    """Returns which fact is missing, or ""."""
    if not is_wine:
        return labels.MAYBE_NOT_A_WINE
    if family is None and ADDITIONS.intersection(comparable(draft.name).split()):
        return labels.EXTRA_WORDS
    if not (draft.producer and draft.name):
        return labels.PRODUCER_MISSING
    if not draft.colour:
        return labels.COLOUR_MISSING
    # Shops name the vintage of still wines only. Champagne and port without one are non-vintage.
    needs_vintage = draft.colour not in ("sparkling", "fortified") or (family is not None and family.has_years)
    if listed.vintage is None and needs_vintage:
        return labels.VINTAGE_MISSING
    return "" if has_size else labels.SIZE_MISSING


def _compare(
    listed: ListingDetails, name: WineName, families: Iterable[WineFamily]
) -> tuple[list[WineFamily], list[WineFamily]]:
    """Returns the families with the same name, and those that may be the same."""
    same, similar = [], []
    without_producer = replace(name, producer=frozenset())
    vintage = listed.vintage.year if listed.vintage else None
    for family in families:
        known = replace(
            _read_family(family.name, family.producer, family.region, family.colour),
            vintage=name.vintage,
            packing=name.packing,
        )
        likeness = compare(known, name)
        is_other_kind = bool(listed.vintage) and family.has_years != bool(vintage)  # Krug 2008 is not a Grande Cuvée.
        # Shops also name the importer.
        is_by_other = listed.producer and likeness is Likeness.DIFFERENT
        if (likeness is Likeness.SAME and is_other_kind) or (
            is_by_other and compare(known, without_producer) is Likeness.SAME
        ):
            likeness = Likeness.PROBABLY
        if likeness is Likeness.SAME:
            same.append(family)
        elif likeness is Likeness.PROBABLY:
            similar.append(family)
    return same, similar


@lru_cache(maxsize=10_000)
def _read_family(name: str, producer: str, region: str, colour: str) -> WineName:
    return read_wine(name, producer=producer, region=region, colour=colour)


# --- Describing a new wine --------------------------------------------------------------------------------------


def _describe(
    listed: ListingDetails, words: set[str], families: Iterable[WineFamily], *, size_ml: int
) -> tuple[NewWine, WineName]:
    """Returns a draft of the listing's wine, which may be incomplete, and its parsed name."""
    title = strip_title(listed.title)
    name = read_wine(listed.name, producer=listed.producer, vintage=listed.vintage or NON_VINTAGE, size_ml=size_ml)
    origin = find_origin(f"{listed.name} {comparable(listed.category)}")
    draft = NewWine(
        name=title[:MAX_NAME_LENGTH],
        producer=(listed.producer or find_producer(title, [family.producer for family in families]))[:MAX_NAME_LENGTH],
        vintage=listed.vintage.year if listed.vintage else None,
        size_ml=size_ml,
        colour=_find_colour(name, words, listed.category, origin),
        country=origin.country,
        region=origin.region,
    )
    return draft, name


def strip_title(title: str) -> str:
    """Returns a title as it is written, without vintage, size, scores and separators."""
    try:
        left = read_title(title).name.split()
    except (UnclearVintageError, UnclearSizeError):
        left = comparable(title).split()
    kept = []
    for part in title.split():
        words = comparable(part).split()
        if words and words == left[: len(words)]:
            kept.append(part)
            del left[: len(words)]
    name = " ".join(kept).strip(" ,;:|/-–(")
    return name.title() if name.isupper() else name


def _is_producer(name: str, shop: str) -> bool:
    """Returns False for the shop's own name or an importer's, which shop systems often put in the producer field."""
    words = set(comparable(name).split())
    return bool(words) and not words & TRADERS and words != set(comparable(shop).split())


def find_producer(title: str, known: Iterable[str]) -> str:
    """Finds the producer in a title: a known one, an estate, or the words before the name of a place or grape."""
    words = set(comparable(title).split())
    if in_title := [each for each in known if each and words.issuperset(comparable(each).split())]:
        return max(in_title, key=len)
    parts = title.split()
    estate = next((at for at, part in enumerate(parts) if comparable(part) in ESTATES), None)
    first = start = estate or 0
    if estate is not None:  # “Château de Margaux” is not a place
        start += 1
        while start < len(parts) and comparable(parts[start]) in PARTICLES:
            start += 1
        start += 1
    end = len(parts)
    for last in range(start, len(parts)):
        if _names_kind(parts[first : last + 1], parts[start : last + 1]):
            end = next(at for at in range(start, last + 1) if at == last or _is_kind(parts[at : last + 1]))
            break
    found = parts[first:end]
    names = [part for part in found if comparable(part) not in PARTICLES]
    is_certain = end < len(parts) or estate is not None
    if not names or not is_certain or (len(names) > MAX_PRODUCER and comparable(names[0]) != "chateau"):
        return ""
    return " ".join(found).strip(" ,;:-–")


def _names_kind(name_parts: Sequence[str], place_parts: Sequence[str]) -> bool:
    """Returns whether the words name a place, grape, colour or tier, or begin the name of a wine."""
    words = comparable(" ".join(place_parts)).split()
    return bool(WINE_NAMES.intersection(words) or _has_kind(read_wine(" ".join(name_parts)))) or (
        find_place(words) is not None
    )


def _is_kind(parts: Sequence[str]) -> bool:
    """Returns whether the words are only the name of a place, grape, colour or tier."""
    words = comparable(" ".join(parts)).split()
    name = read_wine(" ".join(words))
    return bool(_has_kind(name) and not name.words) or find_place(words) == 0


def _has_kind(name: WineName) -> bool:
    return bool(name.places or name.grapes or name.tiers or name.crus or name.has_explicit_colour)


def _find_colour(name: WineName, words: set[str], category: str, origin: Origin) -> str:
    for colour, known in SPECIAL_COLOURS.items():
        if words & known or (origin.colour == colour and not name.has_explicit_colour):
            return colour
    return name.colour or read_wine(category).colour or origin.colour


# --- Words, as `comparable()` writes them ----------------------------------------------------------------------


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


MAX_PRODUCER = 3  # words, without particles: “Domaine Leroy Musigny” has more than the producer
ESTATES = _words("chateau domaine bodega bodegas tenuta castello weingut dominio quinta fattoria podere schloss")
PARTICLES = _words("de du des d la le les l di del della dei da do dos das von vom zu the et")
TRADERS = _words("ltd limited gmbh ag sarl srl inc llc imports importers import distribution trading merchants")
# Words that begin the name of a wine, so the producer ends before them.
WINE_NAMES = _words("""
cuvee grande special speciale brut extra sec dry trocken vintage millesime vieille vieilles old late bin classic
selection blend clos vin
""")
WINE_WORDS = _words("""
wine wines wein weine vin vins vino vinos vini vinho rotwein rotweine weisswein weissweine rosewein champagne
sekt schaumwein spumante sparkling port sherry red rouge rosso tinto rose blanc blanco bianco
""")
SPECIAL_COLOURS = {
    "fortified": _words("fortified portwein port sherry oloroso amontillado manzanilla marsala madeira"),
    "sweet": _words("""
eiswein icewine passito sweet beerenauslese trockenbeerenauslese aszu botrytis dessert susswein sussweine edelsuss
"""),
    "sparkling": _words("""
sparkling champagne champagner cremant sekt schaumwein spumante frizzante prosecco cava mousseux brut petnat
"""),
}
# Promotional words that shops add to the name of a wine.
ADDITIONS = _words("""
gift geschenk cadeau box geschenkbox coffret holzkiste verpackung left only last remaining limited aktion angebot
new neu nouveau nuovo nuevo
""")
# Accessories and services are never wine. Drinks may be part of a wine's name: a Cabernet from a whisky barrel.
NON_FOOD = _words("""
glass glasses glas glaser verre verres decanter decanters dekanter carafe karaffe corkscrew korkenzieher
tirebouchon opener cooler weinkuhler stopper voucher vouchers gutschein gutscheine card book buch livre poster
tote bag shirt apron ticket tickets tasting weinprobe degustation verkostung workshop seminar membership
subscription abo hamper bundle paket weinpaket probierpaket geschenkset set accessories zubehor accessoires
""")
DRINKS_AND_FOOD = _words("""
whisky whiskey bourbon gin vodka wodka rum rhum tequila mezcal cognac armagnac calvados brandy grappa liqueur likor
beer bier biere cider cidre sake vermouth wermut aperitif bitter bitters tonic lemonade juice saft
oil olivenol vinegar essig vinaigre chocolate schokolade chocolat cheese kase fromage coffee kaffee tea tee honey
honig pasta water wasser
""")
