"""Every combination of a PrestaShop product is an offer, with its own price."""

from dataclasses import astuple, replace
from datetime import timedelta
from decimal import Decimal

import pytest
from django.utils import timezone

from pricing.following.pasted import checks, shop_lists
from pricing.following.pasted.pins import MissingError, Pin, Reading, find_variant, narrow, renew
from pricing.following.product_pages.reader import extract_product
from pricing.following.product_pages.variants.listing_details import is_price_clear, read_details
from pricing.following.product_pages.variants.prestashop_combinations import MAX_MISSES, join_combinations
from pricing.following.shops.sitemap import visits
from pricing.following.shops.sitemap.pacing import Pacing
from pricing.following.shops.sitemap.products import read_listings
from pricing.models import AnyOffer, FetchHost, SavedDownload, SitemapPage, Wine
from pricing.names.bottle_sizes import Packing
from tests.helpers import cast
from tests.helpers.pasted import user
from tests.helpers.sources.following import after_the_wait, check, follow
from tests.helpers.sources.prestashop import BOTTLE, HALF, MAGNUM, PATH, CombinedWine, query_for
from tests.helpers.sources.sitemap_shops import offer, product, urlset

URL = f"https://shop.example{PATH}"
SIZES = {BOTTLE: "48", MAGNUM: "102", HALF: "27"}
GRID = {f"{BOTTLE}|2020": "66", f"{BOTTLE}|2016": "90", f"{MAGNUM}|2016": "192", f"{MAGNUM}|2018": "168"}
MAGNUM_PATH = f"{PATH}?{query_for(MAGNUM)}"
with_database = pytest.mark.django_db(transaction=True)


@pytest.fixture(autouse=True)
def _without_child_processes(monkeypatch):
    monkeypatch.setattr(visits, "read_product", extract_product)
    monkeypatch.setattr(checks, "read_product", extract_product)


def parse(body, url=URL):
    return extract_product(body, "text/html; charset=utf-8", url)


def read(wine, url=URL, *, other=None):
    return join_combinations(parse(wine.answer(url), url), url, other or (lambda link: parse(wine.answer(link), link)))


def offers_of(found):
    described = set()
    for variant in found.variants:
        if variant.price and variant.in_stock and is_price_clear(variant):
            details = read_details(found, variant)
            count, size = astuple(details.packing or Packing(1, 750))
            described.add(f"{details.vintage.year} {count}x{size} {variant.price.normalize():f}")
    return described


@pytest.mark.parametrize(
    ("wine", "expected"),
    [
        (CombinedWine(SIZES), {"2019 1x750 48", "2019 1x1500 102", "2019 1x375 27"}),
        (CombinedWine(SIZES, sold_out=[BOTTLE, HALF]), {"2019 1x1500 102"}),
        (CombinedWine({"2020": "39", "2016": "60"}), {"2020 1x750 39", "2016 1x750 60"}),
        (CombinedWine({"2020": "39", "2016": "60"}, note="<p>150 cl</p>"), {"2020 1x1500 39", "2016 1x1500 60"}),
        (CombinedWine({"Caisse de 6": "216", "Bouteille": "39"}), {"2019 6x750 216", "2019 1x750 39"}),
        (CombinedWine({BOTTLE: "9.60", MAGNUM: "21"}, minimum=6), {"2019 6x750 57.6", "2019 6x1500 126"}),
        (CombinedWine({"Caisse de 6": "36"}, minimum=6), set()),
        (CombinedWine({"Étiquette abîmée": "20", "Rouge": "30"}), {"2019 1x750 30"}),
        (CombinedWine(GRID), {"2020 1x750 66", "2016 1x750 90", "2016 1x1500 192", "2018 1x1500 168"}),
    ],
)
def test_each_combination_that_exists_is_an_offer(wine, expected):
    assert offers_of(read(wine)) == expected


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ('<p>€40.00</p><input name="quantity" min="6" step="6">', {"2019 6x750 240"}),
        ('<p>€40.00<p>37,5 cl</p><input name="qty" min="12">', {"2019 12x375 480"}),
        ("<p>€40.00 per bottle<p>Sold in cases of 6", {"2019 6x750 240"}),
        ("<p>€40.00 for a case of 6 (€6.67 a bottle)", {"2019 6x750 40"}),
        ("<p>40,00 € la caisse de 3", {"2019 3x750 40"}),
        ("<p>40,00 €<p>Carton de 6 bouteilles<p>soit 6,67 € la bouteille", {"2019 6x750 40"}),
        ("<p>€40.00<p>Price per case of 6", {"2019 6x750 40"}),
        ("<p>40,00 € par carton de 6", set()),
        ("<p>Vendu par carton de 6 : 40,00 €", set()),
        ("<p>€40.00<p>Magnum<p>€20.00 a bottle", set()),
        ('<p>€40.00 per case of 6</p><input name="qty" min="6">', set()),
    ],
)
def test_a_case_or_minimum_is_an_offer_if_the_page_states_it_clearly(body, expected):
    assert offers_of(parse(product("Cuvée 1 2019", offer("40"), body=body))) == expected


