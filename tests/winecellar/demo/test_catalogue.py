"""Tests that the database and the feed accept the catalogue."""

import re
from decimal import Decimal
from types import SimpleNamespace

from pricing.models import Wine
from pricing.money.reference_rates import reference_rates
from winecellar.demo.data import catalogue
from winecellar.demo.data.catalogue import MERCHANTS, PEOPLE, usual_price, wines
from winecellar.demo.stubs.shops.demo_stock import change_prices, demo_bottles
from winecellar.demo.stubs.shops.server import LocalShop


def test_has_at_least_sixty_wines_and_five_merchants():
    assert len(wines()) >= 60
    assert len(MERCHANTS) == 5


def test_ids_names_and_emails_are_unique():
    assert len({wine.id for wine in wines()}) == len(wines())
    assert len({(wine.name, wine.vintage, wine.size_ml) for wine in wines()}) == len(wines())
    assert len({merchant.id for merchant in MERCHANTS}) == len({m.letter for m in MERCHANTS}) == 5
    assert len({person.email for person in PEOPLE}) == len(PEOPLE)


def test_every_wine_is_valid():
    for wine in wines():
        assert re.fullmatch(r"wn_[0-9]{4}", wine.id)
        assert wine.name == wine.name.strip() != "", wine
        assert wine.producer, wine
        assert wine.country, wine
        assert wine.region, wine
        assert wine.vintage is None or 1990 <= wine.vintage <= 2025, wine
        assert wine.size_ml in {375, 500, 620, 750, 1500}, wine
        assert wine.colour in Wine.Colour.values, wine
        assert wine.price_usd == wine.price_usd.quantize(Decimal("0.01")) > 20, wine
        assert len(set(wine.sold_by)) == len(wine.sold_by) >= 2, wine


def test_wines_have_many_countries_colours_and_sizes():
    assert len({wine.country for wine in wines()}) >= 15
    assert {wine.colour for wine in wines()} == set(Wine.Colour.values)
    assert {375, 1500} <= {wine.size_ml for wine in wines()}
    assert any(wine.vintage is None for wine in wines())


def test_contains_the_wine_and_the_merchant_of_the_examples():
    (montrose,) = [wine for wine in wines() if wine.id == "wn_4417"]
    assert (montrose.name, montrose.vintage, montrose.price_usd) == ("Ch. Montrose", 2016, Decimal("189.00"))
    assert "mch_082" in montrose.sold_by


def test_merchants_differ_in_wines_and_price_level():
    sold = {merchant.id: frozenset(w.id for w in wines() if merchant.id in w.sold_by) for merchant in MERCHANTS}
    assert len(set(sold.values())) == 5
    assert all(20 <= len(part) < len(wines()) for part in sold.values())
    assert len({merchant.price_level for merchant in MERCHANTS}) == 5


def test_every_alert_is_on_a_wine_that_its_merchant_sells():
    offered = {(wine.id, merchant_id) for wine in wines() for merchant_id in wine.sold_by}
    for alerts in catalogue.alerts().values():
        assert len({(alert.wine_id, alert.merchant_id) for alert in alerts}) == len(alerts)
        for alert in alerts:
            assert any(
                wine_id == alert.wine_id and alert.merchant_id in (None, merchant_id)
                for wine_id, merchant_id in offered
            )
            assert Decimal("0.9") <= alert.fraction < 1


def test_addresses_do_not_exist_on_the_internet():
    assert all(person.email.endswith(".example") for person in PEOPLE)
    assert all(merchant.website.endswith(".example") for merchant in MERCHANTS)


def test_usual_price_is_the_market_price_at_the_merchants_level_and_in_its_currency():
    (montrose,) = [wine for wine in wines() if wine.id == "wn_4417"]
    (halcott,) = [merchant for merchant in MERCHANTS if merchant.id == "mch_231"]
    assert reference_rates()["GBP"].to_usd(usual_price(montrose, halcott)) == Decimal("206.01")


def test_shops_have_three_currencies_and_sell_cases_and_in_bond():
    listings = catalogue.listings()
    assert {listing.currency for listing in listings} == {"USD", "GBP", "EUR"}
    for special in (catalogue.CASES, catalogue.IN_BOND):
        assert {each.wine_id for each in listings if each.terms == special.terms.key} == set(special.wine_ids)
    watched = {alert.wine_id for alerts in catalogue.alerts().values() for alert in alerts}
    assert not watched & set(catalogue.CASES.wine_ids), "the model of alerts leaves these out"


def test_the_followed_shops_prices_stay_near_their_first_ones_however_often_they_change():
    first = demo_bottles()
    shop = LocalShop("shopify", first)
    rounds = iter([False] * 3_000 + [True])
    change_prices(shop, 0, SimpleNamespace(wait=lambda _: next(rounds)))
    shop.server_close()
    factors = {Decimal(now.price) / Decimal(then.price) for now, then in zip(shop.bottles, first, strict=True)}
    assert 0.85 < min(factors) < max(factors) < 1.11


def test_reading_the_file_twice_gives_the_same_wines():
    first = wines()
    catalogue.wines.cache_clear()
    assert wines() == first
