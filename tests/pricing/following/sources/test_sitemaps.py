"""A shop that has only a sitemap and product markup, from its address to its offers."""

import gzip
from datetime import timedelta
from decimal import Decimal
from io import StringIO

import pytest
from django.core import mail
from django.core.management import call_command
from django.db import transaction
from django.db.models import F
from django.utils import timezone

from alerts.services import AlertRequest, create_alert
from jobs.testing import run_pending
from pricing.following.product_pages.reader import extract_product
from pricing.following.shops.sitemap import pacing, sitemaps, visits
from pricing.following.shops.sitemap.pages import save_pages
from pricing.following.shops.sitemap.sitemaps import SitemapEntry
from pricing.following.sources import services
from pricing.following.sources.checks import check_source
from pricing.following.sources.services import discard
from pricing.listings.identifying.wines import describe
from pricing.models import AnyOffer, Arrival, FetchHost, Listing, PriceSource, SitemapPage, Wine
from pricing.previews import drafts
from tests.helpers import cast
from tests.helpers.catalogues.importing import shelf
from tests.helpers.searches.shops import watch
from tests.helpers.sources import sitemap_shops as shops
from tests.helpers.sources.following import after_the_wait, check, follow, preview, quoted, run_schedule
from tests.helpers.sources.sitemap_shops import index, offer, page, product, urlset
from tests.helpers.sources.sitemap_visits import _without_child_processes, go_forward, pages_read, sell, stock

__all__ = ["_without_child_processes"]
pytestmark = pytest.mark.django_db(transaction=True)


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("write", "root", "part", "in_robots"),
    [
        (shops.prestashop, "/1_index_sitemap.xml", "/1_fr_0_sitemap.xml", False),
        (shops.shopware, "/sitemap.xml", "/sitemap/salesChannel-1-2/1-sitemap-shop-1.xml.gz", True),
        (shops.magento, "/pub/maps/sitemap.xml", "/pub/maps/sitemap-1-1.xml", True),
        (shops.wix, "/sitemap.xml", "/store-products-sitemap.xml", True),
        (shops.bigcommerce, "/xmlsitemap.php", "/xmlsitemap.php?type=products&page=1", False),
    ],
)
def test_each_shop_system_is_followed_by_its_home_address(site, write, root, part, in_robots):
    def show(number, price, in_stock):
        path = f"/w{number}.html"
        return site.shows(path, write(f"Domaine Essai Cuvée {number} 2019", price, in_stock, site.url(path)))

    shelf(2)
    others = [site.shows("/terms", page("Terms")), site.url("/missing"), site.url("/account/orders")]
    listed = urlset(show(1, "20.00", True), show(2, "30.00", False), *others)
    site.shows(root, index(site.shows(part, gzip.compress(listed) if part.endswith(".gz") else listed)))
    site.shows("/robots.txt", f"User-agent: *\nDisallow: /account\n{f'Sitemap: {site.url(root)}' * in_robots}".encode())
    source = follow(site.shows("/", page("Home")))
    assert (source.kind, quoted()) == ("sitemap", {"wn_1": "20.00 EUR"})
    show(1, "20.00", False), show(2, "28.50", True)
    check(source)
    assert quoted() == {"wn_2": "28.50 EUR"}
    assert (site.paths.count("/terms"), site.paths.count("/account/orders")) == (1, 0)


@pytest.mark.expensive
def test_the_preview_reads_a_sample_and_says_how_long_a_pass_takes(site, settings):
    settings.SITEMAP_SAMPLE = (2, timedelta(hours=1))
    address = stock(site, 2)
    others = urlset(*(site.url(f"/blog/{number}") for number in range(5_398)))
    products = site.shows("/products.txt", f"{site.url('/w1')}\n{site.url('/w2')}\n".encode())
    site.shows("/sitemap.xml", index(site.shows("/blog.xml", others), products, site.url("/lost.xml")))
    out = StringIO()
    call_command("follow_shop", address, "--yes", stdout=out)
    assert "We have read 2 of the 5,400 pages" in out.getvalue()
    assert "a full pass takes about 2 days. Parts of the sitemap that could not be read: 1." in out.getvalue()
    assert len(quoted()) == 2


@pytest.mark.slow
def test_a_shop_without_markup_or_with_too_many_pages_is_refused(site, settings):
    site.shows("/sitemap.xml", urlset(*(site.shows(path, page("Rioja 2019", "<p>€20.00")) for path in ("/a1", "/b1"))))
    source = preview(site.shows("/", page("Home")))
    assert "We read 2 of the 2 pages in the sitemap, and none has product markup" in source.error
    settings.SITEMAP_MAX_PAGES = 1
    assert "more than 1 pages" in check(source).error
    services.discard(source=source)
    assert not SitemapPage.objects.exists()


