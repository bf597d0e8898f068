"""A page's facts and variations count, and what was stored without them keeps its variant and its ID."""

from dataclasses import replace

import pytest

from alerts.models import Alert
from pricing.following.pasted import hosts, stored
from pricing.following.pasted.bottles import read_bottle
from pricing.following.pasted.pins import MissingError, Pin, Reading, find_variant, renew
from pricing.following.product_pages.product import UnreadablePageError
from pricing.following.product_pages.reader import extract_product
from pricing.following.product_pages.variants.listing_details import is_price_clear, read_details
from pricing.following.shops.sitemap.products import (
    dump_listings,
    listing_id,
    load_listings,
    read_listings,
)
from pricing.models import AnyOffer, FollowedBottle, PageHost
from tests.helpers.pasted.markup import NAME, offer, page, product, show
from tests.helpers.pasted.user import follow_page, next_day, signed_in
from tests.helpers.sources.woocommerce_shop import URL, WooProduct

MAGNUM = "<table><tr><th>Bottle size<td>1.5 l</table>"
BUTTON = "<button>Add to cart</button>"
SIZES = WooProduct(NAME, variations=[("154", {"Size": "75 cl"}), ("330", {"Size": "1.5 l"})])
VINTAGES = WooProduct("Château Figeac", variations=[("154", {"Year": "2015"}), ("154", {"Year": "2016"})])


def read(*offers, body="", name=NAME, **more):
    return read_page(page(product(*offers, name=name, **more), heading=name, body=body).encode())


def read_page(body, url=URL):
    return Reading(url, extract_product(body, "", url))


def sizes(reading):
    return [read_bottle(reading.product, each).size_ml for each in reading.product.variants]


@pytest.mark.parametrize(
    "body",
    [
        MAGNUM,
        f'<div style="display: none">{"<p>A long story." * 80}{MAGNUM}</div>',
        "<dl><dt>Région</dt><dd>Bordeaux</dd><dt>Contenance :</dt><dd>150 cl</dd></dl>",
        "<ul><li><b>Inhalt:</b> 1,5 Liter</ul>",
        f'<h2><a href="/producers/figeac">Figeac</a></h2>{BUTTON}{MAGNUM}',
        f"{BUTTON}<div><div><h3>We recommend</h3><p>Lamb</div><div>{MAGNUM}</div></div>",
        f'<div itemscope itemtype="https://schema.org/Product">{MAGNUM}</div>',
    ],
)
def test_a_size_among_the_facts_counts(body):
    assert sizes(read(body=body)) == [1500]


def test_a_size_among_the_properties_in_the_markup_counts():
    assert sizes(read(additionalProperty=[{"name": "Volume", "value": 37.5, "unitText": "cl"}])) == [375]


@pytest.mark.parametrize(
    "body",
    [
        f'<section class="related products">{MAGNUM}</section>',
        f"<h2>You may also like</h2>{MAGNUM}",
        f"<section><div><h2>Ähnliche Artikel</h2></div><div>{MAGNUM}</div></section>",
        f'<div><h3><a href="/palmer">Palmer</a></h3>{MAGNUM}</div>',
        f'{BUTTON}<h3><a href="/palmer">Palmer</a></h3>{MAGNUM}',
        f'<ul><li class="product">{MAGNUM}</ul>',
        f"<aside>{MAGNUM}</aside>",
        f'<div id="reviews">{MAGNUM}</div>',
        '<div class="mini-cart"><dl><dt>Size:<dd>Magnum</dl></div>',
        "<table><tr><th>Size<td><select><option>Magnum</select></table>",
        "<table><tr><th>Size<td>1.5 l<td>75 cl</table>",
        "<table><tr><td>Magnum<td>1.5 l<tr><td>Half bottle<td>37.5 cl</table>",
    ],
)
def test_other_parts_of_a_page_have_no_facts(body):
    assert read(body=body) == read()


def test_the_facts_may_be_about_any_variant_if_variants_have_their_own_sizes():
    assert sizes(read(offer(), offer(330, name="Magnum"), body=MAGNUM)) == [750, 1500]
    assert sizes(read(offer(name="2015"), offer(160, name="2016"), name="Figeac", body=MAGNUM)) == [1500, 1500]


def test_a_link_chooses_its_variation():
    magnum = read_page(SIZES.as_page()).product.variants[1]
    assert magnum.url == f"{URL}?attribute_pa_0=slug-1"
    assert read_page(SIZES.as_page(), magnum.url).product.selected == magnum


@pytest.mark.parametrize(
    "form",
    [
        SIZES.form("/product/palmer/"),
        f'<div class="related">{SIZES.form()}</div>',
        '<form data-product_variations="false"></form>',
        '<form data-product_variations="[{"></form>',
        SIZES.form(display_price="-1", attributes=7),
    ],
)
def test_without_variations_of_its_own_a_page_has_a_range(form):
    variants = read_page(SIZES.as_page(form + SIZES.table())).product.variants
    assert [each.range_end for each in variants] == ["low", "high"]


def test_variations_have_their_own_stock_terms_and_minimum():
    def first(**fields):
        found = read_page(SIZES.as_page(SIZES.form(**fields))).product
        variant = found.variants[0]
        return variant.price, variant.in_stock, read_details(found, variant).tax, is_price_clear(variant)

    assert first(is_in_stock=False) == first(is_purchasable=False) == (154, False, "", True)
    assert first(min_qty=6) == (6 * 154, True, "", True)
    assert first(price_html="$154.00 <small>ex VAT</small>") == (154, True, "excluded", True)
    assert first(price_html="$154.00 <small>ex VAT / $184.80 inc VAT</small>")[1:3] == (True, "included")


