"""Looks for an alert's words among the products that got no offer. These never trigger it."""

from __future__ import annotations

from datetime import datetime

from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.wishes import Wish
from pricing.search.keywords import TermRole, read_search
from pricing.search.syntax import ParsedSearch, parse_search
from pricing.search.unread import UnreadAtShop, find_unread
from pricing.shopper import Shopper


def unread_of_search(search: SavedSearch, shopper: Shopper, *, now: datetime) -> list[UnreadAtShop]:
    """Makes 1 query at most."""
    words = _words_of_wine(search.wish) if search.wish else parse_search(search.text)
    return find_unread(words, shopper, region=search.region, vintage=search.vintage, colour=search.colour, now=now)


def unread_of_alert(alert: Alert, *, country: str, now: datetime) -> list[UnreadAtShop]:
    """Makes 1 query at most. `country` is the owner's. The alert for a pasted page watches no other product."""
    wine, shopper = alert.wine, alert.shopper(country)
    if wine is None:
        return unread_of_search(alert.saved_search, shopper, now=now)
    if wine.is_private:
        return []
    wish = Wish(wine.name, wine.producer, vintage=None if alert.any_vintage else wine.vintage)
    return find_unread(_words_of_wine(wish), shopper, now=now)


def _words_of_wine(wish: Wish) -> ParsedSearch:
    """Adds the name's places and grapes to its rare words, since the matcher cannot choose among these products."""
    origins = [term for term in read_search(wish.name) if term.role is TermRole.ORIGIN]
    return ParsedSearch.of(list(dict.fromkeys([*wish.search_terms, *origins])))
