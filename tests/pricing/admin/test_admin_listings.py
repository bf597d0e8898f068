"""The admin page where listings wait."""

import pytest
from django.contrib.admin.models import LogEntry
from django.urls import reverse

from pricing import labels
from pricing.listings import services
from pricing.listings.results import KeptReason
from pricing.models import AnyOffer, Listing, Wine
from pricing.price_rules import PriceVerdict
from tests.helpers import cast
from tests.helpers.pricing.admin import act, changelist, staff
from tests.helpers.pricing.listings import VAGUE, ask, index_wines, take
from tests.helpers.pricing.observed import published

pytestmark = pytest.mark.django_db(transaction=True)


def page(listing):
    return reverse("admin:pricing_listing_change", args=[listing.pk])


@pytest.fixture
def listing(merchant, wine):
    index_wines()
    take(merchant, ask(VAGUE, "180.00"))
    return Listing.objects.get()


@pytest.mark.slow
def test_unmatched_listings_can_be_filtered(client, merchant, listing):
    take(merchant, ask(id_="v2", price="170.00"))
    staff(client, "view_listing")
    counts = {
        state: client.get(changelist(Listing), {"state": state} if state else {}).context["cl"].result_count
        for state in ("", "waiting", "matched", "aside")
    }
    assert counts == {"": 2, "waiting": 1, "matched": 1, "aside": 0}


def test_the_page_shows_the_listing_and_suggests_wines(client, wine, listing):
    staff(client, "view_listing", "change_listing")
    shown = client.get(page(listing)).content.decode()
    assert VAGUE in shown
    assert "180.00" in shown
    assert f'value="{wine.pk}"' in shown
    assert "Ch. Montrose 2016, Château Montrose, 750 ml" in shown


@pytest.mark.parametrize("field", ["suggestion", "other"])
def test_a_chosen_wine_is_matched_and_its_price_recorded(client, wine, listing, field):
    staff(client, "view_listing", "change_listing")
    answer = client.post(page(listing), {field: wine.pk}, follow=True).content.decode()
    assert "is now matched to Ch. Montrose 2016. The price is now online." in answer
    assert str(AnyOffer.objects.get().price_usd) == "180.00"
    assert Listing.objects.get().matched_by == "person"
    assert published()[0]["attributes"]["matched_by"] == str(cast.person("charlie").pk)
    assert LogEntry.objects.count() == 1


@pytest.mark.slow
def test_each_result_of_a_match_is_shown_as_one_message(client, wine, listing, monkeypatch):
    """The listing can change between the check of the form and the match."""
    staff(client, "view_listing", "change_listing")
    real = services.match

    def fail(**_):
        raise services.MismatchError("The bottle sizes differ.")

    monkeypatch.setattr(services, "match", fail)
    answer = client.post(page(listing), {"other": wine.pk}, follow=True)
    assert [str(message) for message in answer.context["messages"]] == ["Not matched. The bottle sizes differ."]
    assert answer.redirect_chain[-1][0] == page(listing), "to choose another wine"
    assert not LogEntry.objects.exists()
    monkeypatch.setattr(services, "match", real)
    answer = client.post(page(listing), {"other": wine.pk}, follow=True)
    [message] = answer.context["messages"]
    assert "is now matched" in str(message)


@pytest.mark.parametrize(
    ("data", "complaint"),
    [
        ({}, "Choose one wine"),
        ({"suggestion": "wn_4417", "other": "wn_4418"}, "Choose one wine"),
        ({"other": "wn_1"}, "no listed wine with this ID"),
        ({"other": "wn_4418"}, "1500 ml"),
        ({"suggestion": "wn_4418"}, "not one of the available choices"),
    ],
)
def test_an_invalid_choice_is_explained_on_the_page(client, listing, data, complaint):
    cast.wine("4418", size_ml=1500)
    staff(client, "view_listing", "change_listing")
    assert complaint in client.post(page(listing), data).content.decode()
    assert Listing.objects.get().wine is None
    assert published() == []


@pytest.mark.slow
def test_matching_and_setting_aside_need_the_change_permission(client, wine, listing):
    staff(client, "view_listing")
    assert client.get(page(listing)).status_code == 200
    assert client.post(page(listing), {"other": wine.pk}).status_code == 403
    act(client, Listing, "set_aside", listing)
    assert Listing.objects.filter(wine__isnull=True, set_aside_at__isnull=True).exists()


@pytest.mark.slow
def test_listings_cannot_be_added_deleted_or_edited(client, wine, listing):
    staff(client, "view_listing", "add_listing", "change_listing", "delete_listing")
    assert client.get(reverse("admin:pricing_listing_add")).status_code == 403
    assert client.post(reverse("admin:pricing_listing_delete", args=[listing.pk]), {"post": "yes"}).status_code == 403
    client.post(page(listing), {"other": wine.pk, "title": "Krug", "price": "1.00"})
    assert (Listing.objects.get().title, str(Listing.objects.get().price)) == (VAGUE, "180.00")


@pytest.mark.slow
def test_a_listing_is_set_aside_and_that_is_logged(client, listing):
    staff(client, "view_listing", "change_listing")
    assert "set aside." in act(client, Listing, "set_aside", listing)
    assert Listing.objects.get().set_aside_at
    assert LogEntry.objects.get().get_change_message() == "Set aside."
    assert "is already matched or set aside" in act(client, Listing, "set_aside", listing)


@pytest.mark.slow
def test_codes_of_wines_may_be_written_with_spaces(client, wine):
    staff(client, "view_wine", "change_wine")
    address = reverse("admin:pricing_wine_change", args=[wine.pk])
    facts = {name: getattr(wine, name) for name in ("name", "producer", "vintage", "size_ml", "colour", "country")}
    assert "check digit" in client.post(address, {**facts, "gtin": "4006381333932"}).content.decode()
    assert "7, 11, 16 or 18" in client.post(address, {**facts, "lwin": "12"}).content.decode()
    client.post(address, {**facts, "gtin": "4 006381 333931", "lwin": "LWIN10123612016"})
    changed = Wine.objects.get()
    assert (changed.gtin, changed.lwin) == ("04006381333931", "1012361")


def test_every_result_of_a_price_has_a_sentence():
    assert set(labels.PRICE_VERDICTS) == set(PriceVerdict)
    assert set(labels.KEPT_REASONS) == set(KeptReason)


def test_a_matched_listing_is_moved_by_a_correction(client, merchant, wine):
    take(merchant, ask())
    other = cast.wine("4418", name="La Dame de Montrose")
    staff(client, "view_listing", "change_listing")
    listing = Listing.objects.get()
    assert "/admin/pricing/correction/move/wn_4417/?shop=mch_082" in client.get(page(listing)).content.decode()
    assert client.post(page(listing), {"other": other.pk}).status_code == 403
    assert Listing.objects.get().wine == wine
