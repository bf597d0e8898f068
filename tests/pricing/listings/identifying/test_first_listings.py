"""A product that is new to us finds a known wine, adds one, or gets the reason why it has none."""

from decimal import Decimal

import pytest

from pricing import labels
from pricing.listings.identifying.identify import Identifier, Item
from pricing.listings.identifying.known_producers import is_by_known_producer
from pricing.listings.identifying.known_wines import KnownWines
from pricing.models import Merchant
from pricing.names.keys import MAX_SAME
from pricing.names.listed import read_listing
from pricing.names.matching import Description, KnownWine
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.identified import product, sell
from tests.helpers.pricing.observed import load_rates

NEW = "a new wine"


def identify(*products, default_size_ml=750):
    """Returns the ID of each product's wine, NEW, or why it has none."""
    identifier = Identifier(Merchant(pk="mch_b", name="Shop b", default_size_ml=default_size_ml), now=NOW)
    sent = [each.price for each in products]
    results = []
    for found in identifier.identify([Item(each.source_id, each.listed, each.price, each.currency) for each in sent]):
        wine_id = NEW if found.wine in identifier.changes.new_wines else found.wine and found.wine.id
        results.append(wine_id or found.unlisted or found.unmatched)
    return results


@pytest.mark.slow
@pytest.mark.usefixtures("db")
@pytest.mark.parametrize(
    ("title", "wine_id", "default_size_ml", "expected"),
    [
        pytest.param("Montrose", "wn_unknown", 750, labels.UNKNOWN_WINE_ID, id="an unknown wine"),
        pytest.param("Montrose", "wn_retired", 750, labels.UNKNOWN_WINE_ID, id="a retired wine"),
        pytest.param(
            "Montrose 2017", "wn_bottle", 750, "The listing’s vintage is 2017, but the wine’s is 2016.", id="a year"
        ),
        pytest.param("Montrose OWC", "wn_bottle", 750, read_listing("Montrose OWC").unclear, id="an unknown number"),
        pytest.param("Montrose Magnum", "wn_magnum", 750, "wn_magnum", id="its own size beats the default"),
        pytest.param("Montrose", "wn_magnum", None, "wn_magnum", id="no size at all"),
        pytest.param(
            "Montrose", "wn_magnum", 750, "The listing is a 750 ml bottle, but the wine is 1500 ml.", id="a size"
        ),
    ],
)
def test_a_wine_id_counts_unless_something_contradicts_it(title, wine_id, default_size_ml, expected):
    cast.wine("bottle")
    cast.wine("magnum", size_ml=1500)
    cast.wine("retired", retired_at=NOW)
    assert identify(product(title, wine_id=wine_id), default_size_ml=default_size_ml) == [expected]


@pytest.mark.slow
@pytest.mark.usefixtures("db")
@pytest.mark.parametrize(
    ("known", "title", "expected"),
    [
        pytest.param(None, "Orvane Talmore", labels.MAYBE_NOT_A_WINE, id="no sign of wine"),
        pytest.param({"vintage": 2019}, "Orvane Talmore", NEW, id="we know a vintage of it"),
        pytest.param({"vintage_unknown": True}, "Orvane Talmorre", NEW, id="nearly a wine's name"),
        pytest.param(
            {"vintage": 2019, "retired_at": NOW}, "Orvane Talmore 2019", labels.WINE_RETIRED, id="a retired wine"
        ),
        pytest.param(None, "Orvane Talmore Merlot 6x75cl", labels.MAYBE_MIXED_CASE, id="a case without a year"),
        pytest.param({"vintage": 2019}, "Orvane Talmore 6x75cl", NEW, id="such a case of a wine that we know"),
        pytest.param(None, "Orvane Reserva Especial 2008/2009/2010 Rioja", NEW, id="three vintages in one bottle"),
        pytest.param({}, "Orvane Talmore NV", "wn_1", id="a still wine without a vintage"),
        pytest.param(
            {"vintage": 2019, "vintage_unknown": True}, "Orvane Talmore 2019", "wn_1", id="its year was filled in"
        ),
    ],
)
def test_a_product_gets_a_wine_only_if_it_surely_is_one(known, title, expected):
    if known is not None:
        facts = {"name": "Orvane Talmore", "producer": "", "vintage": None, "region": ""}
        cast.described(cast.wine("1", **facts | known))
    assert identify(product(title)) == [expected]