@pytest.mark.slow
def test_of_a_large_index_only_the_parts_for_products_are_read(site):
    address = stock(site, 1)
    posts = [site.url(f"/post-sitemap{number}.xml") for number in range(600)]
    site.shows("/sitemap.xml", index(*posts, site.shows("/product-sitemap.xml", urlset(site.url("/w1")))))
    source = follow(address)
    assert quoted() == {"wn_1": "20.00 EUR"}
    assert "not named for products: 600." in source.note
    assert not any(path.startswith("/post") for path in site.paths)


@pytest.mark.expensive
def test_a_large_index_whose_names_say_nothing_is_read_whole_up_to_a_limit(site, monkeypatch):
    address = stock(site, 1)
    parts = [site.shows(f"/part{number}.xml", urlset()) for number in range(60)]
    site.shows("/sitemap.xml", index(*parts, site.shows("/part60.xml", urlset(site.url("/w1")))))
    with monkeypatch.context() as limited:
        limited.setattr(sitemaps, "MAX_FILES", 60)
        assert "more than 60 parts" in preview(address).error
    follow(address)
    assert quoted() == {"wn_1": "20.00 EUR"}


WORDPRESS = '<link rel="https://api.w.org/" href="/wp-json/">'
STORE_API = "/wp-json/wc/store/v1/products?per_page=100&page=1&orderby=id&order=asc&catalog_visibility=catalog"
SHOPIFY, SHOPIFY_LIST = '<script src="//cdn.shopify.com/a.js"></script>', "/products.json?limit=250&page=1"


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("mark", "api", "status", "in_robots"),
    [
        (WORDPRESS, STORE_API, 401, True),
        (WORDPRESS, STORE_API, 403, False),
        (SHOPIFY, SHOPIFY_LIST, 403, True),
        ("", STORE_API, 403, False),
        ("", SHOPIFY_LIST, 401, False),
        ("", STORE_API, 500, False),
    ],
)
def test_a_shop_with_a_closed_api_is_read_by_its_sitemap(site, mark, api, status, in_robots):
    stock(site, 1)
    site.shows(api, status=status)
    if in_robots:
        site.shows("/robots.txt", f"Sitemap: {site.url('/sitemap.xml')}".encode())
    assert follow(site.shows("/", page("Home", mark))).kind == "sitemap"
    assert quoted() == {"wn_1": "20.00 EUR"}


@pytest.mark.slow
def test_no_system_is_guessed_at_if_robots_txt_names_a_sitemap(site):
    site.shows("/robots.txt", f"Sitemap: {site.url('/sitemap.xml')}".encode())
    follow(stock(site, 1))
    assert site.paths == ["/robots.txt", "/", "/sitemap.xml", "/w1"]


def test_a_closed_api_without_a_sitemap_says_what_to_enter(site):
    site.shows(STORE_API, status=401)
    error = preview(site.shows("/", page("Home", WORDPRESS))).error
    assert error.startswith("The shop’s product list is closed to us (HTTP 401), and we found no sitemap")


def test_a_closed_home_page_ends_everything(site):
    stock(site, 1)
    assert "denied us access" in preview(site.shows("/", status=403)).error
    assert site.paths == ["/robots.txt", "/"]


@pytest.mark.slow
def test_only_the_pages_of_one_market_and_site_are_read(site):
    shelf(1)
    pages = sell(site, 1, folder="/de"), sell(site, 1, "17.00", folder="/en-gb", currency="GBP")
    elsewhere = sell(site, 2, folder="/de").replace("127.0.0.1", "localhost")
    source = follow(site.shows("/all.xml", urlset(*pages, elsewhere)))
    assert (source.folder, quoted()) == ("/de", {"wn_1": "20.00 EUR"})
    site.shows("/de/w1", status=302, headers={"Location": "/en-gb/w1"})
    check(source)
    assert quoted() == {}


@pytest.mark.slow
@pytest.mark.parametrize(("folders", "price"), [(["", "/en-world"], "29.00 EUR"), ([""], "20.00 EUR")])
def test_the_entered_market_is_read_or_the_shop_has_a_note(site, folders, price):
    shelf(1)
    site.shows("/sitemap.xml", urlset(*(sell(site, 1, f"{20 + len(each)}.00", folder=each) for each in folders)))
    source = follow(site.shows("/en-world", page("Home")))
    assert quoted() == {"wn_1": price}
    assert ("not those of /en-world" in source.note) == ("/en-world" not in folders)


