"""A pasted page counts only for its user, until an operator trusts its host."""

import json
import re
from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts.models import Alert, PageRequest
from alerts.pasted.scheduled_jobs import stop_unwatched_pages
from pricing import labels
from pricing.corrections import services as corrections
from pricing.feeds import raw_requests
from pricing.feeds.raw_requests import FeedRequest
from pricing.following.pasted import documents, stored
from pricing.following.pasted.listed_prices import listed_price
from pricing.following.sources import services as sources
from pricing.hooks.reparsing import reparse
from pricing.listings import recording
from pricing.listings.identifying.known_wines import list_without_keys
from pricing.models import (
    AnyOffer,
    Correction,
    FollowedBottle,
    Listing,
    Merchant,
    PageHost,
    PriceHistory,
    PriceSource,
    RawBody,
    Wine,
    WineAlias,
    WineDocument,
)
from pricing.offers.services import UnknownWineError, record_observations
from pricing.price_rules import PriceObservation
from tests.helpers import cast
from tests.helpers.pages.html import Page
from tests.helpers.pasted.markup import offer, show
from tests.helpers.pasted.sharing import MONTROSE, decide, public_prices, readers
from tests.helpers.pasted.user import follow_page, next_day, paste, signed_in, text_of, work
from tests.helpers.pricing.admin import staff
from tests.helpers.sources.following import answer_and_publish, follow
from winecellar.accounts.personal_data.erasing import erase_account
from winecellar.upgrades.from_0_1.pages import adopt_old_pages

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def test_a_strangers_page_reaches_nobody_else(site):
    cast.price("189.00")
    cast.alert("160")
    cast.alert("60", owner="charlie", vintage_name="any")
    bob, alice = signed_in("bob"), signed_in()
    follow_page(bob, show(site, offer("49"), name=MONTROSE, path="/a", gtin13="4006381333931"), target="120")
    follow_page(bob, show(site, offer("49"), name="Château Montrose 2011", path="/b"), target="10")
    [link] = re.findall(r"/wines/\w+/shop\S+", mail.outbox[0].body)
    assert readers(next_day()) == ["bob"]
    assert Client().get(link)["Location"] == site.url("/a"), "the email's link works without signing in"

    assert (public_prices(), Listing.objects.count(), WineAlias.objects.count()) == ([189], 0, 0)
    assert list(WineDocument.objects.values_list("wine", flat=True)) == ["wn_4417"]
    for path in ("/", "/wines", "/wines?q=montrose", "/wines/wn_4417", "/cellar/add?wine=montrose"):
        assert not re.search(rf"\$49|2011|{site.host}", text_of(alice.get(path))), path
    private = Wine.objects.get(visibility="private", vintage=2016)
    assert "$49.00" in text_of(bob.get(f"/wines/{private.pk}"))
    for path in ("", "/prices.csv", f"/report/{Merchant.objects.get(name=site.host).pk}", f"/shop?at={site.host}"):
        assert alice.get(f"/wines/{private.pk}{path}", follow=True).status_code == 404, path
    assert alice.get(f"/cellar/add/{private.pk}").status_code == 404
    for client, name in ((alice, "wine"), (Client(), "visitor-alert")):
        assert client.post(reverse(name, args=[private.pk]), {"target": "9", "email": "a@b.example"}).status_code == 404
    with pytest.raises(UnknownWineError):
        observation = PriceObservation.of(private.pk, Decimal(1), "USD", timezone.now())
        record_observations(merchant=cast.merchant(), observations=[observation], attributes={}, now=timezone.now())
    with pytest.raises(corrections.CorrectionError):
        corrections.merge(wine_id=private.pk, into_id="wn_4417", now=timezone.now())

    cast.price("110.00", minutes=5)
    assert readers(next_day()) == ["alice", "bob"], "bob hears of other shops too"


def test_a_shop_that_lists_the_wine_later_gets_its_own_and_the_user_hears_of_it(open_shop, site):
    follow_page(signed_in(), show(site, offer("30"), name="Cuvée 1 2019", brand="Domaine Essai"), target="25")
    follow(open_shop(count=1))
    assert Listing.objects.get().wine.visibility == "public"
    [email] = next_day()
    assert "$20.00" in email


