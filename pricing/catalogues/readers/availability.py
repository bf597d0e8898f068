"""Reads whether a row is available, and how many bottles there are. Pure.

Unknown words are refused, so that a sold-out wine never has a price.
"""

from __future__ import annotations

import re

from pricing.search.text import fold

# Normalized. Wines that can be ordered now count as available, even if they are delivered later.
AVAILABLE_WORDS = frozenset(
    {
        *("in stock", "instock", "available", "yes", "y", "true", "on sale", "limited availability", "low stock"),
        *("preorder", "pre order", "backorder", "back order", "available for order", "en primeur", "pre arrival"),
        *("ja", "auf lager", "lagernd", "verfugbar", "lieferbar", "sofort lieferbar", "vorbestellbar", "subskription"),
        *("oui", "en stock", "disponible", "disponibile", "si", "precommande", "sur commande"),
    }
)
UNAVAILABLE_WORDS = frozenset(
    {
        *("out of stock", "outofstock", "unavailable", "not available", "sold out", "no", "n", "false", "discontinued"),
        *("nein", "ausverkauft", "nicht verfugbar", "nicht lieferbar", "nicht auf lager", "vergriffen"),
        *("non", "epuise", "rupture", "rupture de stock", "en rupture", "en rupture de stock", "indisponible"),
        *("non disponible", "agotado", "esaurito"),
    }
)
NOT_PUBLISHED = "unavailable"  # the availability of a product that its shop does not show
HIDDEN_WORDS = UNAVAILABLE_WORDS | {"0", "-1", "draft", "archived", "unlisted"}
_STOCK = re.compile(r"[<>]?\s*(-?[0-9]{1,9})(?:[.,]0+)?\s*\+?(?:\s*(?:bottles?|btls?|flaschen?|bouteilles?|st|stk))?")


class UnclearAvailabilityError(Exception):
    """The text is neither a number nor a known word."""


def is_available(text: str) -> bool:
    """Reads a word or a number of bottles. An empty text means yes. Raises UnclearAvailabilityError."""
    words = " ".join(re.sub(r"[_\-.]+(?=\D|$)", " ", fold(text)).split())
    if not words or words in AVAILABLE_WORDS:
        return True
    if words in UNAVAILABLE_WORDS:
        return False
    if found := _STOCK.fullmatch(" ".join(text.lower().split())):
        return int(found[1]) > 0
    raise UnclearAvailabilityError(
        "The availability is unclear. Write “in stock”, “out of stock” or the number of bottles."
    )


def read_quantity(text: str) -> int | None:
    """Returns how many bottles there are at least: “12+” are 12, “<6” is one. None for a word."""
    found = _STOCK.fullmatch(" ".join(text.lower().split()))
    if found is None:
        return None
    quantity = max(int(found[1]), 0)
    return min(quantity, 1) if text.lstrip().startswith("<") else quantity


def add_quantity(availability: str, quantity: str) -> str:
    """Returns the stock count in place of a word such as “in stock”."""
    try:
        return quantity if read_quantity(quantity) and is_available(availability) else availability
    except UnclearAvailabilityError:
        return availability


def is_hidden(text: str) -> bool:
    """Returns whether a “published” or “status” cell hides the product. An empty cell does not."""
    return text.strip().lower() in HIDDEN_WORDS or fold(text).strip() in UNAVAILABLE_WORDS
