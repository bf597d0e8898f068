"""Keeps a merchant's currency and countries in step with what its shop says, without undoing an operator's changes."""

from __future__ import annotations

from urllib.parse import urlsplit

from pricing.countries import COUNTRIES
from pricing.following.shops.price_lists import NoPriceListError, ShopFacts
from pricing.models import CatalogueSettings, Merchant

# Country codes that sites anywhere use for their sound.
_VANITY_DOMAINS = frozenset("ai am cc co fm gg io la ly me nu sh so to tv vc ws".split())  # noqa: SIM905


def complete(facts: ShopFacts, before: ShopFacts, *, website: str) -> ShopFacts:
    """Leaves out invalid countries, and adds what the shop said before, or else the country of its domain."""
    facts = facts.copy()
    if facts.get("country") not in COUNTRIES:
        facts.pop("country", None)
    if "delivers_to" in facts:
        facts["delivers_to"] = sorted(COUNTRIES.keys() & facts["delivers_to"])
    ending = (urlsplit(website).hostname or "").rpartition(".")[2]
    country = "GB" if ending == "uk" else ending.upper()
    hint = ShopFacts(country=country) if country in COUNTRIES and ending not in _VANITY_DOMAINS else ShopFacts()
    return hint | before | facts


def adopt(merchant: Merchant, facts: ShopFacts, before: ShopFacts) -> None:
    """Saves what has changed since `before`. Raises NoPriceListError.

    Countries that an operator has entered stay. A new currency replaces any other, since the prices are in it.
    """
    stored = Merchant.objects.filter(pk=merchant.pk)
    if "country" in facts and facts["country"] != before.get("country"):
        stored.filter(country=before.get("country", "")).update(country=facts["country"])
    if "delivers_to" in facts and facts["delivers_to"] != before.get("delivers_to"):
        stored.filter(delivers_to=before.get("delivers_to", [])).update(delivers_to=facts["delivers_to"])
    currency = facts.get("currency")
    if not currency or currency == before.get("currency"):
        return
    if merchant.currency not in ("", currency) and (merchant.signing_secrets.exists() or merchant.feed_keys.exists()):
        raise NoPriceListError(
            f"The shop shows prices in {currency}, but {merchant} also sends us prices in {merchant.currency}. Change"
            " the merchant’s currency, or remove the shop."
        )
    merchant.currency = currency
    stored.update(currency=currency)
    CatalogueSettings.objects.filter(merchant=merchant).exclude(currency="").update(currency=currency)
