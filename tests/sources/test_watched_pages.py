"""A person pastes the address of a bottle's page, and gets an alert, a question or a reason."""

from datetime import timedelta
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone

from alerts import page_requests
from alerts.models import Alert, PageRequest
from jobs.worker.worker import drain
from pricing.feeds.credentials import create_key
from pricing.feeds.shops.product_page import source_id
from pricing.hooks.reparsing import reparse
from pricing.models import FetchHost, LikelyDuplicate, Listing, Merchant, Offer, PriceSource, RawBody, Wine
from pricing.offers.services import record_observations
from pricing.sources import page_checks
from pricing.sources import services as sources
from tests import cast
from tests.catalogues.importing import prices
from tests.pictures.shop import open_shop as pictures_shop
from tests.pricing.observed import seen
from tests.sources.conftest import OpenShop
from tests.sources.following import follow
from winecellar.demo.stubs.shops import LocalShop, ShopBottle

pytestmark = pytest.mark.django_db(transaction=True)

MONTROSE = ShopBottle("Château Montrose Saint-Estèphe 2016", "154.00", "Château Montrose")
BAROLO = ShopBottle("Barolo Monprivato 2016", "178.00", "Giuseppe Mascarello")


@pytest.fixture
def client() -> Client:
    signed_in = Client()
    signed_in.force_login(cast.person())
    return signed_in


def open_with(open_shop: OpenShop, *bottles: ShopBottle, system: str = "pages") -> LocalShop:
    shop = open_shop(system, count=0)
    shop.bottles = list(bottles)
    return shop


def submit_page(client: Client, url: str, **data: str) -> str:
    """Sends the form, has the page read, and returns what the person sees then."""
    asked = client.post("/alerts/add", {"url": url, **data})
    if asked.status_code != 302:
        return asked.content.decode()
    waiting = client.get(asked["Location"])
    assert waiting.status_code == 302 or waiting["Refresh"] == "2"
    read_pages()
    return client.get(asked["Location"], follow=True).content.decode()


def read_pages() -> None:
    FetchHost.objects.update(free_at=timezone.now() - timedelta(days=1), next_start_at=timezone.now())
    drain(["page-reading"])


def read_again() -> None:
    """Reads all pages, as a day later."""
    for source in PriceSource.objects.all():
        sources.check_now(source=source)
    read_pages()


@pytest.mark.parametrize("system", ["pages", "woocommerce"])
def test_a_bottles_page_becomes_an_alert(client: Client, open_shop: OpenShop, system: str) -> None:
    cast.wine()
    shop = open_with(open_shop, MONTROSE, system=system)
    assert "Ch. Montrose" in submit_page(client, shop.page_of(MONTROSE), target="120")
    alert = Alert.objects.get()
    assert (alert.wine_id, alert.kind, str(alert.target)) == ("wn_4417", "threshold", "120.00")
    assert prices() == {"wn_4417": "154.00"}
    offer = Offer.objects.get()
    assert (offer.url, offer.image_url.startswith(shop.address)) == (shop.page_of(MONTROSE), True)


def test_an_unchanged_page_is_not_sent_again_and_confirms_its_price(client: Client, open_shop: OpenShop) -> None:
    shop = open_with(open_shop, MONTROSE)
    submit_page(client, shop.page_of(MONTROSE))
    seen_at = Offer.objects.get().seen_at
    read_again()
    read_again()
    assert len(shop.unchanged) == 2
    assert Offer.objects.get().seen_at > seen_at
    shop.change(MONTROSE.title, price="149.00")
    read_again()
    assert list(prices().values()) == ["149.00"]


def test_a_wine_that_we_lack_is_added(client: Client, open_shop: OpenShop) -> None:
    assert "Leave this empty to get an email when it reaches a new low." in client.get("/alerts/add").content.decode()
    shop = open_with(open_shop, BAROLO)
    assert "Barolo Monprivato" in submit_page(client, shop.page_of(BAROLO))
    assert Alert.objects.get().kind == "low"
    assert Wine.objects.get().producer == "Giuseppe Mascarello"


def test_a_sold_out_bottle_is_watched_until_it_is_back(client: Client, open_shop: OpenShop) -> None:
    shop = open_with(open_shop, MONTROSE)
    cast.wine()
    shop.change(MONTROSE.title, in_stock=False)
    submit_page(client, shop.page_of(MONTROSE))
    alert = Alert.objects.get()
    assert (alert.kind, alert.merchant) == ("back", Merchant.objects.get())
    shop.change(MONTROSE.title, in_stock=True)
    read_again()
    assert prices() == {"wn_4417": "154.00"}


def test_a_doubtful_page_gets_a_wine_of_its_own_and_changes_no_other(client: Client, open_shop: OpenShop) -> None:
    cast.wine()
    misspelt = ShopBottle("Château Montroze 2016 Saint-Estèphe", "154.00")
    assert "Montroze" in submit_page(client, open_with(open_shop, misspelt).page_of(misspelt))
    wine = Alert.objects.get().wine
    assert (wine.name, prices()) == ("Château Montroze Saint-Estèphe", {wine.pk: "154.00"})
    assert LikelyDuplicate.objects.filter(wine=wine, other="wn_4417").exists()


