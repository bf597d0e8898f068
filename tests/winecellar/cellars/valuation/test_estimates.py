"""The estimate that a bottle's owner can take from other vintages."""

from datetime import timedelta
from decimal import Decimal
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone

from pricing.models import AnyOffer, Merchant, Wine
from tests.helpers.cast import merchant, person, wine
from tests.helpers.cellars.cast import SLOT, bottle, cellar, offered, valuation, value
from tests.helpers.pages.html import Page
from winecellar.accounts.models import User
from winecellar.cellars.models import Bottle
from winecellar.cellars.valuation.estimates import estimate_price
from winecellar.cellars.valuation.values_now import sum_worth

FAMILY = "00000000-0000-4000-8000-000000000001"
VINTAGE = timezone.now().year - 10


@pytest.mark.parametrize(
    ("vintage", "prices", "expected"),
    [
        (2010, {2009: 100, 2011: 150}, (125, [2009, 2011])),
        (2010, {2007: 900, 2008: 100, 2011: 120, 2012: 700}, (110, [2008, 2011])),
        (2010, {2013: "19.99", 2014: 30}, (20, [2013])),
        (2010, {2009: 1234, 2011: 1300}, (1270, [2009, 2011])),
        (2010, {2009: 100, 2011: 200}, (150, [2009, 2011])),
        (2010, {2009: 100, 2011: 201}, None),
        (2010, {2006: 100, 2014: 100}, None),
        (2010, {}, None),
        (2001, {2002: 100}, (100, [2002])),
        (2000, {2001: 100}, None),
    ],
)
def test_an_estimate_needs_near_vintages_that_agree(vintage: int, prices: dict[int, Any], expected: Any) -> None:
    assert estimate_price(vintage, {year: Decimal(price) for year, price in prices.items()}, year=2026) == expected


@pytest.fixture
def alice(client: Client, db: None) -> Client:
    client.force_login(person())
    return client


def listed(years_later: int, price: str, *, size_ml: int = 750, by: Merchant | None = None) -> Wine:
    member = wine(f"{years_later + 50}{size_ml}", vintage=VINTAGE + years_later, size_ml=size_ml, family_id=FAMILY)
    offered(price, of=member, by=by)
    return member


def unlisted(**fields: Any) -> Bottle:
    return bottle(**{"name": "Montrose", "vintage": VINTAGE, "family_id": FAMILY, **fields})


def page_of(client: Client, row: Bottle) -> Page:
    page = Page(client.get(f"/cellar/wines/bottle/{row.pk}").content.decode())
    assert page.faults == []
    return page


def take_estimate(client: Client, row: Bottle) -> str:
    fields = [field for field in page_of(client, row).all("input") if field.get("name") in ("amount", "currency")]
    data = {field["name"]: field["value"] for field in fields}
    return Page(client.post(f"/cellar/bottles/{row.pk}/estimate", data, follow=True).content.decode()).words


@pytest.mark.slow
def test_an_estimate_changes_the_total_only_while_its_owner_has_chosen_it(alice: Client) -> None:
    listed(-1, "100"), listed(2, "140"), listed(8, "60")
    row = unlisted(quantity=2, paid="50")
    words = page_of(alice, row).words
    assert f"{VINTAGE + 8} $60.00 {VINTAGE + 2} $140.00 {VINTAGE} I have 2 {VINTAGE - 1} $100.00" in words
    assert f"Estimate for the {VINTAGE}: $120.00 per bottle, going by {VINTAGE - 1} and {VINTAGE + 2}." in words
    assert sum_worth(cellar(), now=SLOT).value == 100

    words = take_estimate(alice, row)
    assert "Worth $120.00 per bottle This is your own estimate." in words
    assert "Use as my estimate" not in words
    assert sum_worth(cellar(), now=SLOT).value == 240

    alice.post(f"/cellar/bottles/{row.pk}/estimate", {"currency": "USD"})
    assert sum_worth(cellar(), now=SLOT).value == 100


@pytest.mark.slow
def test_an_estimate_is_no_move_of_the_market_and_does_not_follow_it(alice: Client) -> None:
    neighbour, row = listed(1, "100"), unlisted(paid="50")
    value(SLOT)
    take_estimate(alice, row)
    for days in (1, 2):
        night = SLOT + timedelta(days=days)
        value(night)
        assert (valuation(slot=night).value, valuation(slot=night).price_change) == (100, 0)
        offered("180", of=neighbour, hours=-30)
    assert "Replace my estimate" in page_of(alice, row).words


@pytest.mark.slow
def test_an_estimate_counts_for_all_bottles_of_its_vintage_and_size(alice: Client) -> None:
    listed(1, "100")
    rows = [
        unlisted(bin="A1"),
        unlisted(bin="A2", quantity=2),
        unlisted(own_value="70"),
        unlisted(size_ml=1500),
        unlisted(vintage=VINTAGE - 1),
        unlisted(inside=cellar("bob")),
    ]
    assert "Saved the estimate for 4 bottles." in take_estimate(alice, rows[0])
    assert [row.own_value for row in Bottle.objects.order_by("pk")] == [100, 100, 100, None, None, None]


def test_only_current_offers_that_count_for_the_reader_are_used(alice: Client) -> None:
    abroad = merchant("083", "La Cave")
    Merchant.objects.filter(pk=abroad.pk).update(delivers_to=["FR"])
    User.objects.update(country="US")
    AnyOffer.objects.filter(wine=listed(-1, "10")).update(withdrawn_at=SLOT)
    listed(1, "20", by=abroad), listed(3, "100")
    words = page_of(alice, unlisted()).words
    assert f"Estimate for the {VINTAGE}: $100.00 per bottle, going by {VINTAGE + 3}." in words
    assert "Use as my estimate" in words


@pytest.mark.slow
def test_a_bottle_with_a_shop_price_or_of_another_size_gets_the_prices_but_no_estimate(alice: Client) -> None:
    listed(1, "100")
    for row in (unlisted(size_ml=1500), bottle(listed(0, "130"), own_value="90")):
        words = page_of(alice, row).words
        assert "$100.00" in words.partition("Vintages and sizes")[2]
        assert "Estimate for" not in words
    assert words.index("$130.00") < words.index("Worth $90.00 each (your estimate)") < words.index("Remove my estimate")


@pytest.mark.slow
def test_a_wrong_amount_or_another_cellars_bottle_gets_no_estimate(alice: Client) -> None:
    mine, theirs = unlisted(), unlisted(inside=cellar("bob"))
    for amount in ("0", "NaN", "1e20", "1.234"):
        response = alice.post(f"/cellar/bottles/{mine.pk}/estimate", {"amount": amount, "currency": "USD"})
        assert response.status_code == 400
    assert alice.post(f"/cellar/bottles/{theirs.pk}/estimate", {"amount": "5", "currency": "USD"}).status_code == 404
    assert not Bottle.objects.exclude(own_value=None).exists()


@pytest.mark.slow
def test_a_wines_page_begins_with_its_value_and_window_and_names_each_once(alice: Client) -> None:
    for place in ("Attic", "Hall"):
        row = bottle(own_value="70", drink_from=2000, drink_until=VINTAGE + 30, location=place)
    words = page_of(alice, row).words
    summary, _, _ = words.partition("Alert Add Drink Note")
    for fact in ("$70.00", f"Ready to drink · 2000 to {VINTAGE + 30}"):
        assert (summary.count(fact), words.count(fact)) == (1, 1)
    assert words.index("Hall") < words.index("Attic"), "the bottles that were opened come first"
