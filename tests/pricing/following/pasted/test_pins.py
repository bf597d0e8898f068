"""Which variant of a page is the one that a user has confirmed earlier."""

from decimal import Decimal

import pytest

from pricing import labels
from pricing.following.pasted import stored
from pricing.following.pasted.bottles import read_bottle
from pricing.following.pasted.pins import MissingError, Pin, Reading, find_variant, is_unambiguous
from pricing.following.product_pages.product import PageProduct, Variant
from pricing.following.product_pages.reader import extract_product
from tests.helpers.pasted.markup import NAME, offer, page, product

URL = "https://shop.example/figeac"
GONE = labels.VARIANT_MISSING
SOLD_OUT = {"availability": "OutOfStock"}


def read(*offers, name=NAME, body="", url=URL):
    return Reading(url, extract_product(page(product(*offers, name=name), heading=name, body=body).encode(), "", url))


def pin(reading, price=154):
    variant = next(each for each in reading.product.variants if each.price == price)
    return stored.load_pin(stored.dump(Pin(reading, variant)))


def span(low, high):
    return {"lowPrice": low, "highPrice": high, "priceCurrency": "USD"}


ONLY = read(offer())
UNNAMED = read(offer(), offer(80))
BY_SKU = read(offer(sku="A"), offer(80, sku="B"))
BY_SIZE = read(offer(name="75cl"), offer(330, name="Magnum"))
LATER = {
    "a sale": (ONLY, read(offer(110)), 110),
    "a sale in the name": (ONLY, read(offer(140), name=f"{NAME} - SALE"), 140),
    "a size in the name": (ONLY, read(offer(110), name=f"{NAME} 750ml"), 110),
    "a new address": (read(offer(url=URL)), read(offer(110, url=URL + "-15"), url=URL + "-15"), 110),
    "the next vintage": (ONLY, read(offer(110), name="Château Figeac 2016"), GONE),
    "the next vintage, same sku": (read(offer(sku="A")), read(offer(110, sku="A"), name="Château Figeac 2016"), GONE),
    "no vintage": (ONLY, read(offer(110), name="Château Figeac"), GONE),
    "another wine": (ONLY, read(offer(110), name="Château Palmer 2015"), GONE),
    "its second wine": (ONLY, read(offer(60), name="Petit-Figeac 2015"), GONE),
    "a half by name": (ONLY, read(offer(80, name="375ml")), GONE),
    "a half by caption": (ONLY, read(offer(80), body="<p>Half bottle: $80</p>"), GONE),
    "a half by sku": (read(offer(sku="A")), read(offer(80, sku="B")), GONE),
    "a half by link": (read(offer(url="?id=1")), read(offer(80, url="?id=2")), GONE),
    "a half by path": (
        read(offer(url=URL + "/52"), url=URL + "/52"),
        read(offer(80, url=URL + "/5"), url=URL + "/5"),
        GONE,
    ),
    "a half by number": (read(offer(url="/7-1-figeac")), read(offer(80, url="/7-2-figeac")), GONE),
    "a half by option": (read(offer(url="#/2-size-75_cl")), read(offer(80, url="#/3-size-37_5_cl")), GONE),
    "as low as": (ONLY, read(offer(80), body="<p>As low as $80.00</p>"), GONE),
    "a named half beside it": (ONLY, read(offer(80, name="375ml"), offer(110)), 110),
    "only the half, without its caption": (read(offer(), offer(80), body="<p>Half bottle $80"), read(offer(80)), GONE),
    "a case": (ONLY, read(offer(600), body="<p>Case of 6: $600</p>"), GONE),
    "in bond": (ONLY, read(offer(110, name="In Bond")), GONE),
    "a range, same price": (ONLY, read(span(80, 154)), 154),
    "a range": (ONLY, read(span(80, 150)), GONE),
    "from": (read(offer(sku="A")), read({"lowPrice": 80, "offerCount": 2, "priceCurrency": "USD", "sku": "A"}), GONE),
    "the end of a range": (read(span(154, 330)), read(span(120, 330)), 120),
    "a range gains a half": (read(span(154, 330)), read(span(80, 330)), GONE),
    "a range loses the bottle": (read(span(80, 154)), read(offer(80)), GONE),
    "unnamed, on sale": (UNNAMED, read(offer(110), offer(80)), 110),
    "unnamed, sold out": (UNNAMED, read(offer(**SOLD_OUT), offer(80)), None),
    "unnamed, removed": (UNNAMED, read(offer(80)), GONE),
    "unnamed, swapped": (UNNAMED, read(offer(80), offer(154)), 154),
    "unnamed, shifted": (UNNAMED, read(offer(80), offer(330)), GONE),
    "sku, swapped": (BY_SKU, read(offer(80, sku="B"), offer(70, sku="A")), 70),
    "sku, removed": (BY_SKU, read(offer(80, sku="B")), GONE),
    "size, alone": (BY_SIZE, read(offer(110, name="750 ml")), 110),
    "size, sold out": (BY_SIZE, read(offer(None, name="75cl", **SOLD_OUT), offer(330, name="Magnum")), None),
    "size, removed": (BY_SIZE, read(offer(110, name="Magnum")), GONE),
    "pounds": (ONLY, read(offer(110, priceCurrency="GBP")), labels.OTHER_CURRENCY),
    "no currency": (ONLY, read(offer(110, priceCurrency="")), labels.OTHER_CURRENCY),
    "two currencies": (read(offer(sku="A")), read(offer(99, sku="A", priceCurrency="GBP"), offer(140, sku="A")), 140),
    "another market": (ONLY, read(offer(110), url="https://shop.example/en-ca/figeac"), labels.OTHER_MARKET),
}


@pytest.mark.parametrize("case", LATER)
def test_the_pinned_variant_is_found_or_missing(case):
    first, later, expected = LATER[case]
    try:
        found = find_variant(pin(first), later)
    except MissingError as error:
        assert str(error) == expected
    else:
        assert (found.price if found.in_stock else None) == expected


@pytest.mark.parametrize(
    ("caption", "size_ml", "terms"),
    [
        ("Demi-bouteille : $154", 375, ""),
        ("Vendu par carton de 6 : $154", 750, "case_6"),
        ("$154 per bottle in a case of 6", 750, ""),
        ("$154 ($205.33 / 1 l)", 750, ""),
        ("$154 in bond", 750, "in_bond"),
    ],
)
def test_the_caption_of_a_price_adds_to_the_name(caption, size_ml, terms):
    reading = read(offer(), body=f"<p>{caption}</p>")
    bottle = read_bottle(reading.product, reading.product.selected)
    assert (bottle.name, bottle.vintage.year, bottle.size_ml, bottle.terms) == ("Château Figeac", 2015, size_ml, terms)


def test_only_the_page_can_vouch_for_a_variant():
    assert [is_unambiguous(pin(each)) for each in (ONLY, BY_SIZE)] == [True, True]
    unclear = (UNNAMED, BY_SKU, read(span(154, 330)), read(offer(eligibleQuantity={"minValue": 6})))
    assert not any(is_unambiguous(pin(each)) for each in unclear)


def test_the_unit_of_a_price_per_litre_is_not_the_size():
    variant = Variant(NAME, Decimal(154), "USD", in_stock=True, shown_as="$154.00, 205.33 / 1 l")
    assert read_bottle(PageProduct(NAME, (variant,)), variant).size_ml == 750
