"""A shop gives the same offers through its API, its export and its pages."""

import json
from decimal import Decimal

import pytest

from pricing.feeds.strict_json import parse_json
from pricing.following.product_pages.reader import extract_product
from pricing.following.product_pages.variants.listing_details import to_title
from pricing.following.shops.shopify import webhook as shopify_webhook
from pricing.following.shops.sitemap.products import read_listings
from pricing.following.shops.woocommerce import webhook
from pricing.models import AnyOffer, Listing
from pricing.names.listed import read_listing
from tests.helpers.cast import NOW
from tests.helpers.catalogues.reading import whole
from tests.helpers.feeds.shops import shopify_product, shopify_variant
from tests.helpers.sources.following import follow
from tests.helpers.sources.woocommerce_shop import ID, URL, WooProduct

NAME = "Clos Essai"
BOTTLE_AND_CASE = [("20", {"Pack": "Single bottle"}), ("110", {"Pack": "Case of 6"})]
MAGNUMS = WooProduct(
    NAME,
    facts={"Weingut": "Keller", "Jahrgang": "2021", "Inhalt": "1,5 l"},
    variations=[("50", {"Gebinde": "Einzelflasche"}), ("140", {"Gebinde": "3er Kiste"})],
)


def simple(facts, name=NAME):
    return WooProduct(name, "20", facts)


def variable(*variations, name=NAME, facts=None):
    return WooProduct(name, facts=facts or {}, variations=list(variations))


CASES = {
    "facts": (simple({"Producer": "Ridge", "Vintage": "2021", "Bottle size": "375 ml"}), ["Ridge 2021 1x375 20"]),
    "a unit in the name": (simple({"Contenance (cl)": "37,5"}), ["1x375 20"]),
    "a price per litre": (simple({"Inhalt": "1,5 l (13,33 € / l)"}), ["1x1500 20"]),
    "a size under an unknown name": (simple({"Kiszerelés": "1,5 l"}), ["1x1500 20"]),
    "no sizes": (simple({"Volume": "13.5%", "Taille": "Guyot", "Also available": "Magnum"}), ["1x750 20"]),
    "years that are no vintages": (simple({"Drink until": "2030", "Base vintage": "2018"}), ["1x750 20"]),
    "the title's vintage": (simple({"Vintage": "2018"}, f"{NAME} 2019"), ["2019 1x750 20"]),
    "the title's size": (simple({"Size": "75cl"}, f"{NAME} Magnum"), ["1x1500 20"]),
    "another size than the title's": (simple({"Size": "1.5 l"}, f"{NAME} 75cl"), []),
    "an unknown size": (simple({"Size": "Large"}), []),
    "several sizes": (simple({"Size": ["75 cl", "1.5 l"]}), []),
    "a case as the size": (simple({"Size": "6 x 75cl"}), ["6x750 20"]),
    "a case or its packing": (simple({"Case size": "6 bottles"}), []),
    "a number in a case": (simple({"VPE": "6", "Inhalt": "0,75 l"}), []),
    "a case without a number": (simple({"Packaging": "Wooden case"}), []),
    "a case in the title": (simple({"Case size": "6", "Size": "1.5 l"}, f"{NAME}, case of 6"), ["6x1500 20"]),
    "bottles that were made": (simple({"Bottles": "12000"}), ["1x750 20"]),
    "a single bottle in the title": (simple({}, f"{NAME} (Single Bottle)"), ["1x750 20"]),
    "bottle and case": (variable(*BOTTLE_AND_CASE, facts={"Case size": "6"}), ["1x750 20", "6x750 110"]),
    "magnums": (MAGNUMS, ["Keller 2021 1x1500 50", "Keller 2021 3x1500 140"]),
    "a case of the title's size": (variable(*BOTTLE_AND_CASE, name=f"{NAME} Magnum"), ["1x1500 20", "6x1500 110"]),
    "a single bottle with its size": (variable(("12", {"Format": "Single (37.5 cl)"})), ["1x375 12"]),
    "a single bottle of a case": (variable(("20", {"Buy": "Single bottle (75cl)"}), name=f"{NAME}, case of 6"), []),
    "a single bottle of a magnum": (variable(("20", {"Buy": "Single bottle (75cl)"}), name=f"{NAME} Magnum"), []),
    "numbers": (variable(("20", {"Quantity": "1"}), ("110", {"Quantity": "6"})), ["1x750 20", "6x750 110"]),
    "lots": (variable(("57", {"Format": "Lot de 3"}), ("110", {"Format": "Par 6"})), ["3x750 57", "6x750 110"]),
    "size and case": (variable(("110", {"Size": "37.5 cl", "Pack": "Case of 12"})), ["12x375 110"]),
    "vintages at one price": (
        variable(("20", {"Vintage": "2018"}), ("20", {"Vintage": "2019"})),
        ["2018 1x750 20", "2019 1x750 20"],
    ),
    "options against the title": (
        variable(("45", {"Vintage": "2015", "Size": "Magnum", "Gift box": "No"}), name=f"{NAME} 2016 75cl"),
        ["2015 1x1500 45"],
    ),
    "an unknown option of size": (variable(("20", {"Size": "Standard"}), ("12", {"Size": "Small"})), ["1x750 20"]),
}


def summarize(*listings):
    """Describes the offers among pairs of a listing and its price."""
    offers = []
    for listed, price in listings:
        if price and not listed.unclear:
            assert listed.name == "clos essai"
            packing = f"{listed.packing.pack}x{listed.packing.size_ml}" if listed.packing else "1x750"
            words = (listed.producer, listed.vintage and listed.vintage.year, packing, f"{Decimal(price):.0f}")
            offers.append(" ".join(map(str, filter(None, words))))
    return sorted(offers)