def test_the_name_of_a_case_is_no_condition_of_its_reduced_price():
    body = CombinedWine({"Caisse de 6": "162", "Bouteille": "39"}).answer(URL)
    reduced = body.replace(b"<p>", "<p>€216.00</p><p>-25% ".encode(), 1)
    assert offers_of(parse(reduced)) == {"2019 6x750 162"}


def test_a_shop_that_ignores_our_choice_gives_no_other_combination_its_price():
    wine = CombinedWine(GRID)
    found = read(wine, other=lambda url: parse(wine.answer(URL), url))
    assert [variant.price for variant in found.variants] == [66, None, None]


def test_markup_of_another_combination_than_the_chosen_one_does_not_count():
    wine = CombinedWine(SIZES)
    body = wine.answer(MAGNUM_PATH).replace(wine.link([MAGNUM]).encode(), wine.link([BOTTLE]).encode())
    assert parse(body).variants[0].is_price_unread


def test_options_that_lead_nowhere_get_few_requests():
    options = "".join(f'<option value="{year}">{year}' for year in range(1980, 2010))
    first = parse(CombinedWine(SIZES).answer(URL).replace(b"</select>", f"{options}</select>".encode()))
    asked = []
    join_combinations(first, URL, asked.append)
    assert len(asked) == MAX_MISSES


def test_only_an_address_that_names_a_combination_selects_it():
    assert read(CombinedWine(SIZES)).selected is None
    assert read(CombinedWine(SIZES), f"https://shop.example{MAGNUM_PATH}").selected.price == 102
    assert read(CombinedWine(SIZES), "https://shop.example/7-1-cuvee.html").selected.price == 48


def first_reading(options, *, has_form, **more):
    return parse(CombinedWine({options: "40"}, has_form=has_form, **more).answer(URL))


def price_for(before, now):
    return find_variant(Pin(Reading(URL, before), before.variants[0]), Reading(URL, now)).price


PAIRS = [(BOTTLE, MAGNUM), ("2016", "2020"), ("Blanc", "Rouge"), ("Caisse de 6", "Bouteille")]


@pytest.mark.parametrize("has_form", [True, False])
@pytest.mark.parametrize(("own", "other"), PAIRS)
def test_a_listing_stays_with_its_combination_when_the_default_changes(own, other, has_form):
    [old] = read_listings(first_reading(own, has_form=has_form, name="Cuvée 1"), URL, [])

    def price_with(prices):
        listings = read_listings(read(CombinedWine(prices, name="Cuvée 1")), URL, [old])
        return [listing.price for listing in listings if listing.key == old.key and listing.is_current]

    assert price_with({other: "40", own: "30"}) == ["30.00"]
    assert price_with({other: "40"}) == []


@pytest.mark.parametrize("has_form", [True, False])
@pytest.mark.parametrize(("own", "other"), [*PAIRS, (HALF, BOTTLE), (MAGNUM, HALF), (f"{MAGNUM}|2016", f"{HALF}|2016")])
def test_a_pin_stays_with_its_combination_when_the_default_changes(own, other, has_form):
    before = first_reading(own, has_form=has_form, name="Cuvée 1")
    wine = CombinedWine({other: "40", own: "22"}, name="Cuvée 1")
    assert price_for(before, read(wine)) == 22
    assert price_for(before, read(wine, other=lambda _: None)) is None
    with pytest.raises(MissingError):
        price_for(before, read(CombinedWine({other: "40"}, name="Cuvée 1")))


@pytest.mark.parametrize("has_form", [True, False])
@pytest.mark.parametrize("change", [{"name": "Domaine Essai Cuvée 1 2020"}, {"minimum": 3}, {"note": "<p>37,5 cl</p>"}])
def test_a_pinned_combination_that_becomes_another_offer_is_missing(change, has_form):
    with pytest.raises(MissingError):
        price_for(first_reading("Rouge", has_form=has_form), read(CombinedWine({"Rouge": "30"}, **change)))


