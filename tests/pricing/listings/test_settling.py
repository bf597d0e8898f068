"""Several listings of one wine are one offer, at the lowest price that we can believe."""

import pytest
from django.db import IntegrityError, transaction

from pricing import callbacks
from pricing.events import LATE_PRICE_OBSERVED
from pricing.listings import ending
from pricing.listings.results import KeptReason
from pricing.listings.rivals import are_two_products
from pricing.models import AnyOffer, Listing, ListWait, Wine
from pricing.offers.services import record_observations
from pricing.price_rules import PriceVerdict
from pricing.sale_states import EndReason
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.listed_products import (
    LAPSED,
    MONTROSE,
    PALMER,
    PRODUCT,
    SOLD_OUT,
    at,
    case,
    describe_offer,
    only_offer,
    product,
    record,
    record_rows,
    saved,
    sent,
)
from tests.helpers.pricing.observed import published, seen

SECOND = "woocommerce/2"
NET, GROSS = {"tax": "excluded"}, {"tax": "included"}


def offers_by_terms():
    return {offer.terms: describe_offer(offer) for offer in AnyOffer.objects.all()}


@pytest.mark.parametrize(
    ("one", "other", "are_apart"),
    [
        case(
            "two system IDs with one handle",
            Listing(system_id="1", handle="a"),
            Listing(system_id="2", handle="a"),
            True,
        ),
        case(
            "one system ID with two handles",
            Listing(system_id="1", handle="a"),
            Listing(system_id="1", handle="b"),
            False,
        ),
        case(
            "an export's row with the handle",
            Listing(system_id="1", handle="a"),
            Listing(system_id="", handle="a"),
            False,
        ),
        case(
            "an export's row with another handle",
            Listing(system_id="1", handle="a"),
            Listing(system_id="", handle="b"),
            True,
        ),
        case(
            "a row of another price list", Listing(system_id="1", handle="a"), Listing(system_id="", handle=""), False
        ),
    ],
)
def test_two_listings_are_two_products_only_if_their_ids_say_so(one, other, are_apart):
    assert are_two_products(one, other) is are_two_products(other, one) is are_apart


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rows", "offers"),
    [
        case("only without tax", [sent(25, details=NET)], {"": 25}),
        case("with and without", [sent(25, details=NET), sent(30, id_="2", details=GROSS)], {"ex_vat": 25, "": 30}),
        case("without, and unstated", [sent(25, details=NET), sent(30, id_="2")], {"ex_vat": 25, "": 30}),
        case(
            "en primeur with and without",
            [sent(25, f"{MONTROSE} en primeur", details=NET), sent(30, f"{MONTROSE} en primeur", id_="2")],
            {"en_primeur": 25},
        ),
    ],
)
def test_a_price_without_tax_does_not_hide_the_one_that_people_pay(merchant, wine, rows, offers):
    record_rows(merchant, *rows)
    assert offers_by_terms() == offers


@pytest.mark.slow
def test_rows_without_a_wine_are_not_taken_for_one_wine_with_and_without_tax(merchant, wine):
    unknown = [sent(25, PALMER, id_="2", details=NET), sent(30, "Ch. Talbot 2016", id_="3", details=GROSS)]
    record_rows(merchant, sent(details=GROSS), *unknown)
    assert Listing.objects.get(source_id="2").terms == ""


