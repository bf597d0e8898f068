"""A shop's product has one listing, whether it comes with an export, with the shop's list or with a webhook."""

import pytest

from pricing.listings import ending
from pricing.models import Listing
from pricing.sale_states import EndReason
from pricing.shop_systems import shop_products
from tests.helpers.cast import NOW
from tests.helpers.pricing.listed_products import PALMER, case, product, record, saved, sent

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
VARIANT, OTHER_VARIANT = "shopify/1/11", "shopify/1/12"
EXPORTED = {"id_": "SKU-1", "handle": "montrose/75cl"}
LISTED = {"id_": VARIANT, "system_id": VARIANT, "handle": "montrose/75cl"}
BOTH = EXPORTED | {"system_id": VARIANT}


def variant(*arguments, **fields):
    return product(*arguments, id_=VARIANT, **fields)


@pytest.mark.parametrize(
    ("columns", "row", "is_same"),
    [
        case("the list finds the export's handle", EXPORTED, variant(handle="montrose/75cl"), True),
        case("the export finds the list's handle", LISTED, sent(**EXPORTED), True),
        case("the list finds the system ID", BOTH, variant(handle="renamed/75cl"), True),
        case("a new product has got the handle", LISTED, product(id_="shopify/2/21", handle="montrose/75cl"), False),
        case("an export has another SKU for the handle", EXPORTED, sent(id_="SKU-2", handle="montrose/75cl"), False),
        case("the SKU and the bottle of an export", EXPORTED, variant(handle="renamed", sku="SKU-1"), True),
        case(
            "the same, with the usual size left out",
            EXPORTED | {"title": "Ch. Montrose 2016", "details": {"size": "75cl"}},
            variant(30, "Ch. Montrose 2016", sku="SKU-1"),
            True,
        ),
        case(
            "the SKU of another size",
            EXPORTED | {"title": "Ch. Montrose 2016", "details": {"size": "Magnum"}},
            variant(30, "Ch. Montrose 2016", sku="SKU-1"),
            False,
        ),
        case("the SKU of another wine", EXPORTED, variant(30, PALMER, sku="SKU-1"), False),
        case("the SKU of another variant", BOTH, product(id_=OTHER_VARIANT, sku="SKU-1"), False),
        case("the SKU is an ID in another price list", {"id_": "SKU-1"}, variant(sku="SKU-1"), False),
        case("the export repeats SKU and handle", BOTH, sent(**EXPORTED), True),
        case("the export gives the SKU to another variant", BOTH, sent(id_="SKU-1", handle="palmer/75cl"), False),
        case("the export renames what only it has", EXPORTED, sent(30, PALMER, id_="SKU-1", handle="palmer"), True),
        case("the export tells the first handle", BOTH | {"handle": ""}, sent(**EXPORTED), True),
    ],
)
def test_a_row_finds_the_listing_of_its_product_and_no_other(merchant, columns, row, is_same):
    listing = saved(**columns)
    found = shop_products.find_for_file(merchant, [row], now=NOW)
    assert found == ({row.source_id: listing} if is_same else {})
    assert (Listing.objects.get().source_id == row.source_id) is is_same


def test_a_listing_from_before_system_ids_is_found_by_its_source_id(merchant):
    listing = saved(id_=VARIANT)
    assert shop_products.lock_by_system_id(merchant, [VARIANT]) == {VARIANT: listing}
    assert shop_products.find_for_file(merchant, [sent(id_="SKU-1", system_id=VARIANT)], now=NOW) == {"SKU-1": listing}


def test_a_listing_with_the_id_of_an_export_is_found_by_its_system_id(merchant):
    listing = saved(**BOTH)
    assert shop_products.lock_by_system_id(merchant, [VARIANT]) == {VARIANT: listing}


@pytest.mark.parametrize(
    ("columns", "row", "handle"),
    [
        case("a new product", BOTH, product(id_="shopify/2/21", handle="montrose/75cl"), ""),
        case(
            "a new product with its SKU", BOTH, product(id_="shopify/2/21", handle="new", sku="SKU-1"), "montrose/75cl"
        ),
        case("another row of an export", EXPORTED, sent(id_="SKU-2", handle="montrose/75cl"), "montrose/75cl"),
    ],
)
def test_a_listing_loses_its_handle_only_to_a_new_product_that_has_it(merchant, columns, row, handle):
    saved(**columns)
    shop_products.find_for_file(merchant, [row], now=NOW)
    assert Listing.objects.values_list("source_id", "handle").get() == ("SKU-1", handle)


def test_two_rows_with_one_handle_do_not_share_a_listing(merchant):
    saved(**LISTED)
    saved(**EXPORTED)
    rows = [sent(**EXPORTED), sent(id_="SKU-2", handle="montrose/75cl")]
    assert shop_products.find_for_file(merchant, rows, now=NOW) == {"SKU-1": Listing.objects.get()}


def test_a_webhook_joins_the_copies_of_its_variant_and_finds_those_that_have_gone(merchant):
    saved(**LISTED)
    saved(**EXPORTED)
    saved(id_="SKU-2", handle="montrose/magnum", system_id=OTHER_VARIANT)
    saved(id_="SKU-3", handle="montrose/half")
    saved(id_="shopify/1/14")  # from before system IDs
    prices = [variant(handle="montrose/75cl")]
    found = shop_products.find_for_webhook(merchant, prices, removed="shopify/1/", handle="montrose", now=NOW)
    source_ids = {system_id: listing.source_id for system_id, listing in found.by_system_id.items()}
    assert source_ids == {VARIANT: "SKU-1", OTHER_VARIANT: "SKU-2", "shopify/1/14": "shopify/1/14"}
    assert found.only_exported == ["SKU-3"]


def test_an_exported_variant_that_a_webhook_has_has_not_gone(merchant):
    listing = saved(**EXPORTED)
    prices = [variant(handle="montrose/75cl")]
    found = shop_products.find_for_webhook(merchant, prices, removed="shopify/1/", handle="montrose", now=NOW)
    assert found == ({VARIANT: listing}, [])


def test_the_deletion_of_a_product_finds_a_listing_from_before_system_ids(merchant):
    listing = saved(id_=VARIANT)
    found = shop_products.find_for_webhook(merchant, [], removed="shopify/1/", handle="", now=NOW)
    assert found == ({VARIANT: listing}, [])


@pytest.mark.parametrize(
    ("earlier", "has_lapsed", "in_stock"),
    [
        case("the shop says that it has sold out", variant(in_stock=False), False, False),
        case("the shop sells it", variant(), False, True),
        case("only an export said that it has sold out", sent(id_=VARIANT, in_stock=False), False, True),
        case("its offer has only lapsed", variant(), True, True),
    ],
)
def test_an_exported_row_without_a_quantity_does_not_bring_back_what_has_sold_out(
    merchant, wine, earlier, has_lapsed, in_stock
):
    record(merchant, earlier)
    listing = Listing.objects.get()
    if has_lapsed:
        ending.end(merchant, [listing], EndReason.AWAITS_SHOP, at=None, now=NOW)
    [row] = shop_products.keep_sold_out(merchant, [sent(id_=VARIANT)], {VARIANT: listing})
    assert row.in_stock is in_stock
