"""Counts the wines that a search for a place or a grape cannot find, because their origin is unknown."""

from django.db import router

from jobs.lib.database import fetch_tuples
from pricing.models import WineDocument
from pricing.search.documents import NO_ORIGIN_TAG
from pricing.search.keywords import TermRole
from pricing.search.syntax import parse_search

COUNT_ON_SALE = "SELECT count(*) FROM pricing_winedocument WHERE words @@ quote_literal(%s)::tsquery AND offers > 0"


def count_on_sale() -> int:
    """Returns the number of wines on sale for which not even a country is stated or guessed: 1 query."""
    [(count,)] = fetch_tuples(COUNT_ON_SALE, [NO_ORIGIN_TAG], using=router.db_for_read(WineDocument))
    return int(count)


def asks_for_origin(text: str, region: str = "") -> bool:
    """Returns whether a search asks for a place or a grape, and for no particular name."""
    for terms in parse_search(text).alternatives or [[]]:
        roles = {term.role for term in terms}
        if (region or TermRole.ORIGIN in roles) and TermRole.OWN not in roles:
            return True
    return False