def test_a_page_needs_neither_a_colour_nor_a_vintage(client: Client, open_shop: OpenShop) -> None:
    untold = ShopBottle("Langhe Solenne", "178.00", "Rivetto", category="")
    submit_page(client, open_with(open_shop, untold).page_of(untold))
    wine = Alert.objects.get().wine
    assert (wine.name, wine.producer, wine.colour, wine.vintage_unknown) == ("Langhe Solenne", "Rivetto", "", True)


@pytest.mark.parametrize(
    ("path", "reason"),
    [
        ("/", "find a product on this page"),
        ("/none", "The page was not found (HTTP 404)."),
        ("/product/riedel-burgundy-glass", "This is not a wine"),
        ("/product/surprise", "does not look like a wine"),
    ],
)
def test_a_page_that_cannot_be_watched_says_why(
    client: Client,
    open_shop: OpenShop,
    path: str,
    reason: str,
) -> None:
    shop = open_with(
        open_shop, ShopBottle("Riedel Burgundy Glass", "25.00"), ShopBottle("Surprise", "5.00", category="")
    )
    assert reason in submit_page(client, shop.address + path)
    assert not Alert.objects.exists()
    assert not Merchant.objects.exists()


def test_a_shop_can_be_followed_after_a_user_pasted_its_address(client: Client, open_shop: OpenShop) -> None:
    shop = open_with(open_shop, MONTROSE, system="shopify")
    assert "find a product on this page" in submit_page(client, shop.address)
    assert follow(shop).kind == "shopify"


def test_an_odd_price_is_not_published_for_everybody(client: Client, open_shop: OpenShop) -> None:
    cast.price("189.00")
    shop = open_with(open_shop, MONTROSE)
    shop.change(MONTROSE.title, price="1.00")
    assert "very different from other shops’" in submit_page(client, shop.page_of(MONTROSE))
    assert prices() == {"wn_4417": "189.00"}


def test_a_page_sets_prices_only_for_its_own_host(client: Client, open_shop: OpenShop, settings: Any) -> None:
    cast.wine()
    shop = open_with(open_shop, MONTROSE)
    with pictures_shop() as other:
        settings.ALLOWED_PRIVATE_SERVERS = [*settings.ALLOWED_PRIVATE_SERVERS, other.host]
        url = other.shows("/bottle", status=302, headers={"Location": shop.page_of(MONTROSE)})
        assert f"leads to {shop.host}" in submit_page(client, url)
    assert not Offer.objects.exists()


def test_a_page_changes_no_price_of_a_merchant_that_sends_prices(client: Client, open_shop: OpenShop) -> None:
    cast.price("189.00")
    shop = open_with(open_shop, MONTROSE)
    Merchant.objects.update(website=shop.address)
    assert "We already get prices from Merchant X" in submit_page(client, shop.page_of(MONTROSE))
    assert prices() == {"wn_4417": "189.00"}
    assert Merchant.objects.count() == 1


@pytest.mark.parametrize("has_sent", [True, False])
def test_the_pages_of_a_merchant_with_a_key_are_no_longer_read(
    client: Client, open_shop: OpenShop, has_sent: bool
) -> None:
    cast.wine()
    shop = open_with(open_shop, MONTROSE)
    submit_page(client, shop.page_of(MONTROSE))
    merchant, now = Merchant.objects.get(), timezone.now()
    create_key(merchant=merchant, note="", now=now)
    if has_sent:
        record_observations(merchant=merchant, observations=[seen("150.00", now)], attributes={}, now=now)
    shop.change(MONTROSE.title, price="140.00")
    requests = len(shop.requests)
    read_again()
    assert len(shop.requests) == requests
    assert prices() == ({"wn_4417": "150.00"} if has_sent else {})
    assert "Ch. Montrose" in submit_page(client, shop.page_of(MONTROSE)), "we know the wine"
    assert len(shop.requests) == requests


def test_an_address_that_is_none_is_refused_at_once(client: Client, db: None) -> None:
    assert "must start with https" in submit_page(client, "ftp://shop.example/7")
    assert "This is not a web address." in submit_page(client, "montrose")
    assert "Paste the address" in submit_page(client, "")
    assert not PriceSource.objects.exists()


def test_a_page_is_read_every_day_and_its_offer_ends_with_it(client: Client, open_shop: OpenShop) -> None:
    cast.wine()
    shop = open_with(open_shop, MONTROSE)
    submit_page(client, shop.page_of(MONTROSE))
    shop.change(MONTROSE.title, price="140.00")
    read_again()
    assert prices() == {"wn_4417": "140.00"}
    shop.bottles = []
    read_again()
    assert prices() == {"wn_4417": "140.00"}, "one missing page may be a mistake"
    read_again()
    assert prices() == {}


