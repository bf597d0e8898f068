"""Compares wines whose names are written differently. Pure.

Call `read_wine()` for both with every detail that you know, and then `compare()`. `WineIndex` finds a wine among many.

    >>> montrose = read_wine("Ch. Montrose", producer="Château Montrose", vintage=Vintage(2016))
    >>> compare(montrose, read_wine("Chateau Montrose, Saint-Estèphe 2ème Grand Cru Classé 2016"))
    <Likeness.SAME: 'same'>

A name without a producer, such as “Chablis Les Clos”, is the same as that of every producer. So link a wine only if no
other wine is the same, as `WineIndex.find()` does.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Set
from dataclasses import dataclass
from enum import StrEnum
from functools import lru_cache
from typing import Protocol

from rapidfuzz import fuzz, process

from pricing.listings.bottle_sizes import BOTTLE_ML, Packing, UnclearSizeError
from pricing.listings.details import Title, UnclearVintageError, Vintage, comparable, read_title

MIN_SIMILARITY = 85  # percent of letters: Montroze is probably Montrose
MIN_SIMILAR_LENGTH = 5
MAX_WORDS = 3  # the rarest of a name, by which wines are found
NON_VINTAGE = Vintage(None)
BOTTLE = Packing(1, BOTTLE_ML)


class Likeness(StrEnum):
    SAME = "same"
    PROBABLY = "probably"
    DIFFERENT = "different"


@dataclass(frozen=True, slots=True)
class WineName:
    """The parts of a wine's name. All words are spelled alike: without accents and plurals."""

    words: tuple[str, ...]  # those that are none of the following, in order
    producer: frozenset[str]
    region: frozenset[str]
    places: frozenset[str]  # appellations in the name
    grapes: frozenset[str]
    tiers: frozenset[str]  # reserva or gran reserva
    crus: frozenset[str]  # premier or grand cru
    colour: str  # one of Wine.Colour, or "" if it is unknown
    has_explicit_colour: bool  # in the name
    owners: frozenset[str]  # words after “de”: Lynch in “Echo de Lynch-Bages”
    vintage: Vintage | None
    packing: Packing | None
    is_unclear: bool  # The name has two vintages or sizes.

    @property
    def own_words(self) -> frozenset[str]:
        """Returns the words that distinguish the wine from others of its producer, or else its producer's name."""
        words = frozenset(self.words)
        return words - self.producer or words or self.producer

    @property
    def named_words(self) -> frozenset[str]:
        return self.producer | frozenset(self.words)

    @property
    def all_words(self) -> frozenset[str]:
        return self.named_words | self.region


# --- Reading ---------------------------------------------------------------------------------------------------


def read_wine(
    name: str,
    *,
    producer: str = "",
    region: str = "",
    colour: str = "",
    vintage: Vintage | None = None,
    size_ml: int | None = None,
) -> WineName:
    """Reads a name, which may contain the other details too. `colour` is one of Wine.Colour."""
    title, is_unclear = _read_title(name)
    known_producer, known_region = _spell_all(producer), _spell_all(region)
    found = _sort_words(title.name, known_producer, known_region)
    implied = next((_COLOUR_OF[part] for part in (*found["grape"], *found["place"]) if part in _COLOUR_OF), "")
    return WineName(
        words=tuple(found["word"]),
        producer=known_producer or frozenset(found["estate"]),
        region=known_region.union(*(place.split() for place in found["place"])),
        places=frozenset(found["place"]),
        grapes=frozenset(found["grape"]),
        tiers=frozenset(found["tier"]),
        crus=frozenset(found["cru"]),
        colour=next(iter(found["colour"]), colour or implied),
        has_explicit_colour=bool(found["colour"]),
        owners=frozenset(found["owner"]),
        vintage=vintage or title.vintage,
        packing=Packing(1, size_ml) if size_ml else title.packing,
        is_unclear=is_unclear,
    )


@lru_cache(maxsize=10_000)
def _read_title(name: str) -> tuple[Title, bool]:
    name = _ASIDE.sub(" ", name)
    try:
        return read_title(name), False
    except (UnclearVintageError, UnclearSizeError):
        return Title(comparable(name), None, None), True


def _spell(word: str) -> str:
    """Spells Prüm and Pruem, or Taylor’s and Taylors, alike."""
    for double in ("ae", "oe", "ue"):
        word = word.replace(double, double[0])
    return word[:-1] if len(word) > 3 and word.endswith("s") else word


