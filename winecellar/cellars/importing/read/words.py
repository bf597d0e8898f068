"""Knows the words with which collectors name sheets, sections, totals and the state of a bottle. Pure."""

from __future__ import annotations

import re
from enum import StrEnum
from functools import lru_cache

from pricing.text import fold


class Use(StrEnum):
    """What the wines of a sheet, a section or a row are."""

    CELLAR = "cellar"
    ORDERED = "ordered"
    CONSUMED = "consumed"
    NOTES = "notes"
    WISHES = "wishes"
    UNUSED = "unused"


_USES = {
    Use.WISHES: r"""wish(es|list\w*)?|want(ed|list)|watchlist|to\ buy|shopping|a\ acheter|envies?|souhaits?|wunsch\w*
        |einkaufsliste|merkliste|desideri|da\ comprare|deseos|por\ comprar|verlanglijst\w*|wenslijst\w*|[oø]nskelist\w*
        |toivelista""",
    Use.CONSUMED: r"""consumed|drunk|drank|finished|empty|gone|sold|gifted|given\ away|bue?s?|consommee?s?|vendue?s?
        |(aus)?getrunken|verkauft|verschenkt|bevut[aeio]|bebid[ao]s?|consumid[ao]s?|(op)?gedronken|druck(en|na)|drukket
        |juo(tu|dut)""",
    Use.ORDERED: r"""on\ order|ordered|pending|en\ commande|commandee?s?|bestellt|ordinat[aeio]|pedid[ao]s?|besteld
        |bestall(d|da|t)|bestilt|tilattu""",
    Use.CELLAR: r"""cellar(ed)?|stock|stored|available|delivered|in\ bond|cave|keller|lager|vorhanden|cantina|bodega
        |kelder|voorraad|kallare|kjeller""",
}
_USE_PATTERNS = {use: re.compile(rf"\b(?:{pattern})\b", re.VERBOSE) for use, pattern in _USES.items()}
_BOTTLE_STATES = {"1": Use.CELLAR, "-1": Use.ORDERED, "0": Use.CONSUMED}  # CellarTracker's
_NOT = re.compile(r"\b(?:not|non|pas|nicht|niet|ikke|inte|to be)\b")
_TOTAL = re.compile(
    r"""(?:(?:sub|sous|grand|zwischen|gesamt)\ ?)?
    (?:totals?|totale|totali|totaux|totaal|totalt|sum|summe|summa|somme|suma|gesamt|insgesamt|i\ alt|yhteensa
    |anzahl|number\ of|nombre\ de|aantal|antall?)\b""",
    re.VERBOSE,
)
_SUMMARY = re.compile(
    r"""(?:(?:cellar|wine)\ )?(?:summary|statistics|stats|overview|breakdown|legend|key|zusammenfassung|ubersicht
    |statistik|auswertung|legende|recap\w*|resume|synthese|statistiques|riepilogo|resumen|overzicht|samenvatting
    |sammanfattning|oversikt)(?:\ (?:by|of|nach|par|per|por)\ .*)?
    |(?:(?:bottles|value)\ )?(?:by|per|nach|par|por)\ (?:colou?r|type|region|country|vintage|producer|grape|location
    |farbe|land|jahrgang|couleur|pays|millesime)""",
    re.VERBOSE,
)
_STATISTIC = re.compile(
    r"""(?:average|avg|median|durchschnitt\w*|moyenne|prix\ moyen|gemiddeld\w*|promedio|last\ update\w*|updated
    |most\ expensive|cheapest|oldest|youngest|count\ of|no\ of|gesamtwert|gesamtbestand
    |(?:total|cellar|estimated|current|market|insured)\ (?:value|cost|worth|spent|paid|bottles)|valeur\ totale)\b
    |(?:bottles|wines|value|cost|spent|capacity|flaschen|weine|wert|stand|bouteilles|valeur)(?:\ (?:left|in\ \w+))?$""",
    re.VERBOSE,
)
_PLAIN_VINTAGE = re.compile(r"(?:1[89]|20)[0-9]{2}(?:\.0)?|N\.?V\.?", re.IGNORECASE)
# In the title of a table that says of which day it is.
_AS_OF = re.compile(r"\b(?:as (?:at|of)|valu\w+|updated|exported|stand|bewert\w+|per|valeur|au|valor\w*|waarde)\b")
YES = frozenset({"yes", "y", "x", "true", "oui", "vrai", "ja", "wahr", "si", "kylla", "✓", "✔"})
NO = frozenset({"no", "n", "false", "non", "faux", "nein", "falsch", "nee", "nej", "nei", "ei"})
_HOW = {
    **dict.fromkeys(("gave", "given", "gift", "gifted", "donated", "verschenkt"), "given"),
    **dict.fromkeys(("sold", "traded", "vendu", "verkauft"), "sold"),
    **dict.fromkeys(("spoiled", "corked", "broken", "missing", "lost", "stolen", "dumped"), "lost"),
}


def _plain(text: str) -> str:
    return " ".join(re.findall(r"[^\W_]+", fold(text[:200])))


@lru_cache(maxsize=1_000)
def find_use(text: str) -> Use | None:
    """Returns what a name or a status says about its wines, if it says one thing: “Wish list”, “Getrunken 2024”."""
    plain = _plain(text)
    found = {use for use, pattern in _USE_PATTERNS.items() if pattern.search(plain)}
    if Use.WISHES in found:
        return Use.WISHES
    return found.pop() if len(found) == 1 and not _NOT.search(plain) else None


def read_status(cell: str) -> Use | None:
    return _BOTTLE_STATES.get(cell.removesuffix(".0")) or find_use(cell)


def is_total(text: str) -> bool:
    return bool(_TOTAL.match(_plain(text)))


def is_summary(text: str) -> bool:
    """Returns whether a text is the title of a summary: “Statistics”, “By region”."""
    return bool(_SUMMARY.fullmatch(_plain(text)))


def is_statistic(text: str) -> bool:
    """Returns whether a text names a figure about the cellar: “Average price”, “Bottles left”."""
    return bool(_STATISTIC.match(_plain(text)))


def is_plain_vintage(cell: str) -> bool:
    """Returns whether a cell is like “2016” or “NV”. Below the table, that column may have any figure."""
    return bool(_PLAIN_VINTAGE.fullmatch(cell))


def dates_table(title: str) -> bool:
    return bool(_AS_OF.search(_plain(title)))


def is_yes_or_no(cell: str) -> bool:
    return fold(cell) in YES | NO


def find_how(cell: str) -> str:
    """Returns how bottles left the cellar, as one of Consumption.How."""
    return next((_HOW[word] for word in _plain(cell).split() if word in _HOW), "drunk")
