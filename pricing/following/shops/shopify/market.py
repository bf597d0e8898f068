"""Finds the currency of a Shopify list, which the list does not name, and where the shop is and delivers to.

A shop can have several markets, each with its own prices and currency. Shopify chooses one by the folder, such as
/en-us, or by where the request comes from. /meta.json describes only the main market.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from pricing.constants import CURRENCIES
from pricing.fetching.client import DisallowedError, Download, FetchError
from pricing.following.shops.folders import market_of
from pricing.following.shops.price_lists import (
    HomePage,
    NoPriceListError,
    ShopFacts,
    download_document,
    parse_json,
    website_of,
)

_COOKIE = re.compile(r"cart_currency=([A-Z]{3})\b")
_ACTIVE = re.compile(r"""Shopify\.currency\s*=\s*\{[^}]{0,200}?["']?active["']?\s*:\s*["']([A-Z]{3})["']""")
REST_OF_THE_WORLD = "*"


def read_market(pages: Sequence[Download], home: HomePage | None) -> tuple[str, ShopFacts]:
    """Returns the shop's name, and what it says about the market of a list's pages.

    Raises NoPriceListError if it contradicts itself, and FetchError.
    """
    website, market = website_of(pages[0].url), market_of(pages[0].url)
    if any(market_of(page.url) != market for page in pages):
        raise NoPriceListError("The pages of the product list belong to different markets, so it was not imported.")
    cookies = (cookie for page in pages for cookie in page.headers.get_all("Set-Cookie", []))
    sent = {found[1] for cookie in cookies if (found := _COOKIE.match(cookie))}  # with the prices, so it is theirs
    currencies = sent or _shown_currency(website, market, home)
    about = _read_about(website, is_needed=not (currencies or market))
    if not (sent or market) and re.fullmatch("[A-Z]{3}", str(about.get("currency"))):
        currencies.add(about["currency"])
    facts = _read_countries(about)
    if len(currencies) > 1:
        raise NoPriceListError(
            f"The shop names both {' and '.join(sorted(currencies))} as its currency, so its prices were not imported."
            " If this lasts, follow one of its markets, such as /en-us, or its product feed."
        )
    if currencies:
        facts["currency"] = currencies.pop()
        if facts["currency"] not in CURRENCIES:
            raise NoPriceListError(f"We do not know the shop’s currency, {facts['currency']}.")
    return str(about.get("name") or ""), facts


def _shown_currency(website: str, market: str, home: HomePage | None) -> set[str]:
    """Returns the currency that the market's pages name, if any."""
    if home is None or market_of(home.url) != market:
        try:
            page = download_document(f"{website}{market or '/'}")
        except FetchError as error:
            if error.is_missing or isinstance(error, DisallowedError):
                return set()
            raise
        home = HomePage(page.url, (page.body or b"").decode(errors="replace"))
    is_same_market = (website_of(home.url), market_of(home.url)) == (website, market)
    return set(_ACTIVE.findall(home.text)) if is_same_market else set()


def _read_about(website: str, *, is_needed: bool) -> dict[str, Any]:
    try:
        about = parse_json(download_document(f"{website}/meta.json"))
    except NoPriceListError:
        return {}
    except FetchError as error:
        if is_needed and not (error.is_missing or isinstance(error, DisallowedError)):
            raise
        return {}
    return about if isinstance(about, dict) else {}


def _read_countries(about: dict[str, Any]) -> ShopFacts:
    facts = ShopFacts()
    if isinstance(country := about.get("country"), str):
        facts["country"] = country
    if isinstance(codes := about.get("ships_to_countries"), list):
        facts["delivers_to"] = [] if REST_OF_THE_WORLD in codes else list(map(str, codes))
    return facts
