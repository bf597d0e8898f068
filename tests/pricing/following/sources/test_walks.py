"""A shop without a sitemap is followed through its links."""

from datetime import timedelta

import pytest

from pricing import labels
from pricing.following.product_pages.links import extract_links
from pricing.following.product_pages.reader import extract_product
from pricing.following.shops.sitemap import visits, walk
from pricing.following.shops.sitemap.link_rules import choose_links
from pricing.models import Arrival, Listing
from tests.helpers.catalogues.importing import shelf
from tests.helpers.sources.following import check, follow, found_in, preview, quoted
from tests.helpers.sources.sitemap_shops import offer, page, product
from tests.helpers.sources.sitemap_visits import go_forward, sell

SITE = "https://shop.example"
with_database = pytest.mark.django_db(transaction=True)


@pytest.fixture(autouse=True)
def _without_child_processes(monkeypatch):
    monkeypatch.setattr(visits, "read_product", extract_product)
    monkeypatch.setattr(walk, "read_links", extract_links)


def link(href, text="More", more=""):
    return f'<a href="{href}" {more}>{text}</a>'


def card(href):
    return f"<article><h2>{link(href, 'Wino')}</h2><span>89,00 zł</span></article>"


def chosen(path, body):
    links = extract_links(page("List", body), "text/html; charset=utf-8", SITE + path)
    return [each.url.removeprefix(SITE) for each in choose_links(links, SITE + path)]


@pytest.mark.parametrize(
    ("path", "body", "expected"),
    [
        ("/red", link("?page=2", "2", 'rel="nofollow"'), "/red?page=2"),
        ("/red", link("?page=2", "Weiter"), "/red?page=2"),
        ("/red", link("?strona=2", "2"), "/red?strona=2"),
        ("/red", link("?oldal=2", "»"), "/red?oldal=2"),
        ("/red?sida=2", link("/red") + link("?sida=3", "Nästa"), "/red /red?sida=3"),
        ("/red", link("?start=24", "Další", 'rel="next"'), "/red?start=24"),
        ("/red", link("?page=2&sort=name", "2"), "/red?page=2&sort=name"),
        ("/red/", link("page/2/"), "/red/page/2/"),
        ("/red", '<ul class="pagination"><input type="radio" name="p" value="2"></ul>', "/red?p=2"),
        ("/red?page=2", link("?page=1", "1"), "/red"),
        ("/red", card("/7-11-wine.html#/1-size-75_cl"), "/7-wine.html"),
        ("/red", card("/7-2019-wine.html"), "/7-2019-wine.html"),
        ("/", card("/index.php?id_product=7&id_product_attribute=11#/1-size-75_cl"), "/index.php?id_product=7"),
        ("/index.php", link("?kat=3&PHPSESSID=a1&utm_source=x"), "/index.php?kat=3"),
        ("/index.php?kat=3", card("?kat=3&vara=9"), "/index.php?kat=3&vara=9"),
        ("/shop", card("?vara=9"), "/shop?vara=9"),
        ("/shop", link("?category=red"), "/shop?category=red"),
        ("/", link("/?lang=2") + link("/a1?lang=1") + link("/b1?lang=1"), "/a1?lang=1 /b1?lang=1"),
        ("/red", link("/carta-de-vinos") + link("/chateau-la-commande"), "/carta-de-vinos /chateau-la-commande"),
        ("/a/b/", '<base href="/">' + link("rosé"), "/ros%C3%A9"),
    ],
)
def test_links_to_products_categories_and_further_pages_are_followed(path, body, expected):
    assert chosen(path, body) == expected.split()


@pytest.mark.parametrize(
    ("path", "body"),
    [
        ("/red", link("?sortuj=cena") + link("?kraj=it&rok=2019") + link("?rok=2019", "2019")),
        ("/red", link("?n=12", "12") + link("?n=24", "24")),
        ("/red", f"<li>{link('?cena=10-20', '€10 – €20')}</li>"),
        ("/red", link("?color=1", "Red") + link("?color=2", "White")),
        ("/red?page=2", link("?page=2&q=Size-Magnum")),
        ("/index.php?kat=3", '<link rel="next" href="/index.php?kat=3?page=2">'),
        ("/index.php?kat=3", link("?kat=3&farg=rod")),
        ("/red", card("?add-to-cart=5") + link("/checkout/cart/add/5") + link("/index.php?route=account/login")),
        ("/red", link("/red/italy", more='rel="nofollow"') + link("/list.PDF") + link("/?id_currency=2")),
        ("/red", link("mailto:a@b.example") + link("javascript:go()") + link("http://[") + link("#top")),
    ],
)
def test_filters_sorting_carts_and_files_are_not(path, body):
    assert chosen(path, body) == []


def lists(site, path, *targets):
    return site.shows(path, page("List", "".join(map(link, targets))))


def open_categories(site):
    shelf(4)
    lists(site, "/red", "/red/italy", "/red?sort=price", "/cart", "/en/red")
    lists(site, "/red/italy", sell(site, 1), sell(site, 2), "?page=2")
    lists(site, "/red/italy?page=2", sell(site, 3))
    site.shows("/robots.txt", b"User-agent: *\nDisallow: /*&order=\nDisallow: /private")
    return lists(site, "/", "/red", "/private", site.url("/elsewhere").replace("127.0.0.1", "localhost"))