@pytest.mark.slow
def test_the_command_gives_the_merchant_the_currency_of_its_pages(site):
    call_command("follow_shop", stock(site, 1), "--yes", stdout=StringIO())
    assert PriceSource.objects.get().merchant.currency == "EUR"


@pytest.mark.parametrize(
    ("home", "paths", "folder"),
    [
        ("/", "/a1 /b1 /en/a1 /en/b1", ""),
        ("/", "/ /en/a1 /en/b1 /en/c1 /de/a1 /de/b1", "/de"),
        ("/en/", "/a1 /en/a1", "/en"),
        ("/en/red.html", "/en/red.html /en/a1", "/en"),
        ("/shop/", "/blog /shop/fr/a1 /shop/de/a1", "/shop/de"),
        ("/home", "/home /a1", ""),
    ],
)
def test_the_folder_is_that_of_the_home_page_in_one_language(home, paths, folder):
    assert sitemaps.choose_folder(paths.split(), home, language="de-at") == folder


@pytest.mark.expensive
def test_alerts_come_first_then_changes_then_new_pages_and_then_the_oldest(site, settings):
    source = follow(stock(site, 4))
    cast.alert(wine=Wine.objects.get(pk="wn_3"))
    go_forward(days=1)
    SitemapPage.objects.filter(url=site.url("/w4")).update(read_at=timezone.now() - timedelta(days=2))
    urls = [sell(site, number) for number in range(1, 6)]
    site.shows("/sitemap.xml", urlset(*urls, lastmod={urls[1]: "2026-02-02"}))
    settings.SITEMAP_CHECK = (2, timedelta(hours=1))
    checks = [pages_read(site, lambda: check(source)) for _ in range(3)]
    assert checks == [["/w3", "/w2"], ["/w5", "/w4"], ["/w1"]]
    assert source.due_at > timezone.now() + timedelta(hours=23)


@pytest.mark.slow
def test_checks_are_spread_so_that_the_budget_lasts_the_day(site, settings):
    settings.FETCH_DAILY_BUDGET, settings.SITEMAP_SAMPLE = 27, (2, timedelta(hours=1))  # a request an hour
    before = timezone.now()
    source = preview(stock(site, 3))
    assert before + timedelta(hours=3) <= source.due_at <= timezone.now() + timedelta(hours=3)
    assert pacing.pages_a_day(crawl_delay=3_599) == 12


@pytest.mark.expensive
def test_a_long_crawl_delay_is_kept_between_pages(site, settings):
    source = follow(stock(site, 3))
    FetchHost.objects.update(robots="User-agent: *\nCrawl-delay: 600")
    SitemapPage.objects.update(is_changed=True)
    assert len(pages_read(site, lambda: check(source))) == 1
    assert FetchHost.objects.get().free_at > source.checked_at + timedelta(minutes=5)
    for number in range(1, 4):
        site.shows(f"/w{number}", status=404)
    check(source)
    assert len(quoted()) == 2, "a page that fails does not hold up the others"


@pytest.mark.expensive
def test_only_the_pages_with_alerts_are_read_between_passes(site):
    follow(stock(site, 3))
    go_forward(hours=3)
    assert pages_read(site, run_schedule) == []
    cast.alert(wine=Wine.objects.get(pk="wn_2"))
    for price in ("18.00", "17.00"):
        sell(site, 2, price)
        assert pages_read(site, run_schedule) == ["/w2"]
        assert quoted()["wn_2"] == f"{price} EUR"
        assert pages_read(site, run_schedule) == []
        go_forward(hours=3)


@pytest.mark.expensive
def test_searches_get_the_pages_that_other_alerts_leave_and_the_narrowest_is_first(site):
    def due_with_room_for(pages):
        due = pacing.Pacing(PriceSource.objects.get(), daily=24 * pages).due_pages(timezone.now())
        return [row.url.rpartition("/")[2] for row in due]

    follow(stock(site, 4))
    for number, name in enumerate(["Barolo Brunate", "Barolo Cannubi", "Sassicaia", "Tignanello"], start=1):
        Wine.objects.filter(pk=f"wn_{number}").update(name=name)
    with transaction.atomic():
        describe(wines=Wine.objects.all(), now=timezone.now())
    cast.alert("1", wine=Wine.objects.get(pk="wn_4"))
    watch("barolo")
    watch("sassicaia")
    run_pending()
    go_forward(hours=3)
    assert due_with_room_for(1) == ["w4"]
    assert due_with_room_for(2) == ["w4", "w3"]
    assert len(due_with_room_for(3)) == 3
    assert "w3" in due_with_room_for(3)
    assert sorted(due_with_room_for(4)) == ["w1", "w2", "w3", "w4"]


