"""Which variants on the page of a followed shop are listed."""

import pytest

from pricing.following.product_pages.reader import extract_product
from pricing.following.shops.sitemap.products import read_listings
from tests.helpers.sources.sitemap_shops import magento, offer, product

URL, WINE = "https://shop.example/wine", "Clos Essai 2019"
RANGE = {"@type": "AggregateOffer", "lowPrice": "12", "highPrice": "20", "priceCurrency": "EUR"}


def wine(*offers, body=""):
    return product(WINE, *offers, body=body)


def on_offer(*days):
    """Returns the prices after the last day, by what the names add to the wine's."""
    listings = []
    for body in days:
        listings = read_listings(extract_product(body, "text/html; charset=utf-8", URL), URL, listings)
    return {each.name.removeprefix(WINE).strip(): each.price for each in listings if each.is_current and each.in_stock}


@pytest.mark.parametrize(
    ("page", "expected"),
    [
        (wine(offer("20", name="75cl"), offer("45", name="Magnum")), {"75cl": "20.00", "Magnum": "45.00"}),
        (wine(offer("20"), offer("45", name="Magnum")), {"": "20.00", "Magnum": "45.00"}),
        (wine(offer("12"), offer("20", name="75cl")), {"75cl": "20.00"}),
        (wine(offer("15", name="In Bond"), offer("99", name="Case of 6")), {"In Bond": "15.00", "Case of 6": "99.00"}),
        (wine(offer("12"), offer("20")), {}),
        (wine(offer("12", name="Small"), offer("20", name="Large")), {}),
        (
            wine(offer("12"), offer("20"), body="<p>Half: 37.5 cl €12<p>75 cl €20"),
            {"375 ml": "12.00", "750 ml": "20.00"},
        ),
        (wine(offer("20", sku="a"), offer("17", currency="GBP", sku="a")), {"": "20.00"}),
        (wine(RANGE), {}),
        (magento(WINE, "12.00", True, URL, "As low as"), {}),
        (wine(offer("120"), body="<p>Karton mit 6 Flaschen: 120,00 €"), {"6 x 750 ml": "120.00"}),
        (wine(offer("12"), body="<p>12,00 € for 37.5 cl"), {"375 ml": "12.00"}),
        (wine(offer("12", name="75cl"), body="<p>12,00 € for 37.5 cl"), {}),
        (wine(offer("60"), body="<p>Primeur<p>60,00 € HT"), {"En Primeur": "60.00"}),
        (wine(offer("15"), body="<p>15,00 € / 0,75 l (20,00 € / 1 l)"), {"": "15.00"}),
        (wine(offer("16.528926")), {"": "16.53"}),
        (wine(offer("12", url=f"{URL}#/3-couleur-rouge/26-contenance-37_5_cl")), {"375 ml": "12.00"}),
        (wine(offer("99", url=f"{URL}#/7-conditionnement-carton_de_6")), {"carton de 6": "99.00"}),
    ],
)
def test_a_variant_is_listed_if_its_size_and_price_are_clear(page, expected):
    assert on_offer(page) == expected


BOTTLE, HALF = offer("20", sku="b"), offer("12", sku="h")


@pytest.mark.parametrize(
    ("days", "expected"),
    [
        ([wine(BOTTLE), wine(offer("18", sku="b"))], {"": "18.00"}),
        ([wine(BOTTLE), wine(offer("20", sku="new")), wine(offer("18", sku="new"))], {"": "18.00"}),
        ([wine(BOTTLE), wine(HALF, BOTTLE)], {"": "20.00"}),
        ([wine(BOTTLE), wine(HALF)], {}),
        ([wine(BOTTLE), wine(HALF), wine(HALF)], {}),
        ([wine(BOTTLE), wine(HALF), wine(offer("18", sku="b"))], {"": "18.00"}),
        ([wine(offer("20"), offer("12")), wine(offer("12"))], {}),
        ([wine(offer("20")), wine(RANGE), wine(offer("12"))], {}),
        ([wine(offer("20")), wine(RANGE), wine(offer("20"))], {"": "20.00"}),
        ([wine(BOTTLE), wine(BOTTLE, offer("12", sku="b")), wine(offer("12", sku="b"))], {}),
        ([wine(offer("20", name="75cl"), offer("12", name="37.5cl")), wine(offer("12"))], {}),
        ([wine(BOTTLE | {"name": "75cl"}, HALF | {"name": "37.5cl"}), wine(HALF)], {"37.5cl": "12.00"}),
        ([wine(offer("20")), product("Clos Essai 2020", offer("22")), wine(offer("18"))], {"": "18.00"}),
    ],
)
def test_another_size_never_takes_the_place_of_the_bottle(days, expected):
    assert on_offer(*days) == expected


@pytest.mark.parametrize(("barcode", "keeps_id"), [("4006381333931", True), ("", False)])
def test_a_variant_with_its_barcode_keeps_its_id_under_a_corrected_name(barcode, keeps_id):
    listings = []
    for name in ("Clos Essai Merlot 2019", "Clos Essai Malbec 2019"):
        page = product(name, offer("20", sku="a", gtin13=barcode))
        listings = read_listings(extract_product(page, "text/html; charset=utf-8", URL), URL, listings)
    assert (listings[0].key == "Clos Essai Merlot 2019") is keeps_id


def described(text, *, name=WINE, body=""):
    return product(name, offer("45"), body=f'<div class="product-description"><p>{text}</div>{body}')


@pytest.mark.parametrize(
    "text",
    [
        "Ripe and long. This magnum will keep for decades.",
        "Dunkle Frucht, abgefüllt in der 1,5 l Flasche.",
        "Un rouge souple, en demi-bouteille.",
        "Sweet and fresh (37.5cl). Also good with cheese.",
    ],
)
def test_another_size_in_the_description_holds_the_offer_back_until_the_page_is_clear(text):
    assert on_offer(described(text)) == {}
    assert on_offer(described("Ripe."), described(text)) == {}
    assert on_offer(described(text), described("Ripe.")) == {"": "45.00"}


def test_so_does_one_in_the_description_of_the_markup():
    page = wine(offer("45")).replace(b'"brand"', b'"description": "<p>A magnum.</p>", "brand"')
    assert on_offer(page) == {}


@pytest.mark.parametrize(
    "page",
    [
        described("Also available as a magnum."),
        described("Ook verkrijgbaar in magnum."),
        described("Finns även som magnum. Finns också i 1,5 l."),
        described("Fås også som magnum."),
        described("Também disponível em magnum."),
        described("Tasted from magnum: 95 points."),
        described("9,000 bottles and 300 magnums were made."),
        described("Bottled as 75cl and 150cl."),
        described("Aged in 500 l casks. Sugar 1,5 g/l, from 0.5 hectares. Its magnum opus."),
        described("Ripe.", body="<p>A magnum counts as two bottles for delivery."),
        described("Best from a magnum.", body="<table><tr><td>Size<td>75 cl</table>"),
        described("Best from a magnum.", name=f"{WINE} 75cl"),
        described("A fine magnum.", name=f"{WINE} Magnum"),
    ],
    ids=range(13),
)
def test_other_words_about_sizes_hold_nothing_back(page):
    assert list(on_offer(page).values()) == ["45.00"]
