"""Pages say whether an offer is out of stock or unconfirmed, and give its stored reason."""

from datetime import timedelta

import pytest
from django.db.models import F

from pricing.models import AnyOffer, HeldPrice, Listing, Merchant
from pricing.sale_states import EndReason, SaleState
from tests.helpers.cast import alert, merchant, person, price
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.catalogues.uploading import sign_in
from tests.helpers.pages.html import Page
from tests.helpers.pricing.admin import act, changelist
from tests.helpers.queries import count_queries

HEAD = "Wine,Stock,Price incl. VAT (USD)"
STAYING = ("Aldaro Pauillac 2016,3,80", "Calmot Chablis 2020,3,25", "Solenne Bandol 2017,3,30")
MERCHANT_PAGE = "/shops/merchants/mch_1"


def words(client, path):
    return Page(client.get(path, follow=True).text).words


def end(offers, reason):
    lapsed_at = F("seen_at") if reason.state is SaleState.UNCONFIRMED else None
    offers.update(state=reason.state, reason=reason, withdrawn_at=F("seen_at"), lapsed_at=lapsed_at)


@pytest.fixture
def shop():
    return Merchant.objects.create(pk="mch_1", name="Cave Essai", default_size_ml=750)


@pytest.fixture
def operator(client):
    return sign_in(client, "view_heldprice", "change_heldprice", "view_offer", "view_listing")


@pytest.fixture
def held(shop):
    taken(shop, csv(*STAYING, "Dorbe Cornas 2019,3,45", head=HEAD))
    taken(shop, csv(*STAYING, "Dorbe Cornas 2019,3,4500", head=HEAD), hours=24)
    return HeldPrice.objects.get()


@pytest.mark.django_db
@pytest.mark.parametrize(("reason", "term"), [(EndReason.SOLD_OUT, "Out of stock"), (EndReason.MISSING, "Unconfirmed")])
def test_the_wines_page_and_its_alert_give_the_state_and_the_reason(client, reason, term):
    price("154.00")
    end(AnyOffer.objects.all(), reason)
    client.force_login(person())
    for path, at in (("/wines/wn_4417", "At"), (f"/alerts/{alert().pk}", "at")):
        seen = words(client, path)
        assert f"{term} {at} {merchant().name} since" in seen
        assert reason.explanation in seen


@pytest.mark.django_db
def test_beside_an_offer_on_sale_an_alert_explains_only_its_unconfirmed_ones(client):
    price("170.00")
    for number, reason in (("001", EndReason.SOLD_OUT), ("002", EndReason.MISSING)):
        price("154.00", at=merchant(number, name=f"Cave {number}"))
        end(AnyOffer.objects.filter(merchant=merchant(number)), reason)
    client.force_login(person())
    seen = words(client, f"/alerts/{alert().pk}")
    assert "Unconfirmed at Cave 002" in seen
    assert "Out of stock" not in seen
    assert "Unconfirmed" not in words(client, f"/alerts/{alert(merchant=merchant()).pk}")


@pytest.mark.django_db(transaction=True)
def test_a_rejected_price_is_explained_to_the_operator(operator, held):
    assert "The wine stays without an offer from this merchant" in act(operator, HeldPrice, "reject", held)
    explanation = EndReason.PRICE_REJECTED.explanation
    assert f"Dorbe Cornas 2019 Unconfirmed. {explanation}" in words(operator, MERCHANT_PAGE)
    offer = AnyOffer.objects.get(wine=held.wine)
    listed = words(operator, changelist(AnyOffer))
    assert "Dorbe Cornas 2019 Cave Essai Unconfirmed" in listed
    assert explanation in listed
    assert explanation in words(operator, f"{changelist(AnyOffer)}{offer.pk}/change/")
    assert "On sale" in words(operator, changelist(Listing))


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_rejecting_a_late_price_does_not_claim_that_the_offer_has_ended(operator, held):
    HeldPrice.objects.update(wine=Listing.objects.get(price=80).wine, occurred_at=held.occurred_at - timedelta(days=9))
    assert "current offer stays on sale" in act(operator, HeldPrice, "reject", held)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_the_merchants_page_makes_no_query_for_each_reason(operator, shop):
    taken(shop, csv(*STAYING, head=HEAD))
    counts = []
    for offers in (AnyOffer.objects.filter(price_usd=80), AnyOffer.objects.all()):
        end(offers, EndReason.PRICE_REJECTED)
        assert len(operator.get(MERCHANT_PAGE).context["without_offer"]) == offers.count()
        counts.append(count_queries(lambda: operator.get(MERCHANT_PAGE)))
    assert counts[0] == counts[1]
