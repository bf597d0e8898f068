"""Says how we have understood a search that is more than its words. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby

from pricing import labels
from pricing.search.adjectives import PLACE_ADJECTIVES
from pricing.search.keywords import SearchTerm, TermRole
from pricing.search.syntax import ParsedSearch


def explain(search: ParsedSearch) -> str:
    """Returns a sentence such as “Searching for Champagne, without rosé.”, or "" for plain words."""
    if not search.has_operators and not any(term.typed in PLACE_ADJECTIVES for term in search.terms):
        return ""
    wanted = ", or for ".join(map(_describe_all, search.alternatives)) or "all wines"
    if not search.excluded:
        return labels.SEARCHED_FOR.format(wanted=wanted)
    excluded = " or ".join(map(_describe_all, search.excluded))
    return labels.SEARCHED_WITHOUT.format(wanted=wanted, excluded=excluded)


def _describe_all(terms: Sequence[SearchTerm]) -> str:
    """Quotes the words that have no meaning for us."""
    parts: list[str] = []
    for is_known, run in groupby(terms, key=lambda term: bool(_name_meaning(term))):
        if is_known:
            parts += map(_name_meaning, run)
        else:
            words = " ".join(term.typed for term in run)
            parts.append(f"“{words}”")
    return " + ".join(parts)


def _name_meaning(term: SearchTerm) -> str:
    if term.role is TermRole.VINTAGE:
        years = term.typed.replace("nv", "NV")
        return f"vintages {years}" if term.choices else years
    if term.choices:
        return " or ".join(_describe_all([choice]) for choice in term.choices)
    if term.role is TermRole.ORIGIN:
        return term.meaning.value if term.meaning else PLACE_ADJECTIVES[term.typed]
    if term.role in {TermRole.TYPE, TermRole.SIZE}:
        return "rosé" if term.typed == "rose" else term.typed
    return ""