@pytest.mark.parametrize(
    ("confirmed", "body", "reduced"), [("102", "", 51), ("52", "", 24), ("52", "<ul><li>Size: 75 cl</ul>", 24)]
)
def test_a_pin_without_options_is_tied_to_the_combination_whose_price_fits(confirmed, body, reduced):
    wine = CombinedWine(SIZES)
    before = replace(parse(product(wine.name, offer(confirmed, sku="7"), body=body)), producer="")
    pin = Pin(Reading(URL, before), before.variants[0])
    pin = renew(pin, narrow(pin, Reading(URL, read(wine))))
    assert find_variant(pin, Reading(URL, read(CombinedWine({BOTTLE: "24", MAGNUM: "51"})))).price == reduced


@pytest.mark.parametrize("has_form", [True, False])
def test_a_pinned_case_whose_option_gets_another_number_is_missing(has_form):
    renamed = CombinedWine({"Caisse de 6": "22"}).answer(URL).replace(b"de 6", b"de 3").replace(b"de_6", b"de_3")
    with pytest.raises(MissingError):
        price_for(first_reading("Caisse de 6", has_form=has_form), parse(renamed))


def test_a_pin_for_one_bottle_of_a_minimum_keeps_the_price_of_one():
    plain = parse(product("Cuvée 1 2019", offer("9.60"), body="<p>€9.60"))
    before = replace(plain, variants=(replace(plain.variants[0], quantity=6),))
    now = parse(product("Cuvée 1 2019", offer("7.20"), body='<p>€7.20</p><input name="qty" min="6">'))
    assert price_for(before, now) == Decimal("7.20")


def follow_wine(site, prices=SIZES):
    return follow(site.shows("/sitemap.xml", urlset(CombinedWine(prices).show(site))))


def by_size():
    return dict(AnyOffer.objects.filter(withdrawn_at=None).values_list("wine__size_ml", "native_price"))


@pytest.mark.expensive
@with_database
def test_each_combination_takes_one_request_which_the_pace_counts(site):
    source = follow_wine(site, GRID)
    assert (AnyOffer.objects.count(), sum(path.startswith(PATH) for path in site.paths)) == (4, 4)
    cast.alert(wine=Wine.objects.first())
    now = timezone.now()
    assert Pacing(source, daily=24).next_checks(not_before=now, now=now)[1] > now + timedelta(hours=7)
    check(source)
    assert not any("If-None-Match" in headers for _, headers in site.requests)


@pytest.mark.slow
@with_database
def test_a_combination_that_we_cannot_or_may_not_read_lapses_alone(site):
    source = follow_wine(site)
    CombinedWine(SIZES | {BOTTLE: ""}).show(site)
    site.shows(MAGNUM_PATH, status=500)
    check(source)
    assert (by_size(), AnyOffer.objects.filter(lapsed_at__isnull=False).count()) == ({375: 27}, 2)
    CombinedWine(SIZES).show(site)
    FetchHost.objects.update(robots="User-agent: *\nDisallow: /*?group[")
    site.requests.clear()
    check(source)
    assert (by_size(), site.paths) == ({750: 48}, ["/sitemap.xml", PATH])


@pytest.mark.expensive
@with_database
def test_a_long_crawl_delay_is_kept_between_combinations_and_none_is_read_twice(site):
    source = follow_wine(site)
    CombinedWine(SIZES | {HALF: "24"}).show(site)
    FetchHost.objects.update(robots="User-agent: *\nCrawl-delay: 600")
    SitemapPage.objects.update(is_changed=True)
    site.requests.clear()
    assert [step(source) and len(site.paths) for step in (check, after_the_wait, after_the_wait)] == [1, 2, 3]
    assert by_size() == {750: 48, 1500: 102, 375: 24}


@pytest.mark.slow
@with_database
def test_an_address_in_a_followed_shop_finds_its_combination(site):
    follow_wine(site, {HALF: "27"} | SIZES)
    paths = (PATH, MAGNUM_PATH, "/7-2-cuvee.html")
    assert [shop_lists.find_wine(site.url(path)).size_ml for path in paths] == [750, 1500, 1500]
    assert shop_lists.find_wine(site.url("/17-cuvee.html")) is None


@pytest.mark.slow
@with_database
def test_a_user_chooses_a_combination_on_a_pasted_page_and_hears_of_its_sale(site):
    user.follow_page(user.signed_in(), CombinedWine(SIZES).show(site), choice="102")
    CombinedWine({HALF: "20", BOTTLE: "40", MAGNUM: "102"}).show(site)
    assert user.next_day() == []
    CombinedWine(SIZES | {MAGNUM: "80"}).show(site)
    assert (len(user.next_day()), by_size()) == (1, {1500: 80})
    assert not SavedDownload.objects.exists()