@pytest.mark.expensive
@with_database
def test_nested_and_paged_categories_lead_to_all_wines_and_next_day_to_a_new_one(site):
    source = follow(open_categories(site))
    assert set(quoted()) == {"wn_1", "wn_2", "wn_3"}
    assert "We have read 7 of the 7 pages found so far" in source.note
    lists(site, "/red/italy?page=2", sell(site, 3, "15.00"), sell(site, 4))
    go_forward(days=1)
    site.requests.clear()
    check(source)
    assert (quoted()["wn_3"], Arrival.objects.get().wine_id, len(site.paths)) == ("15.00 EUR", "wn_4", 8)


@pytest.mark.cases(1)
@pytest.mark.slow
@with_database
@pytest.mark.parametrize("answer", [{"status": 500}, {"status": 404}, {"body": page("Back soon")}])
def test_a_list_that_fails_ends_no_offer(site, answer):
    source = follow(open_categories(site))
    site.shows("/red/italy", **answer)
    sell(site, 1, "15.00")
    go_forward(days=40)
    check(source)
    assert quoted() == {"wn_1": "15.00 EUR", "wn_2": "20.00 EUR", "wn_3": "20.00 EUR"}


@pytest.mark.expensive
@with_database
def test_a_long_list_is_read_to_its_end_but_endless_links_are_not(site):
    shelf(1)
    for number in range(2, 40):
        items = [f"/gone{number}"] if number < 12 else [sell(site, 1)]  # later pages repeat the last one
        lists(site, f"/red?page={number}", *items, f"?page={number + 1}")
        lists(site, f"/calendar/{number}", f"/calendar/{number + 1}")
    lists(site, "/red", "?page=2")
    check(follow(lists(site, "/", "/red", "/calendar/2")))
    assert set(quoted()) == {"wn_1"}
    assert not {"/red?page=14", f"/calendar/{walk.MAX_DEPTH + 2}"} & set(site.paths)


@pytest.mark.expensive
@with_database
@pytest.mark.parametrize("write", [link, card])
def test_links_that_multiply_get_a_part_of_the_budget_and_delay_no_wine(site, settings, write):
    shelf(2)
    settings.FETCH_DAILY_BUDGET = 89  # 80 pages
    for number in range(100):
        site.shows(f"/maze{number}", page("Maze", "".join(write(f"/maze{5 * number + n}") for n in range(1, 6))))
    site.shows("/red", page("Red", card(sell(site, 1))))
    source = follow(lists(site, "/", "/red", "/maze0"))
    assert sum("maze" in path for path in site.paths) <= 20
    assert source.due_at > source.checked_at + timedelta(hours=23)
    assert "too many links led to no product" in source.note
    site.shows("/red", page("Red", card(sell(site, 1, "15.00")) + write(sell(site, 2))))
    go_forward(days=1)
    check(source)
    assert (quoted()["wn_1"], Arrival.objects.get().wine_id) == ("15.00 EUR", "wn_2")


@pytest.mark.expensive
@with_database
@pytest.mark.parametrize(("canonical", "listings"), [("/wine", 1), ("/", 2)])
def test_a_product_in_several_categories_is_read_at_its_canonical_address(site, canonical, listings):
    for path in ("/wine", "/red/wine", "/sale/wine"):
        site.shows(path, product("Cuvée 1 2019", offer("20"), body=f'<link rel="canonical" href="{canonical}">'))
    follow(lists(site, "/", "/red/wine", "/sale/wine"))
    assert Listing.objects.count() == listings


@pytest.mark.slow
@with_database
def test_a_home_page_that_offers_languages_leads_into_its_own(site):
    shelf(1)
    lists(site, "/de/", sell(site, 1, folder="/de"))
    lists(site, "/en/", sell(site, 1, "17.00", folder="/en", currency="GBP"))
    assert (follow(lists(site, "/", "/en/", "/de/")).folder, quoted()) == ("/de", {"wn_1": "20.00 EUR"})


@pytest.mark.expensive
@with_database
@pytest.mark.parametrize(
    ("targets", "reason"),
    [
        ([], labels.NO_PRICE_LIST),
        (["/private"], labels.LINKS_FORBIDDEN),
        (["/red", "/terms"], labels.LINKS_FORBIDDEN),
        (["/terms"], labels.WALK_WITHOUT_PRODUCTS.format(read=2, pages=2)),
        (["/closed"], "The site denied us access"),
    ],
)
def test_the_reason_is_never_that_of_a_wrong_guess(site, targets, reason):
    site.shows("/robots.txt", b"User-agent: *\nDisallow: /*&order=\nDisallow: /private")
    site.shows("/products.json?limit=250&page=1", status=500)
    site.shows("/xmlsitemap.php", status=500)
    site.shows("/red", page("Red", card("/private/wine")))
    site.shows("/closed", status=403)
    lists(site, "/terms")
    assert reason in preview(lists(site, "/", *targets)).error


@pytest.mark.slow
@with_database
def test_the_preview_goes_on_until_it_has_a_product(site, settings):
    settings.SITEMAP_SAMPLE = (2, timedelta(hours=1))
    source = preview(open_categories(site))
    assert (source.error, found_in(source).counts.currency) == ("", "EUR")