def from_rows(rows):
    sold = [row for row in rows if row.availability != "unavailable"]
    return summarize(
        *(
            (
                read_listing(
                    row.title,
                    size=row.size,
                    vintage=row.vintage,
                    is_vintage_selected=bool(row.vintage_from),
                    producer=row.producer,
                ),
                row.price,
            )
            for row in sold
        )
    )


def by_api(product):
    own, variations = product.in_store_api()
    lines = [own, *(each | {"attributes": own["attributes"]} for each in variations)]
    return from_rows(whole(json.dumps(lines) + "\n", format="woocommerce-json"))


def adapt(document):
    headers = {webhook.TOPIC: "product.updated"}
    return webhook.adapt(headers, parse_json(json.dumps(document).encode()), currency="USD", now=NOW)


def by_export(product):
    return from_rows(whole(product.as_export()))


def by_page(product):
    listings = read_listings(extract_product(product.as_page(), "", URL), URL, [])
    return summarize(*((read_listing(to_title(each.name), producer=each.producer), each.price) for each in listings))


@pytest.mark.parametrize("case", CASES)
def test_a_product_has_the_same_offers_whichever_way_it_is_read(case):
    product, expected = CASES[case]
    ways = (by_api, by_export, by_page)
    assert {way.__name__: way(product) for way in ways} == {way.__name__: expected for way in ways}


@pytest.mark.parametrize(("words", "expected"), [("per bottle", "1x750 20"), ("per case", "6x750 20")])
def test_the_words_beside_a_price_say_whether_it_is_for_the_case(words, expected):
    product = simple({"Case size": "6"})
    line = product.in_store_api()[0] | {"price_html": f"<span>$20.00</span> <small>{words}</small>"}
    assert from_rows(whole(json.dumps(line) + "\n", format="woocommerce-json")) == [expected]


def test_the_options_of_shopify_are_read_by_their_names_too():
    options = [("20", "1", "150"), ("110", "6", "150"), ("9", "Single bottle", "37.5")]
    expected = ["1x1500 20", "1x375 9", "6x1500 110"]
    variants = [shopify_variant(number, *each) for number, each in enumerate(options, 1)]
    product = shopify_product(*variants, title=NAME, vendor="", options=[{"name": "Bottles"}, {"name": "Size (cl)"}])
    assert from_rows(whole(json.dumps(product) + "\n", format="shopify-json")) == expected

    headers, document = {shopify_webhook.TOPIC: "products/update"}, parse_json(json.dumps(product).encode())
    update = shopify_webhook.adapt(headers, document, currency="USD", now=NOW)
    assert summarize(*((each.listed, each.price) for each in update.prices)) == expected

    export = "Handle,Title,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant Price\n"
    rows = whole(export + f"c,{NAME},Bottles,1,Size (cl),150,20\nc,,,6,,150,110\nc,,,Single bottle,,37.5,9\n")
    assert from_rows(rows) == expected
    assert rows[2].source_id == "c/Single bottle/37.5"


@pytest.mark.parametrize(("visibility", "count"), [("visible", 2), ("catalog", 2), ("search", 0), ("hidden", 0)])
def test_products_outside_the_catalogue_are_no_offers_in_an_export(visibility, count):
    products = (
        WooProduct(NAME, "20", visibility=visibility),
        WooProduct(NAME, "", {}, BOTTLE_AND_CASE[:1], visibility),
    )
    assert sum(len(by_export(product)) for product in products) == count


@pytest.mark.parametrize("fields", [{"catalog_visibility": "hidden"}, {"post_password": "for the trade"}])
def test_a_webhook_of_a_hidden_or_protected_product_or_its_variation_is_not_public(fields):
    for document in MAGNUMS.as_webhooks():
        assert [adapt(each).is_public for each in (document, document | fields)] == [True, False]


def on_offer():
    offers = AnyOffer.objects.filter(withdrawn_at=None)
    return sorted((each.wine.vintage, each.wine.size_ml, each.terms) for each in offers)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("says_so", [True, False])
def test_protected_products_and_the_variations_of_products_that_are_left_out_are_no_listings(site, says_so):
    own, variations = MAGNUMS.in_store_api()
    products = [own, own | {"id": 80}, simple({}).in_store_api()[0] | {"id": 90}]
    variations += [variations[0] | {"id": 81, "parent": 80}, variations[0] | {"id": 61, "parent": 60}]
    if says_so:
        products = [each | {"is_password_protected": each["id"] != ID} for each in products]
    else:
        posts = [{"id": each["id"], "excerpt": {"protected": each["id"] != ID}} for each in products]
        query = "per_page=100&_fields=id,excerpt.protected&include=70,80,90"
        site.shows(f"/wp-json/wp/v2/product?{query}", json.dumps(posts).encode())
    first_page = "/wp-json/wc/store/v1/products?per_page=100&page=1&orderby=id&order=asc"
    for query, listed in (("catalog_visibility=catalog", products), ("type=variation", variations)):
        site.shows(f"{first_page}&{query}", json.dumps(listed).encode(), headers={"X-WP-TotalPages": "1"})
    follow(site.shows("/", b'<!doctype html><link rel="https://api.w.org/" href="/wp-json/">'))
    assert sorted(Listing.objects.values_list("source_id", flat=True)) == ["woocommerce/71", "woocommerce/72"]
    assert on_offer() == [(2021, 1500, ""), (2021, 1500, "case_3")]