@pytest.mark.slow
def test_a_restart_continues_where_it_was(site, monkeypatch):
    source = follow(stock(site, 4))
    for number in range(1, 5):
        sell(site, number, "18.00")

    def die_at_the_third(body, content_type, url):
        if sum(path.startswith("/w") for path in site.paths) == 3:
            raise KeyboardInterrupt
        return extract_product(body, content_type, url)

    site.requests.clear()
    with monkeypatch.context() as dying, pytest.raises(KeyboardInterrupt):
        dying.setattr(visits, "read_product", die_at_the_third)
        check_source(source.pk)
    done = site.paths[-3:-1]
    assert sorted(done + pages_read(site, lambda: check(source))) == ["/w1", "/w2", "/w3", "/w4"]
    assert list(quoted().values()) == ["18.00 EUR"] * 4


@pytest.mark.slow
def test_the_offer_of_a_page_that_is_gone_or_forbidden_ends_and_comes_back(site):
    source = follow(stock(site, 6))
    site.shows("/w1", status=404)
    site.shows("/w2", status=301, headers={"Location": "/w6"})
    FetchHost.objects.update(robots="User-agent: *\nDisallow: /w3")
    assert "/w3" not in pages_read(site, lambda: check(source))
    assert (source.error, set(quoted())) == ("", {"wn_4", "wn_5", "wn_6"})
    site.shows("/w4", status=403)
    site.shows("/w5", page("Sorry"))
    sell(site, 1)
    check(source)
    assert (source.error, set(quoted())) == ("", {"wn_1", "wn_6"})


@pytest.mark.slow
def test_a_page_that_left_the_sitemap_is_read_while_it_sells_and_then_forgotten(site):
    source = follow(stock(site, 2))
    site.shows("/sitemap.xml", urlset(site.url("/w1")))
    assert pages_read(site, lambda: check(source)) == ["/w2", "/w1"]
    assert len(quoted()) == 2
    site.shows("/w2", status=410)
    check(source)
    go_forward(days=8)
    check(source)
    assert (source.error, set(quoted()), SitemapPage.objects.count()) == ("", {"wn_1"}, 1)


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("answer", "requests", "reason"),
    [
        ({"status": 429}, 1, "is busy"),
        ({"status": 403}, 4, "denied us access"),
        ({"body": page("Back soon")}, 4, "no longer show their products"),
    ],
)
def test_a_shop_that_fails_as_a_whole_is_left_alone_and_keeps_its_offers(site, answer, requests, reason):
    source = follow(stock(site, 6))
    for number in range(1, 7):
        site.shows(f"/w{number}", **answer)
    assert len(pages_read(site, lambda: check(source))) == requests
    assert reason in source.error
    assert len(quoted()) == 6


@pytest.mark.slow
def test_the_offer_of_a_page_ends_after_three_server_errors(site):
    source = follow(stock(site, 2))
    site.shows("/w1", status=500)
    assert [check(source) and len(quoted()) for _ in range(3)] == [2, 2, 1]


@pytest.mark.slow
def test_a_page_counts_in_the_currency_that_it_names_now(site):
    source = follow(stock(site, 2))
    sell(site, 1, "17.00", currency="GBP"), sell(site, 2, "17.00", currency="")
    check(source)
    assert quoted() == {"wn_1": "17.00 GBP"}


@pytest.mark.slow
def test_old_prices_do_not_return_when_a_shop_is_followed_again(site, settings):
    source = follow(stock(site, 3))
    services.stop(source=source, now=timezone.now())
    check(source)
    assert quoted() == {}
    go_forward(days=5)
    settings.SITEMAP_CHECK = (1, timedelta(hours=1))
    services.follow(source=source, now=timezone.now())
    run_schedule()
    assert len(quoted()) == 1


@pytest.mark.slow
def read_one_page(site, source, settings):
    """Returns the ID of the wine on that page."""
    settings.SITEMAP_CHECK = (1, timedelta(minutes=1))
    PriceSource.objects.update(checked_at=timezone.now())
    (path,) = pages_read(site, lambda: check(source))
    return f"wn_{path.removeprefix('/w')}"