def test_trust_publishes_what_we_read_and_no_correction(site, client):
    cast.price("189.00")
    cast.alert("160", owner="charlie")
    url = show(site, offer(), name=MONTROSE)
    follow_page(signed_in(), url, target="160")
    follow_page(signed_in("bob"), url, target="5", bottles="3")
    follow_page(
        signed_in("bob"), show(site, offer("60"), name="Château Meyney 2016", path="/b"), name="Château Montrose"
    )
    assert readers(next_day()) == ["alice"]
    private = FollowedBottle.objects.get(user=cast.person()).private_wine

    staff(client, "view_pagehost")
    trust = reverse("requested-shop", args=[PageHost.objects.get().pk])
    assert site.host in client.get(reverse("requested-shops")).content.decode()
    assert client.post(trust, {"act": "trust"}).status_code == 403
    staff(client, "view_pagehost", "change_pagehost")
    assert f'action="{trust}"' in client.get(reverse("requested-shops")).content.decode()
    client.post(trust, {"act": "trust"})
    assert readers(next_day()) == ["charlie"], "alice knows this price"
    assert (public_prices(), Correction.objects.count()) == ([154, 189], 0)
    assert list(Alert.live.filter(user=cast.person()).values_list("wine", "merchant")) == [("wn_4417", None)]
    assert signed_in().get(f"/wines/{private.pk}")["Location"] == "/wines/wn_4417"
    [observed] = reparse(RawBody.objects.latest("pk").pk).observations
    assert (observed.wine_id, observed.price_usd) == ("wn_4417", 154)

    show(site, offer("140"), name="Château Montrose 2017")
    assert (next_day(), public_prices(), Wine.objects.filter(vintage=2017).count()) == ([], [189], 0)
    show(site, offer("170"), name=MONTROSE)
    next_day()
    decide("")
    show(site, offer("120"), name=MONTROSE)
    assert (readers(next_day()), public_prices()) == (["alice"], [189])


@pytest.mark.parametrize(
    ("offers", "name", "prices"),
    [
        ([offer("154")], MONTROSE, [154, 189]),
        ([offer("154")], "Giuseppe Mascarello Barolo Monprivato 2016", [154, 189]),
        ([offer("154"), offer("330")], MONTROSE, [189]),
        ([offer("1.54")], MONTROSE, [189]),
        ([offer("154")], "Riedel Burgundy Glass", [189]),
    ],
)
def test_a_trusted_host_publishes_only_what_is_clear(site, offers, name, prices):
    cast.price("189.00")
    url = show(site, *offers, name=name)
    paste(signed_in(), url)
    decide("trusted")
    follow_page(signed_in(), url, choice="$154" if len(offers) > 1 else "")
    follow_page(signed_in("bob"), url, choice="$154" if len(offers) > 1 else "")
    assert (public_prices(), Listing.objects.count()) == (prices, len(prices) - 1)


def test_an_alert_follows_its_public_listing_to_another_wine(site):
    cast.wine()
    follow_page(signed_in(), show(site, offer(), name=MONTROSE), target="100")
    decide("trusted")
    PageRequest.objects.all().delete()
    other, to = cast.alert("90", owner="bob"), cast.wine("1", name="Other").pk
    corrections.move_listings(listing_ids=[Listing.objects.get().pk], wine_id="wn_4417", to_id=to, now=timezone.now())
    next_day()
    assert (Alert.live.get(user=cast.person()).wine_id, Alert.live.get(pk=other.pk).wine_id) == (to, "wn_4417")
    assert AnyOffer.objects.get().wine_id == to


@pytest.mark.expensive
def test_an_operator_follows_a_requested_shop_and_its_list_takes_over(open_shop, client):
    shop = open_shop(count=2)
    follow_page(signed_in(), shop.page_of(shop.bottles[0]), target="15")
    staff(client, "view_pagehost")
    assert f"1 page of {shop.host}" in Page(client.get(reverse("requested-shops")).text).words
    staff(client, "change_pagehost", "add_pricesource", "change_pricesource")
    preview = client.post(reverse("requested-shop", args=[PageHost.objects.get().pk]), {"act": "follow"})["Location"]
    work()
    answer_and_publish(client.get(preview, follow=True), name="The Corner")
    work()
    next_day()
    assert (Alert.live.get().wine.visibility, FollowedBottle.objects.count()) == ("public", 0)
    assert (Merchant.objects.get().name, public_prices()) == ("The Corner", [20, 20])


@pytest.mark.cases(1)
@pytest.mark.parametrize("what", ["page", "host"])
def test_an_operators_stop_stays(site, what):
    url = show(site, offer())
    follow_page(signed_in(), url)
    decide("trusted")
    if what == "page":
        sources.stop(source=PriceSource.objects.get(), now=timezone.now())
    else:
        decide("blocked")
    next_day()
    for address in (url, f"{url}?again=1", f"{url}/"):
        assert labels.PAGE_BLOCKED in text_of(signed_in("bob").post("/alerts/add", {"url": address}))
    if what == "page":
        detour = site.shows("/detour", status=302, headers={"Location": url})
        assert labels.PAGE_BLOCKED in text_of(signed_in("bob").get(paste(signed_in("bob"), detour)))
    assert not AnyOffer.objects.filter(withdrawn_at=None).exists()
    assert FollowedBottle.objects.get().missing_reason == labels.PAGE_BLOCKED