@lru_cache(maxsize=10_000)
def _spell_all(text: str) -> frozenset[str]:
    return frozenset(map(_spell, _split(comparable(text)))) - _SKIPPED


def _split(normalized: str) -> list[str]:
    words = re.split(r"[ ']", _ALIAS.sub(lambda found: _ALIASES[found[0]], normalized))
    return [word for word in words if len(word) > 1 or word.isdigit() or word in _OF]


def _sort_words(name: str, producer: frozenset[str], region: frozenset[str]) -> defaultdict[str, list[str]]:
    """Sorts the words of a name by their meaning: the kinds of _PHRASES, “estate” (after “Château”), and “owner”."""
    words = [_spell(word) for word in _split(_CLASSIFICATION.sub(" ", name))]
    found = defaultdict[str, list[str]](list)
    after_estate = in_estate = follows_word = follows_of = False
    at = 0
    while at < len(words):
        length, kind, value = _find_phrase(words, at)
        phrase = words[at : at + length]
        at += length
        if kind == "skip":
            follows_of = follows_of or (follows_word and phrase[0] in _OF)
            if phrase[0] in _ESTATES:
                after_estate, in_estate = True, not found["estate"]
            follows_word = False
            continue
        is_name = after_estate or producer.issuperset(phrase)  # “Château Margaux” is not a place
        if kind == "word" and (is_name or phrase[0] not in region):
            named = value.split()
        elif kind != "word" and is_name:
            named = phrase
        else:
            named = []
            found[kind if kind != "word" else "region"].append(value)
        found["word"] += named
        in_estate = in_estate and bool(named)
        found["estate"] += named if in_estate else []
        found["owner"] += named if follows_of else []
        after_estate, follows_word, follows_of = False, True, False
    if not found["word"] and not producer:  # “Margaux” alone is the estate
        found["word"] = " ".join(found["region"]).split()
    if "gg" in found["word"]:  # always dry
        found["word"] = [word for word in found["word"] if word != "trocken"]
    return found


def _find_phrase(words: list[str], at: int) -> tuple[int, str, str]:
    """Returns the length, kind and value of the longest known phrase, or the word itself."""
    for length in range(min(_MAX_PHRASE, len(words) - at), 0, -1):
        if found := _PHRASES.get(tuple(words[at : at + length])):
            return length, *found
    return 1, "word", words[at]


# --- Comparing -------------------------------------------------------------------------------------------------


def compare(one: WineName, other: WineName) -> Likeness:
    """Returns whether two names mean the same wine in the same vintage and size. Their order does not matter."""
    if _contradict(one, other):
        return Likeness.DIFFERENT
    missing, extra, similar = _drop_similar(_unexplained(one, other), _unexplained(other, one))
    shared = one.own_words & other.named_words or other.own_words & one.named_words
    if (missing and extra) or not (shared or similar):
        return Likeness.DIFFERENT
    is_doubtful = similar
    if missing or extra:
        longer, shorter = (one, other) if missing else (other, one)
        if _are_minor(missing or extra, longer, shorter):
            is_doubtful = True
        elif not _may_be_producer(missing or extra, longer, shorter):
            return Likeness.DIFFERENT
    return Likeness.PROBABLY if is_doubtful or _have_doubts(one, other) else Likeness.SAME


def _contradict(one: WineName, other: WineName) -> bool:
    if one.vintage and other.vintage and one.vintage != other.vintage:
        return True
    if _have_other_packings(one.packing, other.packing):
        return True
    if any(_are_disjoint(*both) for both in ((one.grapes, other.grapes), (one.tiers, other.tiers))):
        return True
    if _are_disjoint(one.crus, other.crus) or _have_other_colours(one, other) or _have_other_colours(other, one):
        return True
    if one.tiers != other.tiers and _is_plain(one, other) and one.vintage != NON_VINTAGE:
        return True
    if _are_disjoint(one.places, other.places) and not (
        _explain(one.places, other.region) or _explain(other.places, one.region)
    ):
        return True
    # Each producer has a word that the other name lacks: Bartolo and Giuseppe Mascarello.
    missing, extra, _ = _drop_similar(one.producer - other.all_words, other.producer - one.all_words)
    return bool(missing and extra) and not _have_other_owners(one, other)


