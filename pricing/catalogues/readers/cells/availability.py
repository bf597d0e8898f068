"""Reads whether a row is available, and how many bottles there are. Pure.

Unknown words are refused, so that a sold-out wine never has a price.
"""

from __future__ import annotations

import re
from functools import lru_cache

from pricing import labels
from pricing.tables.headers import BOTTLE, COUNTED_CASE, PIECE
from pricing.tables.kinds import split_names
from pricing.text import fold

# Normalized. Wines that can be ordered now count as available, even if they are delivered later.
YES = frozenset(split_names("yes, y, true, ja, j, wahr, oui, vrai, si, kylla, x, ✓, ✔"))
NO = frozenset(split_names("no, n, false, nein, falsch, non, faux, nee, nej, nei, ei"))
IN_STOCK_WORDS = frozenset(
    split_names(
        """in stock, instock, available, on sale, limited availability, limited, limited stock, low stock, low, last,
        few, preorder, pre order, backorder, back order, onbackorder, on backorder, available on backorder, available
        for order, available to order, special order, en primeur, pre arrival, auf lager, am lager, lagernd, vorratig,
        verfugbar, lieferbar, versandfertig, vorbestellbar, subskription, restbestand, wenige, en stock, disponible,
        disponibles, dispo, precommande, sur commande, stock limite, dernieres, disponibile, disponibili, in magazzino,
        ultime, ultimi, su ordinazione, hay existencias, en existencia, ultimas, bajo pedido, disponivel, op voorraad,
        voorradig, leverbaar, beschikbaar, laatste, i lager, pa lager, finns i lager, tillganglig, tilgjengelig,
        tilgaengelig, bestallningsvara, bestillingsvare, varastossa, saatavilla"""
    )
)
SOLD_OUT_WORDS = frozenset(
    split_names(
        """out of stock, outofstock, oos, no stock, not in stock, unavailable, not available, no longer available, sold
        out, soldout, sold, discontinued, delisted, coming soon, on order, on po, reserved, ausverkauft, ausgetrunken,
        vergriffen, verkauft, reserviert, nicht verfugbar, nicht lieferbar, nicht auf lager, nicht vorratig, nicht
        lagernd, epuise, epuisee, stock epuise, rupture, rupture de stock, en rupture, en rupture de stock, hors stock,
        indisponible, non disponible, vendu, agotado, agotada, sin stock, sin existencias, fuera de stock, no
        disponible, vendido, esaurito, esaurita, non disponibile, terminato, venduto, esgotado, uitverkocht, verkocht,
        niet op voorraad, niet leverbaar, niet beschikbaar, niet voorradig, slut, slut i lager, slutsald, ej i lager,
        inte i lager, utgatt, utsolgt, udsolgt, ikke pa lager, loppu, loppuunmyyty, ei varastossa, ei saatavilla"""
    )
)
AVAILABLE_WORDS, UNAVAILABLE_WORDS = YES | IN_STOCK_WORDS, NO | SOLD_OUT_WORDS
NOT_PUBLISHED = "unavailable"  # the availability of a product that its shop does not sell at this price
HIDDEN_WORDS = frozenset(
    split_names(
        """0, -1, draft, archived, unlisted, private, hidden, inactive, disabled, entwurf, inaktiv, brouillon, inactif,
        inactivo, inattivo, inactief"""
    )
)
_AUCTION = re.compile(r"a$|au[ck]tion|enchere|subasta|asta$|veiling|auksjon|huutokauppa")
# Words that change nothing: “only 3 bottles left”, “derzeit nicht mehr lieferbar”, “available in 2-3 days”.
_FILLERS = re.compile(
    rf"""\b(?:only|left|remaining|currently|temporarily|now|nur|noch|sofort|derzeit|zurzeit|momentan|aktuell|mehr
    |vorubergehend|plus\ que|actuellement|temporairement|momentanement|solo|quedan|temporalmente|momentaneamente|nog
    |slechts|tijdelijk|direct|meer|endast|kvar|tillfalligt|kun|midlertidigt?|tilapaisesti|{BOTTLE}|{PIECE})\b
    |\b(?:in|within|sous|en|binnen)\ [0-9 ]+(?:working\ |werk)?(?:days?|tagen?|jours?|dias|giorni|dagen)\b""",
    re.VERBOSE,
)
_STOCK = re.compile(
    r"(?P<sign>[<>]?)\s*(?P<number>-?[1-9][0-9]{0,2}(?:[.,'’ ][0-9]{3})+|-?[0-9]{1,9})(?:[.,]0+)?\s*\+?"
    rf"\s*(?P<case>(?:{COUNTED_CASE})\b)?\s*(?P<words>[^0-9]*)"
)
BOTTLES_IN_EACH = re.compile(r"(?<=[0-9]) ?[x×] ?(?:3|6|12|24)$", re.IGNORECASE)  # of “3 x 6” cases
# “7 to 14”, but no date such as “05-12” or “5-2030”.
_BAND = re.compile(
    r"([1-9][0-9]{0,2}) ?(?:[-–]|to|bis|à|a|tot|till?) ?([1-9][0-9]{0,2}|1000)(?![0-9./-])", re.IGNORECASE
)
_WORDS_AFTER_NUMBER = re.compile(r"[0-9]+ (.{1,40})")


