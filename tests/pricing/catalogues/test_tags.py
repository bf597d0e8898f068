"""Every reader passes on the grapes and other descriptions of a wine, and leaves its title and category alone."""

import json

import pytest

from pricing.following.pasted import stored
from pricing.following.pasted.pins import Reading
from pricing.following.product_pages.reader import extract_product
from pricing.following.product_pages.variants.listing_details import read_details
from pricing.following.shops.sitemap.products import dump_listings, load_listings, read_listings
from pricing.following.shops.webhook_fields import ProductTexts, describe
from tests.helpers.catalogues.columns import size_of
from tests.helpers.catalogues.reading import take, whole

NAME, TAGS = "Hollin Cornas 2019", "Grapes: Syrah, Ardèche"
FACTS = {"Rebsorte": "Syrah", "Food pairing": "Red meat", "Herkunft": "Ardèche"}
WOO_PRODUCT = {
    "id": 1,
    "name": NAME,
    "prices": {"price": "4000"},
    "attributes": [{"name": name, "terms": [{"name": value}]} for name, value in FACTS.items()],
}
FILES = {
    "csv": f"SKU,Name,Grape,Origin,Ships to country,Price\n1,{NAME},Syrah,Ardèche,,40\n",
    "vivino": f"""<vivino-product-list><product><product-name>{NAME}</product-name><price>40</price>
        <extras><varietal>Syrah</varietal><region>Ardèche</region></extras></product></vivino-product-list>""",
    "wine-searcher": f"""<wine-searcher-datafeed><row><name>{NAME}</name><price>40</price>
        <varietal>Syrah</varietal><region>Ardèche</region></row></wine-searcher-datafeed>""",
    "google": f"""<rss xmlns:g="http://base.google.com/ns/1.0"><channel><item><title>{NAME}</title>
        <g:product_detail><g:attribute_name>Pairing</g:attribute_name><g:attribute_value>Port</g:attribute_value>
        </g:product_detail>
        <g:product_detail><g:attribute_name>Grape</g:attribute_name><g:attribute_value>Syrah</g:attribute_value>
        </g:product_detail>
        <g:custom_label_0>Ardèche</g:custom_label_0><g:price>40 EUR</g:price></item></channel></rss>""",
    "shopify export": (
        "Handle,Title,Option1 Name,Option1 Value,Variant Price,"
        "Wine variety (product.metafields.shopify.wine-variety),Region (product.metafields.custom.region)\n"
        f"cornas,{NAME},Size,75cl,40,Syrah,Ardèche\ncornas,,,Magnum,90,,\n"
    ),
    "woocommerce export": (
        "ID,Type,SKU,Name,Regular price,Tags,Parent,Attribute 1 name,Attribute 1 value(s)\n"
        f"1,variable,C,{NAME},,Ardèche,,Grape,Syrah\n2,variation,,{NAME},40,,C,Size,Magnum\n"
    ),
}


@pytest.mark.parametrize("kind", FILES)
def test_a_file_gives_its_rows_tags(kind):
    row = whole(FILES[kind])[-1]
    assert (row.title, row.category, row.tags) == (NAME, "", TAGS)


def test_a_column_of_regions_is_read_under_any_name_but_that_of_another_place():
    rows = whole("SKU,Name,Group,Warehouse,Price\n1,Hollin Alma,Champagne,Kent,40\n2,Hollin Uno,Jura,Bordeaux,30\n")
    assert [row.tags for row in rows] == ["Champagne", "Jura"]


def test_woocommerce_gives_tags_in_its_list():
    [row] = whole(json.dumps([WOO_PRODUCT]) + "\n", format="woocommerce-json")
    assert row.tags == TAGS


def test_tags_beyond_the_length_of_a_category_are_kept():
    tags = [*(f"campaign {number}" for number in range(50)), "Ardèche"]
    product = {"id": 1, "title": NAME, "tags": tags, "variants": [{"id": 2, "price": "40"}]}
    [row] = whole(json.dumps({"products": [product]}) + "\n", format="shopify-json")
    listed, _ = describe(ProductTexts(NAME, category=", ".join(tags)))
    assert row.tags.endswith("Ardèche")
    assert (row.category, row.tags) == (listed.category, listed.tags)


def test_search_tags_are_never_taken_for_a_colour_or_a_size():
    taken = take("id,name,price,search tags\n1,Hollin Alma,40,Red\n2,Hollin Alma,50,White\n3,Hollin Uno,9,Magnum\n")
    assert taken.questions == []
    assert [(row.category, size_of(row), row.tags) for row in taken.raw] == [
        ("", "", tag) for tag in ("Red", "White", "Magnum")
    ]


def test_the_tags_of_a_product_page_are_stored_for_sitemaps_and_pasted_pages():
    offer = {"@type": "Offer", "price": "40.00", "priceCurrency": "EUR"}
    markup = json.dumps({"@type": "Product", "name": NAME, "keywords": "Ardèche", "offers": offer})
    page = f"""<script type="application/ld+json">{markup}</script>
        <main><h1>{NAME}</h1><p>€40.00</p><ul><li>Grape variety: Syrah</li></ul></main>"""
    url = "https://shop.example/cornas"
    product = extract_product(page.encode(), "text/html; charset=utf-8", url)
    [listing] = load_listings(**dump_listings(read_listings(product, url, [])))
    pasted = stored.load_reading(stored.dump(Reading(url, product))).product
    assert listing.tags == read_details(pasted, pasted.variants[0]).tags == TAGS
