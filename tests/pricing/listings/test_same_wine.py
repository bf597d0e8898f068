"""New details of a listing are either its wine's or another's, and only a price for its wine is recorded."""

import pytest

from pricing.listings import state
from pricing.listings.results import KeptReason, find_kept_reason, make_observation
from pricing.listings.typos import differ_by_typo
from pricing.models import Wine
from pricing.names.listed import read_listing
from tests.helpers.cast import NOW
from tests.helpers.pricing.listed_products import MONTROSE, PALMER, case, product, sent, stored

NAME = "Ch. Montrose"
WINE = Wine(id="wn_4417", name=NAME, vintage=2016, size_ml=750)
UNCLEAR = "Ch. Montrose 2016 OWC"


@pytest.mark.parametrize(
    ("one", "other", "is_typo"),
    [
        case("a missing letter", "chateau montrose", "chateau montrse", True),
        case("swapped letters in five", "rioja alta", "rioaj alta", True),
        case("a letter in a short word", "cuvee viii", "cuvee vii", False),
        case("two letters", "chateau latour", "chateau latuer", False),
        case("a number in place of a letter", "cuvee lotsa", "cuvee lots1", False),
        case("a letter in place of a number", "cuvee lots1", "cuvee lotsa", False),
        case("slips in two words", "chateau montrose", "chateu montrse", False),
        case("a further word", "chateau montrose", "chateau montrse blanc", False),
        case("no change", "chateau montrose", "chateau montrose", False),
    ],
)
def test_a_typo_is_one_slip_in_one_long_word(one, other, is_typo):
    assert differ_by_typo(one, other) is is_typo


@pytest.mark.parametrize(
    ("new", "old", "is_other"),
    [
        case("the same details", read_listing(MONTROSE), stored(), False),
        case("the words in another order", read_listing("Montrose, Ch. 2016 75cl"), stored(), False),
        case("a corrected typo", read_listing(MONTROSE), stored(title="Ch. Montrsoe 2016 75cl"), False),
        case("another name", read_listing(PALMER), stored(), True),
        case("other terms", read_listing(f"{MONTROSE} in bond"), stored(), True),
        case(
            "a producer in a field, beside the same name",
            read_listing("Chablis 2020", producer="Raveneau"),
            stored(title="Chablis 2020"),
            False,
        ),
        case("no field for the vintage", read_listing(NAME), stored(title=NAME, details={"vintage": "2016"}), False),
        case(
            "another vintage in the field",
            read_listing(NAME, vintage="2017"),
            stored(title=NAME, details={"vintage": "2016"}),
            True,
        ),
        case("the title has lost its vintage", read_listing(NAME), stored(title=f"{NAME} 2016"), True),
        case("no field for the size", read_listing(NAME), stored(title=NAME, details={"size": "Magnum"}), False),
        case(
            "another size in the field",
            read_listing(NAME, size="75cl"),
            stored(title=NAME, details={"size": "Magnum"}),
            True,
        ),
        case("the title has lost its size", read_listing(NAME), stored(title=f"{NAME} Magnum"), True),
    ],
)
def test_details_contradict_a_listing_only_if_they_are_surely_another_wines(new, old, is_other):
    assert state.contradicts(new, old) is is_other


@pytest.mark.parametrize(
    ("new", "earlier", "basis", "tax"),
    [
        case("in bond", read_listing(NAME), read_listing(NAME, terms="in bond"), "in_bond", "excluded"),
        case("en primeur", read_listing(NAME), read_listing(NAME, terms="en primeur"), "en_primeur", ""),
        case("with VAT", read_listing(NAME), read_listing(NAME, tax="included"), "", "included"),
        case("the title has lost “en primeur”", read_listing(NAME), read_listing(f"{NAME} en primeur"), "", ""),
        case("the title has lost “inc VAT”", read_listing(NAME), read_listing(f"{NAME} inc VAT"), "", ""),
        case(
            "new terms win",
            read_listing(f"{NAME} in bond"),
            read_listing(NAME, terms="en primeur", tax="included"),
            "in_bond",
            "excluded",
        ),
    ],
)
def test_terms_beside_the_price_stay_when_a_source_lacks_that_place(new, earlier, basis, tax):
    listed = state.keep_suffix(new, earlier)
    assert (listed.basis, listed.tax) == (basis, tax)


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
