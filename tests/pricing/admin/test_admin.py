import re
from datetime import timedelta

import pytest
from django.contrib.admin.models import LogEntry
from django.contrib.auth.models import Permission
from django.urls import reverse
from django.utils import timezone

from jobs.admin.base import change_url
from pricing.feeds import authentication, credentials
from pricing.feeds.errors import FeedError
from pricing.models import AnyOffer, FeedKey, HeldPrice, Merchant, PriceHistory, Wine
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.admin import act, changelist, staff
from tests.helpers.pricing.observed import make_offer, published
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db(transaction=True)
KEY = re.compile(r"wck_[0-9a-z]{8}_[A-Za-z0-9_-]{43}")


def add_key(client, merchant, **fields):
    data = {"merchant": merchant.id, "note": "", "expires_at_0": "", "expires_at_1": "", **fields}
    return client.post(reverse("admin:pricing_feedkey_add"), data, follow=True)


@pytest.mark.slow
def test_every_list_opens_and_searches(client, merchant, wine):
    make_offer(merchant, wine)
    credentials.create_key(merchant=merchant, note="", now=NOW)
    HeldPrice.objects.create(
        merchant=merchant, wine=wine, price_usd=1, last_price_usd=189, occurred_at=NOW, reason="far"
    )
    PriceHistory.objects.create(wine=wine, merchant_id=merchant.id, price_usd=1, observed_at=NOW, event_id="evt_1")
    staff(client, "view_merchant", "view_wine", "view_offer", "view_heldprice", "view_pricehistory", "view_feedkey")
    for model in (Merchant, Wine, AnyOffer, HeldPrice, PriceHistory, FeedKey):
        page = client.get(changelist(model), {"q": wine.id} if model in (Wine, AnyOffer, PriceHistory) else {})
        assert page.status_code == 200
        assert page.context["cl"].result_count == 1, model


@pytest.mark.parametrize("model", [AnyOffer, HeldPrice, PriceHistory])
def test_what_the_feed_writes_cannot_be_added_changed_or_deleted_by_anybody(client, merchant, wine, model):
    make_offer(merchant, wine)
    HeldPrice.objects.create(
        merchant=merchant, wine=wine, price_usd=1, last_price_usd=189, occurred_at=NOW, reason="far"
    )
    PriceHistory.objects.create(wine=wine, merchant_id=merchant.id, price_usd=1, observed_at=NOW, event_id="evt_1")
    name = model._meta.model_name
    staff(client, *Permission.objects.filter(content_type__model=name).values_list("codename", flat=True))
    row = model.objects.get()
    before = model.objects.values().get()
    assert client.get(reverse(f"admin:pricing_{name}_add")).status_code == 403
    assert client.post(reverse(f"admin:pricing_{name}_change", args=[row.pk]), {"price_usd": "2"}).status_code == 403
    assert client.post(reverse(f"admin:pricing_{name}_delete", args=[row.pk]), {"post": "yes"}).status_code == 403
    assert model.objects.values().get() == before


def test_a_key_is_shown_once_when_it_is_created(client, merchant):
    staff(client, "view_feedkey", "add_feedkey")
    page = add_key(client, merchant, note="nightly")
    text = KEY.search(page.content.decode()).group()
    assert authentication.authenticate_key(f"Bearer {text}", now=timezone.now())[0] == merchant
    key = FeedKey.objects.get()
    for address in (changelist(FeedKey), reverse("admin:pricing_feedkey_change", args=[key.pk])):
        shown = client.get(address).content.decode()
        assert key.prefix in shown
        assert text not in shown
        assert key.secret_sha256 not in shown
    assert text not in LogEntry.objects.get().get_change_message()


@pytest.mark.parametrize(
    ("name", "text", "extra"),
    [("feedkey", KEY, {}), ("signingsecret", re.compile(r"whsec_[A-Za-z0-9+/=]{40,}"), {"kind": "standard"})],
)
def test_a_new_credential_is_in_the_response_to_the_form_and_in_no_cookie_or_session(
    client, merchant, name, text, extra
):
    staff(client, f"view_{name}", f"add_{name}")
    data = {"merchant": merchant.id, "note": "", "expires_at_0": "", "expires_at_1": "", **extra}
    answer = client.post(reverse(f"admin:pricing_{name}_add"), data)
    assert answer.status_code == 200
    assert text.search(answer.content.decode())
    assert "no-store" in answer["Cache-Control"]
    assert "winecellar-messages" not in answer.cookies
    assert not text.search(str(dict(client.session)))


def test_a_third_live_key_is_a_form_error(client, merchant):
    staff(client, "view_feedkey", "add_feedkey")
    for _ in range(2):
        credentials.create_key(merchant=merchant, note="", now=timezone.now())
    page = add_key(client, merchant)
    assert page.status_code == 200
    assert "2 active keys" in page.content.decode()
    assert FeedKey.objects.count() == 2


def test_a_key_that_has_expired_already_is_a_form_error(client, merchant):
    staff(client, "view_feedkey", "add_feedkey")
    page = add_key(client, merchant, expires_at_0="2026-01-01", expires_at_1="00:00:00")
    assert "This time is in the past" in page.content.decode()
    assert not FeedKey.objects.exists()