def _have_other_packings(one: Packing | None, other: Packing | None) -> bool:
    """Returns whether sizes conflict. A missing size is never a case or magnum, but may be a half bottle."""
    if one and other:
        return one != other
    packing = one or other or BOTTLE
    return packing.pack > 1 or packing.size_ml > BOTTLE_ML


def _are_disjoint(one: frozenset[str], other: frozenset[str]) -> bool:
    return bool(one and other) and one.isdisjoint(other)


def _explain(places: frozenset[str], region: frozenset[str]) -> bool:
    return any(region.issuperset(place.split()) for place in places)


def _have_other_colours(one: WineName, other: WineName) -> bool:
    """Returns whether colours conflict. A name without one means the red wine, or the white sparkling one."""
    if one.colour in _STILL and other.colour in _STILL:
        return one.colour != other.colour
    return one.has_explicit_colour and (one.colour == "rose" or (one.colour == "white" and not other.colour))


def _unexplained(one: WineName, other: WineName) -> frozenset[str]:
    """Returns the words that distinguish the first wine from others, and that the second one lacks."""
    known = other.all_words
    words = one.own_words - known
    if words:
        for first, second in zip(one.words, one.words[1:], strict=False):
            if first + second in known:
                words -= {first, second}
        words -= {first + second for first, second in zip(other.words, other.words[1:], strict=False)}
    return words


def _have_other_owners(one: WineName, other: WineName) -> bool:
    """Returns whether one side names the estate's owner: “Don Melchor” by Concha y Toro, or by Viña Don Melchor."""
    is_estate = any(wine.words and wine.producer.issuperset(wine.words) for wine in (one, other))
    return is_estate and one.own_words == other.own_words


def _drop_similar(missing: frozenset[str], extra: frozenset[str]) -> tuple[frozenset[str], frozenset[str], bool]:
    """Removes words that are probably misspellings of each other. Returns whether there were any."""
    similar = {
        word
        for one in missing
        for other in extra
        if min(len(one), len(other)) >= MIN_SIMILAR_LENGTH and fuzz.ratio(one, other) >= MIN_SIMILARITY
        for word in (one, other)
    }
    return missing - similar, extra - similar, bool(similar)


def _are_minor(words: frozenset[str], longer: WineName, shorter: WineName) -> bool:
    """Returns whether people often leave these words out. German vineyards may have their village in front."""
    if not longer.own_words - words - shorter.producer and longer.vintage != NON_VINTAGE:
        return False  # only the producer is the same
    german = "riesling" in longer.grapes
    return all(word in _MINOR or word.isdigit() or (german and word.endswith("er")) for word in words)


def _may_be_producer(words: frozenset[str], longer: WineName, shorter: WineName) -> bool:
    """Returns whether the words that only the longer name has are its producer: Antinori in “Antinori Tignanello”.

    The producer comes first. But in “Echo de Lynch-Bages”, the first word names a second wine.
    """
    if shorter.producer:
        return False
    start = next((at for at, word in enumerate(longer.words) if word not in words), 0)
    return words.issubset(longer.words[:start]) and longer.words[start] not in longer.owners


def _have_doubts(one: WineName, other: WineName) -> bool:
    if one.is_unclear or other.is_unclear or one.tiers != other.tiers:
        return True
    if (one.vintage or NON_VINTAGE) != (other.vintage or NON_VINTAGE):
        return True
    if (one.packing or BOTTLE) != (other.packing or BOTTLE):
        return True
    return _is_plain(one, other) and (one.crus != other.crus or bool(one.grapes) != bool(other.grapes))


def _is_plain(one: WineName, other: WineName) -> bool:
    """Returns whether the names have only a producer, and a place or a grape: “Chablis” by William Fèvre."""
    producer = one.producer | other.producer
    has_kind = bool(one.places | other.places | one.grapes | other.grapes)
    return bool(producer) and has_kind and producer.issuperset(one.own_words | other.own_words)


# --- Finding ---------------------------------------------------------------------------------------------------


class KnownWine(Protocol):
    """A wine of the catalogue, or a row with these columns. A vintage of None means NV."""

    id: str
    name: str
    producer: str
    region: str
    colour: str
    vintage: int | None
    size_ml: int


