"""Corrections keep the terms of offers, and wines that are named after terms become offers of their real wine."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core.management import call_command
from django.utils import timezone

from alerts.models import Alert
from pricing.listings.recording import record_prices
from pricing.models import AnyOffer, Listing, PriceHistory, Wine
from pricing.names.listed import ListedPrice, read_listing
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.helpers import cast
from tests.helpers.corrections.shops import TITLE, A, B, assert_rebuilds_the_same, merge, move, shop, undo, work

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def sell(title, price, *, wine_id="", listing="1", days_ago=1):
    at = timezone.now() - timedelta(days=days_ago)
    listed = ListedPrice(listing, read_listing(title, wine_id=wine_id), Decimal(price), "GBP", at)
    record_prices(merchant=shop("x"), prices=[listed], attributes={}, now=timezone.now())


def offers(wine_id):
    rows = AnyOffer.objects.filter(wine=wine_id, withdrawn_at=None)
    return {row.terms: row.case_price or row.native_price for row in rows}


def history(wine_id):
    return sorted(PriceHistory.objects.filter(wine=wine_id).values_list("terms", "native_price"))


def test_a_merge_and_its_undo_keep_each_offer_on_its_terms():
    sell(f"{TITLE} In Bond", 110, wine_id=A, listing="a")
    sell(f"{TITLE} case of 6", 840, wine_id=A, listing="case")
    sell(f"{TITLE} In Bond", 120, wine_id=B, listing="b")
    sell(TITLE, 150, wine_id=B, listing="plain")
    work()
    before = offers(A), offers(B)
    correction = merge()
    work()
    assert (offers(A), offers(B)) == ({}, {"": 150, "in_bond": 110, "case_6": 840})
    assert {("case_6", 140), ("in_bond", 110), ("in_bond", 120)} <= set(history(B))
    undo(correction)
    work()
    assert (offers(A), offers(B)) == before
    assert set(history(A)) == {("case_6", 140), ("in_bond", 110)}
    assert_rebuilds_the_same()


def test_a_listing_leaves_with_the_prices_that_it_had_on_any_terms():
    sell(f"{TITLE} En Primeur", 80, wine_id=A, days_ago=3)
    sell(f"{TITLE} In Bond", 110, wine_id=A, days_ago=2)
    sell(TITLE, 150, wine_id=A, listing="stays")
    work()
    move("x", listing="1")
    work()
    assert (offers(A), history(A)) == ({"": 150}, [("", 150)])
    assert (offers(B), history(B)) == ({"in_bond": 110}, [("en_primeur", 80), ("in_bond", 110)])


# --- Wines that an older release has named after terms ----------------------------------------------------------


def old_wine(terms, *prices, name="Château Lestage"):
    """Adds a wine, listing, offer and history as an older release made them of a title with terms."""
    wine = cast.wine(terms.replace(" ", "") or "real", name=f"{name} {terms}".strip(), producer=name, region="")
    for days_ago, price in enumerate(reversed(prices), start=1):
        at = timezone.now() - timedelta(days=10 + days_ago)
        if days_ago == 1:
            last = {"price": price, "currency": "GBP", "occurred_at": at, "vintage": 2016, "matched_by": "name"}
            title = f"{name} 2016 {terms}"
            Listing.objects.create(merchant=shop("x"), source_id=terms, title=title, wine=wine, **last)
        seen = [PriceObservation.of(wine.pk, Decimal(price), "GBP", at)]
        record_observations(merchant=shop("x"), observations=seen, attributes={}, now=at)
    return wine


def upgrade():
    call_command("run_job", "match-listings", verbosity=0)
    work()


def listed():
    return list(Wine.objects.filter(retired_at=None).exclude(pk__in=[A, B]).values_list("pk", "name"))


@pytest.mark.expensive
@pytest.mark.parametrize("is_history_behind", [False, True])
def test_they_become_offers_of_the_real_wine_with_their_history_and_alerts(is_history_behind):
    wines = [old_wine("In Bond", 115, 110), old_wine("Duty Paid", 140), old_wine("En Primeur", 78), old_wine("HT", 118)]
    real = cast.wine("real", name="Ch. Lestage", producer="Château Lestage", region="")
    alerts = [cast.alert("10.00", wine=wine) for wine in wines]
    if not is_history_behind:
        work()
    upgrade()
    assert listed() == [(real.pk, "Ch. Lestage")]
    assert offers(real.pk) == {"": 140, "in_bond": 110, "en_primeur": 78, "ex_vat": 118}
    assert history(real.pk) == [("", 140), ("en_primeur", 78), ("ex_vat", 118), ("in_bond", 110), ("in_bond", 115)]
    moved = Alert.objects.filter(pk__in=[each.pk for each in alerts], wine=real).order_by("pk")
    assert [each.includes_untaxed for each in moved] == [True, False, True, True]
    assert_rebuilds_the_same()
    sell("Château Lestage 2016 In Bond", 105, listing="In Bond")
    assert offers(real.pk) == {"": 140, "in_bond": 105, "en_primeur": 78, "ex_vat": 118}


@pytest.mark.expensive
def test_without_a_real_wine_the_first_one_gets_its_name():
    first, _ = old_wine("In Bond", 110), old_wine("Duty Paid", 140)
    upgrade()
    assert listed() == [(first.pk, "Château Lestage")]
    assert offers(first.pk) == {"": 140, "in_bond": 110}


def test_an_import_before_the_job_leaves_no_price_in_bond_among_the_ordinary_ones():
    real, _ = old_wine("", 150), old_wine("In Bond", 115)
    sell("Château Lestage 2016 In Bond", 110, listing="In Bond")
    sell("Château Lestage 2016 case of 6", 840, listing="new")
    upgrade()
    assert listed() == [(real.pk, "Château Lestage")]
    assert offers(real.pk) == {"": 150, "in_bond": 110, "case_6": 840}
    assert history(real.pk) == [("", 150), ("case_6", 140), ("in_bond", 110), ("in_bond", 115)]


def test_names_that_only_look_like_terms_and_wines_that_merchants_send_by_id_stay():
    old_wine("Primeur", 9, name="Sorel Beaujolais")
    old_wine("Quella", 400, name="Bond")
    by_id = old_wine("In Bond", 110)
    seen = [PriceObservation.of(by_id.pk, Decimal(100), "GBP", timezone.now())]
    record_observations(merchant=shop("api"), observations=seen, attributes={}, now=timezone.now())
    before = listed()
    upgrade()
    assert (listed(), AnyOffer.objects.exclude(terms="").count()) == (before, 0)