class UnclearAvailabilityError(Exception):
    """The text is neither a number nor a known word."""


def is_available(text: str) -> bool:
    """Reads a word or a number of bottles. An empty text means yes. Raises UnclearAvailabilityError."""
    available, _ = _read(text)
    if available is None and (found := _WORDS_AFTER_NUMBER.fullmatch(text)):
        raise UnclearAvailabilityError(labels.UNKNOWN_STOCK_WORDS.format(words=found[1]))
    if available is None:
        raise UnclearAvailabilityError(labels.UNKNOWN_STOCK)
    return available


def is_unavailable(text: str) -> bool:
    """Returns whether a text clearly says that there are no bottles."""
    return _read(text)[0] is False


def read_quantity(text: str) -> int | None:
    """Returns how many bottles there are at least: “12+” are 12, “<6” is one. None for a word, or for cases."""
    return _read(text)[1]


@lru_cache(maxsize=5_000)
def _read(text: str) -> tuple[bool | None, int | None]:
    if not text.strip():
        return True, None
    text = reduce_band(text)
    words = _words(text)
    if words in AVAILABLE_WORDS or words in UNAVAILABLE_WORDS:
        return words in AVAILABLE_WORDS, None
    found = _STOCK.fullmatch(_words(re.sub(r"^[^0-9]+\(([^()]+)\)$", r"\1", text)) if "(" in text else words)
    if not found or found["words"] not in ("", *IN_STOCK_WORDS) or _words(text.partition("(")[0]) in SOLD_OUT_WORDS:
        return None, None
    quantity = 0 if "-" in text[:2] else int(re.sub(r"[^0-9]", "", found["number"]))
    return quantity > 0, None if found["case"] else min(quantity, 1) if found["sign"] == "<" else quantity


def reduce_band(text: str) -> str:
    """Replaces a band at the beginning of a text by its lower end: “7 to 14 cs” are at least “7 cs”."""
    band = _BAND.match(text)
    if band and int(band[1]) < int(band[2]):
        return band[1] + text[band.end() :]
    return text


def _words(text: str) -> str:
    if re.search(r"[0-9]\s*-\s*[0-9]{3}", text):  # a range or a date, whose hyphen would become a separator
        return text
    return " ".join(_FILLERS.sub(" ", re.sub(r"[_.!]+(?=\D|$)", " ", fold(text))).split())


def is_stock(cell: str) -> bool:
    return _read(cell)[0] is not None


def is_stock_word(cell: str) -> bool:
    """Returns whether a cell is about stock in any column, unlike “yes”, “low” or a number."""
    return is_sold_out(cell) or _words(cell) in IN_STOCK_WORDS - {"low", "last", "few", "limited", "en primeur"}


@lru_cache(maxsize=5_000)
def is_sold_out(cell: str) -> bool:
    return _words(cell) in SOLD_OUT_WORDS


@lru_cache(maxsize=5_000)
def add_quantity(availability: str, quantity: str) -> str:
    """Returns the stock count in place of a word such as “in stock”."""
    if not availability or is_sold_out(quantity):
        return quantity
    return quantity if read_quantity(quantity) and _read(availability)[0] else availability


def add_cases(bottles: str, cases: str) -> str:
    """Returns the stock of a row that counts loose bottles and whole cases. A case says no number of bottles."""
    cases = BOTTLES_IN_EACH.sub("", cases)
    if read_quantity(cases) and not read_quantity(bottles):
        return f"{read_quantity(cases)} cases"
    return bottles or cases


@lru_cache(maxsize=500)
def is_hidden(text: str) -> bool:
    """Returns whether a “published” or “status” cell hides the product. An empty cell does not."""
    return text.strip().lstrip("'").lower() in HIDDEN_WORDS or _words(text) in UNAVAILABLE_WORDS


def is_other_sale(*, offer_type: str = "", bundle: str = "") -> bool:
    """Returns whether the price is a bid at an auction, or that of a bundle with other goods."""
    return bool(_AUCTION.match(fold(offer_type))) or fold(bundle) in YES or bundle == "1"