@pytest.mark.slow
@pytest.mark.parametrize(("make", "take"), [case("rows", sent, record_rows), case("products", product, record)])
@pytest.mark.parametrize(
    ("details", "tax_of_list"),
    [case("the cheaper one states its tax", GROSS, "excluded"), case("the list states it", {}, "included")],
)
def test_a_dearer_listing_leaves_the_offer_its_price_and_its_tax(merchant, wine, make, take, details, tax_of_list):
    take(merchant, make(25, details=details))
    take(merchant, make(30, id_=SECOND, minutes=1, tax=tax_of_list))
    assert AnyOffer.objects.values_list("price_usd", "tax").get() == (25, "included")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("quantity", "counted_at", "since"), [case("an earlier count", 6, at(-5), at(-5)), case("none", None, None, at(0))]
)
def test_the_stock_of_an_offer_is_that_of_its_cheapest_row(merchant, wine, monkeypatch, quantity, counted_at, since):
    saved(25, wine=wine, in_file=True, price_digest=1, quantity=quantity, counted_at=counted_at)
    counts = {}
    monkeypatch.setattr(callbacks, "count_stock", lambda **arguments: counts.update(arguments["counts"]))
    record_rows(merchant, sent(30, id_="2", quantity=12))
    assert (counts[wine.pk].price, counts[wine.pk].quantity, counts[wine.pk].since) == (25, quantity, since)


@pytest.mark.slow
def test_a_late_row_only_goes_into_the_history_while_the_other_rows_count(merchant, wine):
    cast.wine("palmer", name="Ch. Palmer", producer="Château Palmer")
    record(merchant, sent(30, minutes=1))
    late, current = record_rows(merchant, sent(25), sent(40, PALMER, id_="2"))
    assert (late.outcome.verdict, current.outcome.verdict) == (PriceVerdict.STALE, PriceVerdict.APPLIED)


@pytest.mark.slow
def test_the_late_price_of_a_product_goes_into_the_history_as_it_was_sent(merchant, wine):
    record(merchant, product(25), product(30, id_=SECOND))
    record(merchant, product(35, id_=SECOND, minutes=-1))
    assert [each["body"]["new_price_usd"] for each in published() if each["type"] == LATE_PRICE_OBSERVED] == [35]


@pytest.mark.slow
def test_a_row_takes_over_an_offer_that_an_earlier_row_of_its_file_has_ended(merchant, wine):
    record_rows(merchant, sent(25, minutes=-1))
    record_rows(merchant, sent(25, in_stock=False))
    record_rows(merchant, sent(30, id_="2"), first_row=2)
    assert only_offer() == 30


@pytest.mark.slow
@pytest.mark.parametrize(
    ("other", "offer"),
    [
        case("another product", product(30, id_=SECOND, minutes=-1), 30),
        case("a row of a price list, which may be its copy", sent(30, minutes=-1), SOLD_OUT),
    ],
)
def test_only_another_product_takes_over_the_offer_of_a_sold_out_one(merchant, wine, other, offer):
    record(merchant, other)
    record(merchant, product(25))
    record(merchant, product(25, minutes=1, in_stock=False))
    assert only_offer() == offer


@pytest.mark.slow
def test_a_product_that_has_taken_over_an_offer_changes_it_with_its_next_price(merchant, wine):
    record(merchant, product(25, minutes=-9), product(30, id_=SECOND, minutes=-9))
    record(merchant, product(25, minutes=-5, in_stock=False))
    record(merchant, product(35, id_=SECOND, minutes=-2))
    assert only_offer() == 35


@pytest.mark.slow
def test_no_listing_takes_over_the_offer_of_a_retired_wine(merchant, wine):
    record(merchant, product(25), product(30, id_=SECOND))
    Wine.objects.update(retired_at=NOW)
    record(merchant, product(25, minutes=1, in_stock=False))
    assert only_offer() != 30


@pytest.mark.slow
@pytest.mark.parametrize(
    ("in_stock", "kept"), [case("a price", True, KeptReason.ASKING_SHOP), case("none", False, KeptReason.OUT_OF_STOCK)]
)
def test_a_lapsed_offer_waits_for_the_answer_about_its_product_whatever_another_says(merchant, wine, in_stock, kept):
    record(merchant, product(25), product(30, id_=SECOND))
    ListWait.objects.create(merchant=merchant, system_id=PRODUCT, began_at=NOW)
    ending.end(merchant, [Listing.objects.get(source_id=PRODUCT)], EndReason.AWAITS_SHOP, at=None, now=NOW)
    [result] = record(merchant, product(29, id_=SECOND, minutes=1, in_stock=in_stock))
    assert (result.kept, only_offer()) == (kept, LAPSED)