class WineIndex:
    """Finds the wine that a name means, among many. Reads only those that share a rare word with it."""

    def __init__(self, wines: Iterable[KnownWine]) -> None:
        self._wines: dict[str, WineName | KnownWine] = {}
        self._by_word: dict[tuple[int | None, str], list[str]] = {}
        self._words: dict[int | None, list[str]] = {}  # by vintage
        for wine in wines:
            self._wines[wine.id] = wine
            for word in _spell_all(wine.producer) | _spell_all(wine.name):
                self._by_word.setdefault((wine.vintage, word), []).append(wine.id)

    def find(self, listed: WineName) -> tuple[str, Likeness] | None:
        """Returns the ID of the only wine that is the same, or else of the only one that probably is.

        The vintage must be known.
        """
        if listed.vintage is None:
            return None
        found: dict[Likeness, list[str]] = {likeness: [] for likeness in Likeness}
        for wine_id in self._list_candidates(listed.vintage.year, listed.named_words):
            found[compare(self._read(wine_id), listed)].append(wine_id)
        for likeness in (Likeness.SAME, Likeness.PROBABLY):
            if found[likeness]:
                return (found[likeness][0], likeness) if len(found[likeness]) == 1 else None
        return None

    def _list_candidates(self, year: int | None, words: Set[str]) -> list[str]:
        """Returns the wines with one of the rarest words. A word that no wine has may be misspelled."""
        lists = []
        for word in words:
            if not (wines := self._by_word.get((year, word))):
                near = process.extractOne(word, self._words_of(year), scorer=fuzz.ratio, score_cutoff=MIN_SIMILARITY)
                wines = self._by_word[year, near[0]] if near else None
            if wines:
                lists.append(wines)
        lists.sort(key=len)
        return list(dict.fromkeys(wine_id for wines in lists[:MAX_WORDS] for wine_id in wines))

    def _words_of(self, year: int | None) -> list[str]:
        if year not in self._words:
            self._words[year] = [word for known_year, word in self._by_word if known_year == year]
        return self._words[year]

    def _read(self, wine_id: str) -> WineName:
        wine = self._wines[wine_id]
        if not isinstance(wine, WineName):
            self._wines[wine_id] = wine = read_wine(
                wine.name,
                producer=wine.producer,
                region=wine.region,
                colour=wine.colour,
                vintage=Vintage(wine.vintage),
                size_ml=wine.size_ml,
            )
        return wine


# --- Words, as `comparable()` writes them ----------------------------------------------------------------------


def _spelled(words: str) -> frozenset[str]:
    return frozenset(map(_spell, words.split()))