def test_a_group_of_products_has_no_clear_price():
    [variant] = read(body='<form class="cart grouped_form"></form>').product.variants
    assert not is_price_clear(variant)


def test_a_page_that_asks_for_a_password_has_no_product():
    body = page(product(), body='<form class="post-password-form"></form>')
    with pytest.raises(UnreadablePageError):
        read_page(body.replace("<body>", '<body class="single-product">').encode())


def follow(pin, *readings):
    """Returns the prices that a pin finds, as checks renew and store it. None is a variant that is missing."""
    prices = []
    for reading in readings:
        pin = stored.load_pin(stored.dump(renew(pin, reading)))
        try:
            prices.append(find_variant(pin, reading).price)
        except MissingError:
            prices.append(None)
    return prices


def pin(reading, place=0):
    return Pin(reading, reading.product.variants[place])


def with_facts(price, sku="", **facts):
    return read(offer(price, sku=sku), name="Geyserville", body=WooProduct("", facts=facts).table())


def test_a_pin_from_before_the_facts_finds_its_variant_and_then_notices_changes():
    facts = {"Producer": "Ridge", "Vintage": "2021", "Size": "1.5 l", "Colour": "Red"}
    later = [with_facts(140, **facts), with_facts(120, **facts), with_facts(120, **facts | {"Vintage": "2022"})]
    assert follow(pin(with_facts(154)), *later) == [140, 120, None]
    assert follow(pin(with_facts(154)), with_facts(90, Vintage="2021")) == [90]
    assert follow(pin(with_facts(154)), *[with_facts(150, VPE="6")] * 2) == [150, 150]


def test_a_half_bottle_that_only_the_facts_name_is_no_price_drop():
    assert follow(pin(with_facts(154)), with_facts(80, Size="375 ml")) == [None]
    assert follow(pin(with_facts(154, Size="75 cl")), with_facts(110, Size="375 ml")) == [None]
    assert follow(pin(with_facts(154, "A", Vintage="2021")), with_facts(80, "B", Vintage="2021")) == [None]


def test_a_pin_on_the_end_of_a_range_finds_its_variation():
    span = read_page(SIZES.as_page(""))
    with_half = replace(SIZES, variations=[("80", {"Size": "37.5 cl"}), *SIZES.variations])
    later = [read_page(each.as_page()) for each in (SIZES, with_half)]
    assert [follow(pin(span, place), *later) for place in (0, 1)] == [[154, 154], [330, 330]]
    assert follow(pin(span), later[1]) == [None]


def test_a_pin_on_variations_of_one_price_keeps_finding_it():
    later = read_page(VINTAGES.as_page())
    assert follow(pin(read_page(VINTAGES.as_page(""))), later, later) == [154, 154]


def listed(*readings):
    """Returns the IDs of the current listings by their names, after they were stored for each reading."""
    columns = {"products": [], "taxes": None}
    for reading in readings:
        columns = dump_listings(read_listings(reading.product, URL, load_listings(**columns)))
    listings = load_listings(**columns)
    assert len({listing_id("page", each) for each in listings}) == len(listings)
    return {" ".join(each.name.split()): listing_id("page", each) for each in listings if each.is_current}


def test_a_listing_keeps_its_id_when_the_facts_are_read():
    plain, magnum = with_facts(154), with_facts(150, Vintage="2021", Size="1.5 l")
    first_id = listed(plain)["Geyserville"]
    assert listed(plain, magnum) == listed(plain, magnum, magnum) == {"Geyserville 2021 1500 ml": first_id}
    assert list(listed(plain, magnum, with_facts(150)).values()) == [first_id]


def test_a_listing_keeps_its_id_as_one_of_the_variations():
    plain, later = read_page(VINTAGES.as_page("")), read_page(VINTAGES.as_page())
    ids = listed(plain, later, later)
    assert list(ids) == ["Château Figeac 2015 750 ml", "Château Figeac 2016 750 ml"]
    assert ids["Château Figeac 2015 750 ml"] == listed(plain)["Château Figeac"]


def test_renamed_listings_are_stored_as_the_previous_release_reads_them():
    before = read_listings(with_facts(154).product, URL, [])
    columns = dump_listings(read_listings(with_facts(154, Size="1.5 l").product, URL, before))
    assert columns["products"] == dump_listings(before)["products"]
    assert "first_name" not in columns["products"][0]


@pytest.mark.expensive
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(
    ("facts", "is_public"), [({"Vintage": "2015", "Producer": "Manoncourt"}, True), ({"Size": "1.5 l"}, False)]
)
def test_a_public_bottle_keeps_its_alert_when_the_facts_are_read(site, facts, is_public):
    name = "Château Figeac Saint-Émilion"
    follow_page(signed_in(), show(site, name=name))
    hosts.decide(host=PageHost.objects.get(), decision=PageHost.Decision.TRUSTED)
    next_day()
    public_id = FollowedBottle.objects.get().listing_id
    assert public_id
    show(site, offer(150), name=name, body=WooProduct("", facts=facts).table())
    next_day()
    followed = FollowedBottle.objects.get()
    assert (followed.missing_since, followed.listing_id) == (None, public_id if is_public else "")
    current = AnyOffer.objects.get(withdrawn_at=None)
    assert current.price_usd == 150
    assert Alert.live.filter(wine=current.wine).exists()
