"""Only a price for a listing's own wine is recorded."""

import pytest

from pricing.listings.results import KeptReason, find_kept_reason, make_observation
from pricing.models import Wine
from tests.helpers.cast import NOW
from tests.helpers.pricing.listed_products import MONTROSE, case, product, sent, stored

NAME = "Ch. Montrose"
WINE = Wine(id="wn_4417", name=NAME, vintage=2016, size_ml=750)
UNCLEAR = "Ch. Montrose 2016 OWC"


@pytest.mark.parametrize(
    ("new", "listing", "reason"),
    [
        case("the same details", sent(), stored(wine=WINE), None),
        case("a reworded title", sent(title="Montrose 2016 75cl"), stored(wine=WINE), None),
        case("an unclear size that a person has matched", sent(title=UNCLEAR), stored(title=UNCLEAR, wine=WINE), None),
        case("a size that has become unclear", sent(title=UNCLEAR), stored(wine=WINE), KeptReason.UNMATCHED),
        case("other terms", sent(title=f"{MONTROSE} in bond"), stored(wine=WINE), KeptReason.UNMATCHED),
        case("another vintage", sent(title=f"{NAME} 2017 75cl"), stored(wine=WINE), KeptReason.UNMATCHED),
        case("unclear and sold out", sent(title=UNCLEAR, in_stock=False), stored(wine=WINE), KeptReason.OUT_OF_STOCK),
        case("no price", sent(None), stored(wine=WINE), KeptReason.NO_PRICE),
        case("no currency", sent(currency=""), stored(wine=WINE), KeptReason.NO_CURRENCY),
        case("a retired wine", sent(), stored(wine=Wine(id="wn_1", retired_at=NOW)), KeptReason.RETIRED),
        case("set aside", sent(), stored(set_aside_at=NOW), KeptReason.SET_ASIDE),
        case("a shop's draft", product(None), stored(None), KeptReason.NO_PRICE),
        case("a shop's product with a price", product(), stored(), KeptReason.UNMATCHED),
        case("an unclear draft", product(None, UNCLEAR), stored(None, UNCLEAR), KeptReason.UNMATCHED),
        case("a row without a price or a wine", sent(None), stored(None), KeptReason.UNMATCHED),
    ],
)
def test_a_price_is_recorded_unless_there_is_a_reason_to_keep_it(new, listing, reason):
    assert find_kept_reason(listing, new) is reason


@pytest.mark.parametrize(
    ("title", "tax_of_list", "tax"),
    [
        case("as the list says", MONTROSE, "included", "included"),
        case("the listing's own words win", f"{MONTROSE} inc VAT", "excluded", "included"),
        case("a list says nothing about en primeur", f"{MONTROSE} en primeur", "included", ""),
    ],
)
def test_an_offer_says_whether_its_price_includes_tax(title, tax_of_list, tax):
    assert make_observation(stored(title=title, wine=WINE), sent(title=title, tax=tax_of_list)).tax == tax