def test_a_key_cannot_be_edited_or_deleted(client, merchant):
    key, _ = credentials.create_key(merchant=merchant, note="before", now=timezone.now())
    staff(client, "view_feedkey", "add_feedkey", "change_feedkey", "delete_feedkey")
    change = reverse("admin:pricing_feedkey_change", args=[key.pk])
    assert client.post(change, {"merchant": merchant.id, "note": "after"}).status_code == 403
    assert client.post(reverse("admin:pricing_feedkey_delete", args=[key.pk]), {"post": "yes"}).status_code == 403
    assert FeedKey.objects.get().note == "before"


def test_revoking_needs_its_permission_and_is_logged(client, merchant):
    key, text = credentials.create_key(merchant=merchant, note="", now=timezone.now())
    act(staff(client, "view_feedkey"), FeedKey, "revoke", key)
    assert authentication.authenticate_key(f"Bearer {text}", now=timezone.now())[0] == merchant
    act(staff(client, "view_feedkey", "change_feedkey"), FeedKey, "revoke", key)
    with pytest.raises(FeedError, match="invalid_credentials"):
        authentication.authenticate_key(f"Bearer {text}", now=timezone.now())
    assert LogEntry.objects.get().get_change_message() == "Revoked."
    assert "was already revoked" in act(client, FeedKey, "revoke", key)
    assert LogEntry.objects.count() == 1


@pytest.mark.parametrize(("action", "price", "events"), [("release", 9, 1), ("reject", 189, 0)])
def test_settling_a_held_price_needs_its_permission_and_is_logged(client, merchant, wine, action, price, events):
    make_offer(merchant, wine, "189.00")
    held = HeldPrice.objects.create(
        merchant=merchant,
        wine=wine,
        price_usd=9,
        last_price_usd=189,
        occurred_at=NOW + timedelta(hours=1),
        reason="far",
    )
    act(staff(client, "view_heldprice"), HeldPrice, action, held)
    assert (HeldPrice.objects.count(), AnyOffer.objects.get().price_usd) == (1, 189)
    page = act(staff(client, "view_heldprice", "change_heldprice"), HeldPrice, action, held)
    assert f"{action.capitalize()}{'d' if action == 'release' else 'ed'} {wine} at {merchant.name}: $9" in page
    assert (HeldPrice.objects.count(), AnyOffer.objects.get().price_usd, len(published())) == (0, price, events)
    assert LogEntry.objects.count() == 1
    assert "already released or rejected" in act(client, HeldPrice, action, held)


def test_a_held_price_of_a_retired_wine_is_explained(client, merchant):
    wine = cast.wine(retired_at=NOW)
    held = HeldPrice.objects.create(
        merchant=merchant, wine=wine, price_usd=9, last_price_usd=189, occurred_at=NOW, reason="far"
    )
    page = act(staff(client, "view_heldprice", "change_heldprice"), HeldPrice, "release", held)
    assert "no longer listed" in page
    assert HeldPrice.objects.exists()


def test_a_merchant_keeps_its_id(client, merchant):
    staff(client, "view_merchant", "change_merchant")
    data = {"id": "mch_other", "name": "Renamed", "website": ""}
    client.post(reverse("admin:pricing_merchant_change", args=[merchant.id]), data)
    assert list(Merchant.objects.values_list("id", "name")) == [("mch_082", "Renamed")]


def test_the_address_of_a_record_whose_id_has_an_underscore_leads_to_it(client, merchant, wine):
    staff(client, "view_merchant", "view_wine")
    for record in (merchant, wine):
        assert client.get(change_url(type(record), record.pk)).status_code == 200


def test_an_operator_enters_where_a_shop_is_and_delivers_to(client, merchant):
    staff(client, "change_merchant")
    url = reverse("admin:pricing_merchant_change", args=[merchant.pk])
    fields = {"name": merchant.name, "country": "GB"}
    assert "Not a country code: ENGLAND." in client.post(url, {**fields, "delivers_to": "England, IE"}).text
    client.post(url, {**fields, "delivers_to": "uk; EU ie"})
    merchant.refresh_from_db()
    assert (merchant.country, len(merchant.delivers_to)) == ("GB", 28)
    assert {"GB", "IE", "DE"} <= set(merchant.delivers_to)
    assert 'value="AT, BE, ' in client.get(url).text


@pytest.mark.slow
def test_a_superuser_learns_what_keeps_a_merchant_from_being_deleted(client, merchant, wine):
    client.force_login(cast.with_app(User.objects.create_superuser("root@winecellar.example")))
    address = change_url(Merchant, merchant.pk).replace("/change/", "/delete/")
    credentials.create_key(merchant=merchant, note="", now=NOW)
    page = client.post(address, {"post": "yes"}).text
    assert "<li>Feed key</li>" in page and "permission" not in page
    make_offer(merchant, wine)
    page = client.post(address, {"post": "yes"}).text
    assert f"{wine.pk} at {merchant.pk}" in page and "permission" not in page