@pytest.mark.slow
@pytest.mark.parametrize("tax", ["", "included"])
def test_a_list_confirms_only_the_offers_on_the_pages_that_were_read(site, settings, tax):
    source = preview(stock(site, 3))
    drafts.answer_now(source.file, {"tax": tax})
    services.follow(source=source, now=timezone.now())
    after_the_wait(source)
    assert set(AnyOffer.objects.values_list("tax", flat=True)) == {tax}
    go_forward(days=4)
    before = dict(AnyOffer.objects.values_list("wine", "seen_at"))
    read = read_one_page(site, source, settings)
    confirmed = [offer.wine_id for offer in AnyOffer.objects.all() if offer.seen_at > before[offer.wine_id]]
    assert (confirmed, len(quoted())) == ([read], 3)


@pytest.mark.slow
def test_a_page_that_was_not_read_for_a_week_has_no_offer_until_it_is_read(site, settings):
    source = follow(stock(site, 3))
    go_forward(days=8)
    read = read_one_page(site, source, settings)
    assert quoted().keys() == {read}
    assert AnyOffer.objects.filter(withdrawn_at=F("lapsed_at")).count() == 2

    wanted = AnyOffer.objects.exclude(wine=read).order_by("wine").last().wine
    request = AlertRequest(target=Decimal(15), currency="EUR")
    create_alert(user=cast.person("bob"), wine=wanted, alert_request=request, now=timezone.now())
    sell(site, wanted.pk.removeprefix("wn_"), "14.00")
    assert read_one_page(site, source, settings) == wanted.pk
    run_pending()
    assert (quoted()[wanted.pk], len(mail.outbox)) == ("14.00 EUR", 1)


def test_the_merchant_delivers_where_the_markup_says(site):
    address = stock(site, 1)
    rates = [
        {"shippingDestination": [{"addressCountry": ["DE", "AT"]}, {"addressCountry": {"name": "LU"}}]},
        {"shippingDestination": {"addressCountry": "CH"}, "doesNotShip": True},
    ]
    sell(site, 1, shippingDetails=rates)
    assert follow(address).merchant.delivers_to == ["AT", "DE", "LU"]


@pytest.mark.slow
def test_the_terms_of_variants_reach_their_listings(site):
    address = stock(site, 1)
    variants = offer("20", name="Duty Paid"), offer("15", name="In Bond"), offer("108", name="Case of 6")
    site.shows("/w1", product("Cuvée 1 2019", *variants))
    follow(address)
    assert quoted() == {"wn_1": "20.00 EUR"}
    assert len(set(Listing.objects.filter(wine="wn_1").values_list("terms", flat=True))) == 3


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_price_that_its_page_shows_without_tax_is_listed_so(site):
    shelf(1)
    source = follow(site.shows("/all.xml", urlset(sell(site, 1))))
    site.shows("/w1", product("Cuvée 1 2019", offer("20.00"), body="<p>20,00 € HT"))
    check(source)
    assert AnyOffer.objects.get(merchant=source.merchant).tax == "excluded"
    assert "tax" not in SitemapPage.objects.get().products[0], "the stored form has it in another column"


def test_no_pages_are_saved_for_a_preview_that_was_discarded_meanwhile():
    source = PriceSource.objects.create(address="https://shop.example/", kind="sitemap")
    discard(source=PriceSource.objects.get())
    save_pages(source, [SitemapEntry("https://shop.example/a", "", True)], most_changes=1, now=timezone.now())
    assert not SitemapPage.objects.exists()


@pytest.mark.slow
def test_wines_arrive_only_after_all_pages_were_read_once(site, settings):
    settings.SITEMAP_SAMPLE = settings.SITEMAP_CHECK = (2, timedelta(hours=1))
    source = follow(stock(site, 5))
    while SitemapPage.objects.filter(read_at=None).exists():
        check(source)
    assert (AnyOffer.objects.count(), Arrival.objects.count()) == (5, 0)
    shelf(1, first=6)
    site.shows("/sitemap.xml", urlset(*(sell(site, number) for number in range(1, 7))))
    go_forward(days=2)
    check(source)
    assert [row.wine_id for row in Arrival.objects.all()] == ["wn_6"]


@pytest.mark.slow
@pytest.mark.parametrize("codes", [{}, {"sku": "m19"}])
def test_a_reworded_page_keeps_its_wine_until_it_states_another_colour(site, codes):
    def show(colour, price):
        return site.shows("/w1", product(f"Domaine Orvane Monthelie 2019 {colour}", offer(price, **codes)))

    site.shows("/sitemap.xml", urlset(show("", "60.00")))
    source = follow(site.shows("/", page("Home")))
    [first] = quoted()
    for colour, price in (("White", "55.00"), ("Blanc", "45.00"), ("Rouge", "44.00")):
        show(colour, price)
        go_forward(days=40)
        check(source)
        [(wine_id, asked)] = quoted().items()
        assert (wine_id == first, asked) == (colour != "Rouge", f"{price} EUR")