_STILL = frozenset({"red", "white", "rose"})
_OF = frozenset({"de", "du", "des", "d", "di", "del", "della", "dell", "of"})
_ESTATES = frozenset({"chateau", "domaine", "bodega", "tenuta", "castello", "weingut", "dominio"})
# Words that say nothing about the wine.
_SKIPPED = (
    _OF
    | _ESTATES
    | _spelled("""
et le la les l il lo i gli el los las the da do dos das von vom van der zu zum au aux en in im am delle dello dei by
vina quinta finca maison cave cantina cantine azienda agricola marchesi fattoria cascina ried estate winery vineyard
cellar wine vin vino wein vinho famille family fils fille frere pere figlio figli comte heritier dr cie co
vintage millesime annata jahrgang edition cuvee brut dry still blend half bin year old an ano anni jahre yo putt
puttonyos classico monopole doc docg doca aoc aop ac igt igp dop vdp vdt ava dac bio organic biologique vegan
new sale offer futures primeur proprietary table bottled grown sweet
""")
)
# Words that people leave out, and first names of producers.
_MINOR = _spelled("""
clos grande special speciale classic tradition original limited premium rothschild meritage
jean marie pierre michel paul jacques louis henri francois philippe alain joseph georges george christophe vincent
thierry dominique bernard claude nicolas olivier robert william joh jos emmerich egon giuseppe giovanni angelo aldo
bruno luciano paolo roberto alvaro miguel
""")
# “2ème Grand Cru Classé” belongs to an estate, so it says nothing about the wine. “171ème édition” is a batch.
_ORDINAL = (
    r"(?:premier|first|deuxieme|second|troisieme|third|quatrieme|fourth|cinquieme|fifth|[1-5](?:er?|eme|st|nd|rd|th)?)"
)
# The year of a classification is not a vintage, and a gift box holds one bottle.
_ASIDE = re.compile(
    r"\b(?:(?:en|de|in|of) )?(?:1855|gift ?box|geschenk(?:box|verpackung)|coffret|estuche|astuccio)\b", re.IGNORECASE
)
_CLASSIFICATION = re.compile(
    rf"\b(?:(?:{_ORDINAL} )?(?:(?:grand )?crus? class(?:e|es|ified)|1?p?gcc)"
    rf"(?: superieur)?(?: (?:de|of) graves)?(?: [ab]\b)?|(?:premier|1er) cru superieur|{_ORDINAL} growth"
    r"|cru (?:bourgeois|artisan)(?: (?:superieur|exceptionnel))?"
    r"|grand vin(?: de bordeaux)?|[0-9]{2,3}(?:e|eme|th|st|nd|rd|a)(?: edition)?)\b"
)
# Names that would be taken for others.
_ALIASES = {
    "v v": "vv",
    "lascases": "las cases",
    "latour a pomerol": "latourapomerol",
    "olivier leflaive": "olivierleflaive",
}
_ALIAS = re.compile(rf"\b(?:{'|'.join(_ALIASES)})\b")
# A phrase with a colon is replaced by the words after the colon.
_WORDS = """
vieille vigne: vv; vieilles vignes: vv; old vines: vv; old vine: vv; alte reben: vv; vinas viejas: vv
grosses gewachs: gg; trockenbeerenauslese: tba; beerenauslese: ba; ice wine: eiswein; icewine: eiswein
late bottled vintage: lbv; vendange tardive: vt; vendanges tardives: vt; late harvest: vt
selection de grains nobles: sgn; demi sec: demisec; extra brut: extrabrut; brut nature: brutnature
zero dosage: brutnature; brut zero: brutnature; blanc de blancs: blancdeblanc; bdb: blancdeblanc
blanc de noirs: blancdenoir; bdn: blancdenoir; cheval blanc; et d yquem: ygrec
drc: romanee conti; domaine perignon: perignon; mt: mount
"""
_COLOURS = """
red: red; rouge: red; rosso: red; tinto: red; rot: red; rotwein: red; white: white; blanc: white; blanco: white
bianco: white; branco: white; weiss: white; weisswein: white; rose: rose; rosado: rose; rosato: rose
"""
_TIERS = """
reserva: reserva; reserve: reserva; riserva: reserva; res: reserva; gran reserva: gran; gran riserva: gran
grande reserve: gran; gran selezione: gran; crianza: crianza; joven: joven
"""
_CRUS = """
premier cru: premier; 1er cru: premier; 1er: premier; premier crus: premier; grand cru: grand; gc: grand
"""
_RED_GRAPES = """
cabernet sauvignon; cab sauv: cabernet sauvignon; cab: cabernet sauvignon; cabernet: cabernet sauvignon
cabernet franc; cab franc: cabernet franc; merlot; pinot noir; pinot nero: pinot noir; spatburgunder: pinot noir
syrah; shiraz: syrah; grenache; garnacha: grenache; cannonau: grenache; tempranillo; tinto fino: tempranillo
nebbiolo; sangiovese; zinfandel; zin: zinfandel; malbec; barbera; dolcetto; mourvedre; monastrell: mourvedre
carmenere; petit verdot; gamay; nero d avola; aglianico; blaufrankisch; lemberger: blaufrankisch; zweigelt
pinotage; cinsault; touriga nacional; mencia; carignan
"""
_WHITE_GRAPES = """
chardonnay; chard: chardonnay; sauvignon blanc; sauv blanc: sauvignon blanc; fume blanc: sauvignon blanc; riesling
chenin blanc; chenin: chenin blanc; pinot gris; pinot grigio: pinot gris; grauburgunder: pinot gris; pinot blanc
pinot bianco: pinot blanc; weissburgunder: pinot blanc; gewurztraminer; gruner veltliner; viognier; semillon
marsanne; roussanne; albarino; verdejo; vermentino; assyrtiko; furmint; silvaner; garganega; fiano; vidal
pedro ximenez; px: pedro ximenez; muscat; moscato: muscat; moscatel: muscat
"""
# Appellations that distinguish a producer's wines: different appellations mean different wines.
_PLACES = """
gevrey chambertin; chambolle musigny; morey saint denis; vosne romanee; nuits saint georges; nsg: nuits saint georges
vougeot; fixin; marsannay; pommard; volnay; beaune; savigny les beaune; pernand vergelesses; aloxe corton; ladoix
monthelie; auxey duresses; santenay; rully; mercurey; givry; bourgogne; morgon; fleurie; moulin a vent; brouilly
chiroubles; julienas; chenas; regnie; cote rotie; hermitage; crozes hermitage; cornas; saint joseph; gigondas
chateauneuf du pape; cdp: chateauneuf du pape; vacqueyras; cotes du rhone; cairanne; rasteau; lirac; tavel; bandol
chinon; bourgueil; saumur champigny; minervois; corbieres; cahors; madiran; barolo; barbaresco; langhe; roero
gattinara; ghemme; chianti; chianti classico; brunello di montalcino: brunello; brunello; rosso di montalcino
vino nobile di montepulciano: nobile; rosso di montepulciano; bolgheri; bolgheri superiore: bolgheri
amarone della valpolicella: amarone; amarone
valpolicella; valpolicella ripasso: ripasso; ripasso; bardolino; taurasi; etna; priorat; montsant; bierzo
"""
_WHITE_PLACES = """
chablis; petit chablis; meursault; puligny montrachet; chassagne montrachet; saint aubin; pouilly fuisse; macon
saint veran; montagny; vire clesse; condrieu; saint peray; sancerre; pouilly fume; vouvray; montlouis; savennieres
muscadet; chateau chalon; chateau chalon vin jaune: chateau chalon; soave; gavi; lugana
"""
# Regions, and the appellations of Bordeaux, where an estate has one wine of its name.
_REGIONS = """
bordeaux; medoc; haut medoc; pauillac; saint estephe; saint julien; margaux; saint emilion; saint emilion grand cru
pomerol; lalande de pomerol; graves; pessac leognan; pessac; sauternes; barsac; moulis; listrac; fronsac
bourgogne rouge
burgundy; beaujolais; cote de nuits; cote de beaune; cote d or; rhone; northern rhone; southern rhone; loire; alsace
champagne; jura; provence; languedoc; roussillon; france; italy; italia; piedmont; piemonte; tuscany; toscana; sicily
sicilia; veneto; alba; montalcino; umbria; puglia; abruzzo; friuli; spain; espana; rioja; ribera del duero; toro
rias baixas; rueda; penedes; jerez; xeres; sherry; portugal; douro; dao; alentejo; port; porto; madeira; germany; mosel
mosel saar ruwer; saar; ruwer; nahe; rheingau; rheinhessen; pfalz; baden; franken; austria; wachau; kamptal; kremstal
burgenland; hungary; tokaj; tokaji; usa; united states; california; napa valley; napa; oakville
rutherford; saint helena; stags leap district; howell mountain; carneros; sonoma; sonoma county; sonoma coast
russian river valley; santa cruz mountains; oregon; willamette valley; dundee hills; washington; columbia valley
australia; south australia; western australia; barossa; barossa valley; eden valley; clare valley; margaret river
mclaren vale; coonawarra; yarra valley; new zealand; marlborough; central otago; hawke's bay; south africa
stellenbosch; swartland; constantia; chile; maipo; puente alto; aconcagua; colchagua; argentina; mendoza; patagonia
lebanon; bekaa valley; greece; santorini; canada; england; sussex; kent
"""