@pytest.mark.slow
@pytest.mark.parametrize(
    "late",
    [
        case("sold out", product(25, minutes=1, in_stock=False)),
        case("another vintage", product(25, "Ch. Montrose 2017", minutes=1)),
    ],
)
def test_no_offer_outlives_its_listings_whatever_the_order_of_their_news(merchant, wine, late):
    record(merchant, product(25))
    record(merchant, product(30, id_=SECOND, minutes=2))  # confirms the offer at 25
    record(merchant, product(30, id_=SECOND, minutes=3, in_stock=False))
    record(merchant, late)
    assert AnyOffer.objects.values_list("state", "reason").get(wine=wine) == ("out_of_stock", "sold_out")


@pytest.mark.slow
def test_a_late_price_makes_no_offer_of_a_product_that_has_sold_out_since(merchant, wine):
    record(merchant, product(25, minutes=2, in_stock=False))
    [result] = record(merchant, product(25, minutes=1))
    assert (result.outcome.verdict, AnyOffer.objects.count()) == (PriceVerdict.STALE, 0)


@pytest.mark.slow
@pytest.mark.parametrize(("minutes", "offer"), [case("before the API's", 1, 28), case("after it", 3, SOLD_OUT)])
def test_a_listing_ends_a_price_from_the_api_only_if_it_is_newer(merchant, wine, minutes, offer):
    record(merchant, product(25))
    record_observations(merchant=merchant, observations=[seen("28", at(2))], attributes={}, now=NOW)
    record(merchant, product(25, minutes=minutes, in_stock=False))
    assert only_offer() == offer


@pytest.mark.slow
def test_the_end_of_one_listing_does_not_lower_the_offer_to_an_old_one(merchant, wine):
    saved(20, id_="kept", minutes=-9, wine=wine)
    record_rows(merchant, sent(25), sent(30, id_="2"))
    record_rows(merchant, sent(25, minutes=1, in_stock=False))
    assert only_offer() == 30


@pytest.mark.slow
@pytest.mark.parametrize("reason", [EndReason.DELETED, EndReason.ROW_UNREADABLE])
def test_a_listing_keeps_its_last_price_and_gives_its_offer_its_state_and_reason(merchant, wine, reason):
    record(merchant, sent(25))
    ending.end(merchant, ending.lock(merchant, ["1"]), reason, at=at(1), now=NOW)
    columns = ("state", "reason", "state_since", "price", "last_price")
    assert Listing.objects.values_list(*columns).get() == (reason.state, reason, at(1), None, 25)
    assert AnyOffer.objects.values_list("state", "reason").get() == (reason.state, reason)

    record(merchant, sent(26, minutes=2))
    assert Listing.objects.values_list(*columns).get() == ("on_sale", "", at(2), 26, None)
    assert AnyOffer.objects.values_list("state", "reason").get() == ("on_sale", "")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "columns"),
    [
        case("a listing on sale with a reason", Listing, {"reason": "missing"}),
        case("a listing on sale with a last price", Listing, {"last_price": 9}),
        case("an ended listing without a reason", Listing, {"state": "unconfirmed", "price": None}),
        case("an unknown state", Listing, {"state": "lapsed", "reason": "missing", "price": None}),
        case("an offer on sale with a reason", AnyOffer, {"reason": "missing"}),
        case("an ended offer without a reason", AnyOffer, {"state": "out_of_stock", "withdrawn_at": NOW}),
    ],
)
def test_the_database_refuses_columns_that_contradict_the_state(merchant, wine, model, columns):
    record(merchant, sent())
    with pytest.raises(IntegrityError, match="_state"), transaction.atomic():
        model.objects.update(**columns)