@pytest.mark.slow
@pytest.mark.usefixtures("db")
@pytest.mark.parametrize(
    ("case", "bottle_price", "expected"),
    [
        pytest.param("(OWC 6)", None, labels.CASE_PRICE_UNCHECKED, id="nothing to compare"),
        pytest.param("(OWC 6)", 62, labels.CASE_PRICE_UNCLEAR, id="a bottle costs as much"),
        pytest.param("(OWC 6)", 11, "its wine", id="a bottle costs a sixth"),
        pytest.param("6 x 75cl OWC", None, NEW, id="the title says what is sold"),
    ],
)
def test_a_price_under_an_original_case_needs_another_price(case, bottle_price, expected):
    known = sell(product("Château Lestage 2018", bottle_price)) if bottle_price else []
    assert identify(product(f"Château Lestage 2018 {case}", 62)) == (known if expected == "its wine" else [expected])


@pytest.mark.slow
@pytest.mark.usefixtures("db")
def test_a_wine_needs_a_name():
    assert identify(product("2019 75cl", category="Red wine")) == [labels.NAME_MISSING]


@pytest.mark.slow
@pytest.mark.usefixtures("db")
@pytest.mark.parametrize(
    ("size", "default_size_ml", "is_same"),
    [
        pytest.param("75cl", None, True, id="it states its size"),
        pytest.param("", 750, True, id="its shop has a default size"),
        pytest.param("", None, False, id="it may be a larger bottle"),
    ],
)
def test_thrice_the_price_is_the_same_wine_only_if_we_know_the_size(size, default_size_ml, is_same):
    [wine_id] = sell(product("Hollin Swan 2020", 30))
    costly = product("Hollin Swan 2020", 90, size=size)
    assert identify(costly, default_size_ml=default_size_ml) == [wine_id if is_same else NEW]


@pytest.mark.slow
@pytest.mark.usefixtures("db")
@pytest.mark.parametrize(
    ("euros", "is_same"), [pytest.param(20, True, id="a near price"), pytest.param(300, False, id="far off")]
)
def test_a_price_in_another_currency_tells_namesakes_apart(euros, is_same):
    load_rates(NOW.date().isoformat(), USD=Decimal("1.10"))
    [wine_id] = sell(product("Château Lestage 2018", 20))
    namesake = product("Château Lestage 2018", euros, currency="EUR")
    without_price = product("Hollin Swan 2020", None, id_="2", currency="EUR")
    assert identify(namesake, without_price) == [wine_id if is_same else NEW, NEW]


def test_a_wine_with_many_listings_hides_no_other_wine_of_its_name():
    described = Description("Hollin Swan", None, 750)
    known, wines = KnownWines(), [KnownWine(id_, described.facts, None, True, 750) for id_ in ("wn_1", "wn_2")]
    for wine in [wines[0]] * MAX_SAME + [wines[1]]:
        known.index(wine, described.keys.stored)
    assert list(known.near(described)) == wines


@pytest.mark.parametrize(
    ("title", "is_wine"),
    [
        pytest.param("Veuve Clicquot Rich 750 ml", True, id="the producer comes first"),
        pytest.param("Scented candle inspired by Veuve Clicquot 750 ml", False, id="it comes later"),
        pytest.param("Gonzalez Byass Soberano 750 ml", False, id="a maker of sherry distils too"),
    ],
)
def test_a_producer_alone_makes_a_bottle_wine(title, is_wine):
    assert is_by_known_producer(read_listing(title)) is is_wine