def _read_phrases(kind: str, text: str) -> Iterator[tuple[tuple[str, ...], tuple[str, str]]]:
    for entry in text.replace("\n", ";").split(";"):
        phrase, _, value = entry.strip().partition(": ")
        if phrase:
            words = tuple(_spell(word) for word in phrase.replace("'", " ").split())
            yield words, (kind, " ".join(map(_spell, value.split())) or " ".join(words))


_PHRASES: dict[tuple[str, ...], tuple[str, str]] = {
    **{(word,): ("skip", "") for word in _SKIPPED},
    **dict(_read_phrases("region", _REGIONS)),
    **dict(_read_phrases("word", _WORDS)),
    **dict(_read_phrases("colour", _COLOURS)),
    **dict(_read_phrases("tier", _TIERS)),
    **dict(_read_phrases("cru", _CRUS)),
    **dict(_read_phrases("grape", _RED_GRAPES + _WHITE_GRAPES)),
    **dict(_read_phrases("place", _PLACES + _WHITE_PLACES)),
}
_MAX_PHRASE = max(map(len, _PHRASES))
_COLOUR_OF = {
    **{value: "red" for _, (_, value) in _read_phrases("grape", _RED_GRAPES)},
    **{value: "white" for _, (_, value) in _read_phrases("grape", _WHITE_GRAPES + _WHITE_PLACES)},
}
