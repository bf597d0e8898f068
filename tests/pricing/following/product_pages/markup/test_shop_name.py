"""A shop's name in the markup is no part of a wine's name, on pasted pages and in followed shops."""

from contextlib import contextmanager
from unittest.mock import patch

import pytest

from alerts.models import Alert
from jobs.testing import run_job
from pricing.following.product_pages.markup import shop_name
from pricing.following.product_pages.reader import extract_product
from pricing.following.shops.sitemap import visits
from pricing.models import AnyOffer, Arrival, FollowedBottle, Listing, PastedPage, SitemapPage, Wine
from tests.helpers import cast
from tests.helpers.pasted.markup import offer, page, product, tags
from tests.helpers.pasted.sharing import MONTROSE, decide, readers
from tests.helpers.pasted.user import follow_page, next_day, signed_in
from tests.helpers.sources.following import check, follow
from tests.helpers.sources.sitemap_shops import urlset

SHOP = "Quayside Bottle Shop"
with_database = pytest.mark.django_db(transaction=True)


def titled(*offers, wine=MONTROSE, name="{wine} — {shop}", shop=SHOP):
    marked_up = product(*offers, name=name.format(wine=wine, shop=shop))
    return page(marked_up, heading=wine, head=tags(site_name=shop)).encode()


def read(body):
    return extract_product(body, "text/html; charset=utf-8", "https://shop.example/wine")


@contextmanager
def as_in_last_release():
    with patch.object(shop_name, "find_shop_ending", return_value=""):
        yield


@pytest.mark.parametrize("name", ["{wine} — {shop}", "{wine} | {shop}", "{shop} | {wine}", "{shop}: {wine}"])
def test_the_name_is_the_wines_alone(name):
    found = read(titled(name=name, shop="Magnum Wine Store"))
    assert (found.name, found.variants[0].name) == (MONTROSE, MONTROSE)


def test_variants_that_repeat_the_title_lose_the_shops_name_too():
    offers = offer("154", name=f"{MONTROSE} — {SHOP} - 75cl"), offer("320", name="Magnum")
    assert [each.name for each in read(titled(*offers)).variants] == [f"{MONTROSE} - 75cl", f"{MONTROSE} Magnum"]


def test_a_shops_own_label_keeps_its_name():
    assert read(titled(wine="Ordinaire Claret", name="{shop} {wine}")).name == f"{SHOP} Ordinaire Claret"


@with_database
@pytest.mark.expensive
def test_a_followed_shops_listing_reaches_its_wine_with_its_alerts(site, monkeypatch):
    monkeypatch.setattr(visits, "read_product", extract_product)
    cast.price("189.00")
    cast.alert("160")
    pages = site.shows("/a", titled(offer("154"))), site.shows("/b", titled(offer("20"), wine="Hollin Syrah 2020"))
    site.shows("/sitemap.xml", urlset(*pages))
    with as_in_last_release():
        source = follow(site.shows("/", page(heading="Home").encode()))
    assert readers(next_day()) == []
    before = dict(Listing.objects.values_list("source_id", "wine"))
    assert "wn_4417" not in before.values()
    SitemapPage.objects.update(etag="unchanged")

    run_job("unchanged-pages")
    assert not SitemapPage.objects.exclude(etag="").exists()
    check(source)
    assert readers(next_day()) == ["alice"]
    montrose, syrah = Listing.objects.order_by("title")
    assert ({montrose.source_id, syrah.source_id}, montrose.wine_id) == (set(before), "wn_4417")
    assert (syrah.wine_id, syrah.wine.name) == (before[syrah.source_id], "Hollin Syrah")
    assert (AnyOffer.objects.filter(withdrawn_at=None).count(), Arrival.objects.count()) == (3, 0)


@with_database
@pytest.mark.expensive
@pytest.mark.parametrize("is_trusted", [False, True])
def test_a_pasted_bottle_is_renamed_and_still_found(site, is_trusted):
    cast.price("189.00")
    with as_in_last_release():
        follow_page(signed_in(), site.shows("/a", titled(offer("154"))), target="140")
        if is_trusted:
            decide("trusted")
        next_day()
    assert Wine.objects.filter(name__contains="Quayside", retired_at=None).exists()
    assert not Alert.live.filter(wine="wn_4417").exists()
    PastedPage.objects.update(etag="unchanged")
    run_job("unchanged-pages")
    assert PastedPage.objects.get().etag == ""

    site.shows("/a", titled(offer("130")))
    assert readers(next_day()) == ["alice"]
    assert FollowedBottle.objects.get().missing_since is None
    assert not Wine.objects.filter(name__contains="Quayside", retired_at=None).exists()
    assert Alert.live.filter(wine="wn_4417").exists()