def test_an_erased_account_leaves_no_price_behind(site):
    follow_page(signed_in(), show(site, offer(), name=MONTROSE))
    follow_page(signed_in(), show(site, offer(), path="/b"), name="Mine")
    decide("trusted")
    erase_account(user=cast.person())
    while stop_unwatched_pages(now=timezone.now()):
        pass
    assert public_prices() == []
    assert not Wine.objects.filter(visibility="private", retired_at=None).exists()
    assert not PriceSource.objects.filter(stopped_at=None).exists()


def test_a_private_wine_does_not_wait_for_keys(site):
    follow_page(signed_in(), show(site, offer(), name=MONTROSE), name="Mine")
    assert Wine.objects.filter(visibility="private").exists()
    assert list_without_keys(10) == []


def old_page(site, name, price, *, path="/old"):
    """Publishes a page as 0.1.0 did."""
    now, url = timezone.now(), show(site, offer(price), name=name, path=path)
    merchant = Merchant.objects.filter(name=site.host).first()
    merchant = merchant or sources.create_merchant(website=site.url(""), name="", currency="USD")
    source = PriceSource.objects.create(address=url, kind="page", merchant=merchant, followed_at=now)
    body = json.dumps({"id": source.pk, "url": url, "name": name, "price": price, "currency": "USD"}).encode()
    request = FeedRequest(merchant, "page", {}, body, now)
    listed = documents.read_evidence(body, currency="USD", now=now)
    recording.record_prices(merchant=merchant, prices=[listed], attributes=raw_requests.save_body(request), now=now)
    source.wine = Listing.objects.get(source_id=f"page/{source.pk}").wine
    source.save()
    return source


def adopt():
    while adopt_old_pages(now=timezone.now()):
        work()


def test_an_old_page_becomes_private_and_its_users_keep_their_alerts(site):
    cast.price("189.00")
    earlier = timezone.now() - timedelta(days=9)
    victim = cast.alert("160", created_at=earlier)
    source = old_page(site, "Château Montrose Saint-Estèphe 2016", "49")
    cast.alert("60", owner="bob", created_at=timezone.now())
    asked = cast.alert("40", owner="charlie", created_at=earlier)
    PageRequest.objects.create(user=asked.user, source=source, alert=asked, currency="USD", created_at=timezone.now())
    assert readers(next_day()) == ["alice", "bob"]
    adopt()
    assert (public_prices(), next_day(), Correction.objects.count()) == ([189], [], 0)
    assert list(PriceHistory.objects.filter(wine="wn_4417").values_list("price_usd", flat=True)) == [189]
    assert Alert.objects.get(pk=victim.pk).state == "armed"
    show(site, offer("30"), name="Château Montrose Saint-Estèphe 2016", path="/old")
    assert readers(next_day()) == ["bob", "charlie"]
    cast.price("150.00", minutes=5)
    assert readers(next_day()) == ["alice"]


def test_a_wine_that_an_old_page_has_added_leaves_the_catalogue_until_its_host_is_trusted(site):
    name = "Giuseppe Mascarello Barolo Monprivato 2016"
    source = old_page(site, name, "178")
    alert = cast.alert("150", wine=source.wine, created_at=timezone.now() + timedelta(days=1))
    work()
    adopt()
    assert (WineDocument.objects.count(), Alert.objects.get().pk) == (0, alert.pk)
    show(site, offer("140"), name=name, path="/old")
    assert readers(next_day()) == ["alice"]
    decide("trusted")
    wine = Alert.live.get().wine
    assert (next_day(), public_prices(), WineDocument.objects.get().wine) == ([], [140], wine)
    assert PriceHistory.objects.filter(wine=wine, price_usd=178).exists()


@pytest.mark.parametrize(
    "shown",
    [
        {"name": MONTROSE},
        {"name": f"{MONTROSE} Magnum", "brand": "Montrose", "category": "Red wine"},
        {"name": MONTROSE, "body": "<p>Half bottle, in bond: $154.00</p>"},
    ],
)
def test_the_evidence_of_a_public_price_is_read_as_the_same_price(site, shown):
    follow_page(signed_in(), show(site, offer(), **shown))
    decide("trusted")
    followed, evidence = FollowedBottle.objects.get(), RawBody.objects.get()
    built = listed_price(followed, stored.load_pin(followed.pin).variant, now=evidence.received_at)
    read = documents.read_evidence(bytes(evidence.body), currency="USD", now=evidence.received_at)
    assert read == built
    assert [observation.price_usd for observation in reparse(evidence.pk).observations] == [154]


def test_a_public_link_keeps_parameters_that_look_like_html_entities(site):
    url = show(site, offer(), name=MONTROSE, path="/montrose?id=7&currency=USD")
    follow_page(signed_in(), url)
    decide("trusted")
    assert Listing.objects.get().url == url