def test_a_page_that_robots_txt_forbids_for_days_is_no_longer_read(client: Client, open_shop: OpenShop) -> None:
    cast.wine()
    shop = open_with(open_shop, MONTROSE)
    submit_page(client, shop.page_of(MONTROSE))
    shop.robots = "User-agent: *\nDisallow: /\n"
    for days, expected in ((0, {"wn_4417": "154.00"}), (1, {"wn_4417": "154.00"}), (4, {})):
        FetchHost.objects.update(robots_at=None)
        PriceSource.objects.update(forbidden_since=timezone.now() - timedelta(days=days) if days else None)
        read_again()
        assert prices() == expected


def test_an_error_of_ours_ends_no_offer(
    client: Client, open_shop: OpenShop, monkeypatch: pytest.MonkeyPatch, settings: Any
) -> None:
    cast.wine()
    submit_page(client, open_with(open_shop, MONTROSE).page_of(MONTROSE))
    PriceSource.objects.update(succeeded_at=timezone.now() - 2 * settings.PAGE_GRACE_PERIOD)
    settings.MAX_RECEIVES = 1
    monkeypatch.setattr(page_checks, "read_product", lambda *_, **__: 1 / 0)
    read_again()
    read_pages()
    assert "our side" in PriceSource.objects.get().error
    assert prices() == {"wn_4417": "154.00"}


def test_a_page_that_nobody_watches_is_left_alone(client: Client, open_shop: OpenShop, settings: Any) -> None:
    cast.wine()
    submit_page(client, open_with(open_shop, MONTROSE).page_of(MONTROSE))
    settings.ALERT_UNDO = timedelta(0)
    assert page_requests.stop_unwatched_pages(now=timezone.now()) == 0
    Alert.objects.update(deleted_at=timezone.now())
    assert page_requests.stop_unwatched_pages(now=timezone.now()) == 1
    read_pages()
    assert prices() == {}


def test_two_people_share_a_page(client: Client, open_shop: OpenShop) -> None:
    cast.wine()
    shop = open_with(open_shop, MONTROSE)
    submit_page(client, shop.page_of(MONTROSE))
    other = Client()
    other.force_login(cast.person("bob"))
    assert "Ch. Montrose" in other.post("/alerts/add", {"url": shop.page_of(MONTROSE)}, follow=True).content.decode()
    assert Alert.objects.count() == 2
    assert shop.paths.count("/product/" + MONTROSE.handle) == 1
    assert client.get(f"/alerts/add/{PageRequest.objects.latest('pk').pk}").status_code == 404


def test_an_address_with_tracking_parameters_is_the_same_page(client: Client, open_shop: OpenShop) -> None:
    cast.wine()
    shop = open_with(open_shop, MONTROSE)
    submit_page(client, f"{shop.page_of(MONTROSE)}?utm_source=newsletter&fbclid=IwAR0")
    submit_page(client, f"{shop.page_of(MONTROSE)}?gclid=Cj0K#reviews")
    assert PriceSource.objects.get().address == shop.page_of(MONTROSE)
    assert sources.read_address(f"{shop.address}/p?id=7&utm_medium=email&size=75") == f"{shop.address}/p?id=7&size=75"


def test_a_stored_page_can_be_read_again(client: Client, open_shop: OpenShop) -> None:
    cast.wine()
    submit_page(client, open_with(open_shop, MONTROSE).page_of(MONTROSE))
    [seen] = reparse(RawBody.objects.get().pk).observations
    assert (seen.wine_id, str(seen.price_usd)) == ("wn_4417", "154.00")


# --- The search box -------------------------------------------------------------------------------------------------


def test_an_address_in_the_search_box_leads_to_the_form(db: None) -> None:
    answer = Client().get("/wines", {"q": "https://shop.example/bottle?a=1"})
    assert answer["Location"] == "/alerts/add?url=https%3A%2F%2Fshop.example%2Fbottle%3Fa%3D1"
    assert "/sign-in?next=" in Client().get(answer["Location"])["Location"]


def test_the_page_of_a_shop_that_we_follow_is_known(client: Client, open_shop: OpenShop) -> None:
    cast.wine()
    shop = open_with(open_shop, MONTROSE, BAROLO, system="shopify")
    follow(shop)
    page = shop.page_of(MONTROSE)
    for address in (
        f"{page}?variant=7",
        page.replace("/products", "/collections/red/products"),
        page.replace("http:", "https:"),
    ):
        assert client.get("/wines", {"q": address})["Location"] == "/wines/wn_4417"
    # Feeds for advertisements have such links.
    Listing.objects.filter(wine="wn_4417").update(url=f"{page}?variant=7&utm_source=google")
    for address in (page, f"{page}?utm_source=newsletter", f"{page}?variant=7"):
        assert client.get("/wines", {"q": address})["Location"] == "/wines/wn_4417"
    requests = len(shop.requests)
    added = client.post("/alerts/add", {"url": page, "target": "120"}, follow=True).content.decode()
    assert "Ch. Montrose" in added
    assert Alert.objects.get().wine_id == "wn_4417"
    assert len(shop.requests) == requests
    shop.bottles.append(ShopBottle("Krug Grande Cuvée NV", "189.00", "Krug", category="Champagne"))
    assert "not among them" in submit_page(client, shop.page_of(shop.bottles[-1]))
    assert not Listing.objects.filter(source_id=source_id(PriceSource.objects.latest("pk").pk)).exists()
