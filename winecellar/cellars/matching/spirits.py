"""Recognises the spirits in a cellar, which would otherwise pass for a wine of their grape or region. Pure."""

from __future__ import annotations

import re

from pricing.names.listed import read_listing
from pricing.names.products import is_wine
from pricing.names.vocabulary import Term, WordKind, list_terms
from pricing.text import fold

# Of the other drinks in pricing/names/data/words.txt. Each stands for its synonyms: “cognac” also for grappa and marc.
SPIRITS = frozenset({"spirit", "whisky", "gin", "vodka", "rum", "tequila", "cognac", "liqueur", "sherry cask"})
_FINE = re.compile(r"\bfine (?:de )?(?:bourgogne|bordeaux|la marne)\b")  # brandy that is named like a wine


def is_kind_of_spirit(kind: str) -> bool:
    """Returns True for a file's “Spirits” or “Whisky”, but not for “Beer” or “Wine & Spirits”."""
    terms = list_terms(kind)
    return bool(terms) and all(map(_names_spirit, terms))


def is_spirit(name: str, *, region: str, vintage: int | None, size_ml: int) -> bool:
    """Returns True for “Marc de Bourgogne 1990”, but not for “Bourbon Barrel Cabernet 2019”."""
    if _FINE.search(fold(name)):
        return True
    title = f"{name}, {region}"
    if not any(map(_names_spirit, list_terms(title))):
        return False
    return not is_wine(read_listing(title, size=f"{size_ml} ml", vintage=str(vintage or "")))


def _names_spirit(term: Term) -> bool:
    return term.kind is WordKind.OTHER_DRINK and term.value in SPIRITS
