"""Two listings of one product become one, with the newest price and what a person has decided."""

import pytest

from pricing.models import Listing
from pricing.shop_systems import joining
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.listed_products import MONTROSE, SOLD_OUT, case, only_offer, record, saved, sent

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
MATCHED, CHOSEN = "wn_4417", "wn_chosen"
BY_PERSON = {"wine_id": CHOSEN, "matched_by": "person"}
SET_ASIDE = {"set_aside_at": NOW, "hidden_at": NOW}
CASE = "Ch. Montrose 2016 6x75cl"


@pytest.mark.parametrize(
    ("older", "wine_id"),
    [
        case("the matcher's choice", {"wine_id": CHOSEN}, MATCHED),
        case("no wine", {}, MATCHED),
        case("no data yet", {"minutes": None}, MATCHED),
        case("a person's choice", BY_PERSON, CHOSEN),
        case("a person's choice for a case", BY_PERSON | {"title": CASE}, MATCHED),
        case("a person's choice for the last vintage", BY_PERSON | {"wine_id": "wn_2015", "vintage": 2015}, MATCHED),
        case("set aside", SET_ASIDE, None),
        case("the last vintage was set aside", SET_ASIDE | {"vintage": 2015}, MATCHED),
    ],
)
def test_a_persons_decision_about_an_older_copy_stays_if_it_is_the_same_bottle(merchant, wine, older, wine_id):
    cast.wine("chosen", name="La Dame de Montrose")
    cast.wine("2015", vintage=2015)
    joining.join(merchant, [saved(25, **older), saved(30, id_="2", minutes=1, wine=wine)], now=NOW)
    assert Listing.objects.values_list("wine", "price").get() == (wine_id, 30)


@pytest.mark.parametrize("minutes", [case("the export is older", -1), case("the export is newer", 1)])
def test_the_joined_listing_has_the_ids_of_both_the_export_and_the_shop(merchant, minutes):
    exported = saved(id_="SKU-1", handle="montrose", minutes=minutes)
    joining.join(merchant, [exported, saved(id_="shopify/1/11", system_id="shopify/1/11")], now=NOW)
    assert Listing.objects.values_list("source_id", "system_id", "handle").get() == (
        "SKU-1",
        "shopify/1/11",
        "montrose",
    )


@pytest.mark.parametrize(
    ("title", "currency", "old_price", "new_price", "offer"),
    [
        case("a rise", MONTROSE, "USD", 25, 30, 30),
        case("a small rise in euros", MONTROSE, "EUR", 25, "25.50", 25.5),
        case("a drop waits for the next data", MONTROSE, "USD", 25, 20, 25),
        case("so does the drop of a case", CASE, "USD", 150, 120, 150),
        case("sold out", MONTROSE, "USD", 25, None, SOLD_OUT),
    ],
)
def test_joining_ends_a_price_that_is_too_low_and_announces_no_drop(
    merchant, wine, title, currency, old_price, new_price, offer
):
    record(merchant, sent(old_price, title, currency=currency))
    saved(new_price, title, id_="2", minutes=1, currency=currency, wine=wine)
    joining.join(merchant, list(Listing.objects.all()), now=NOW)
    assert only_offer() == offer
