"""People can check a match by what the shop calls the wine."""

import pytest

from pricing.listings.shop_titles import load_titles
from tests.helpers.pricing.listed_products import case, saved

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.mark.parametrize(
    ("title", "producer", "quoted"),
    [
        case("the title lacks the producer", "Les Clos 2019", "Raveneau", "“Les Clos 2019” by Raveneau"),
        case("the title has it", "Raveneau Les Clos 2019", "Raveneau", "“Raveneau Les Clos 2019”"),
        case("the shop names itself", "Les Clos 2019", "Merchant X", "“Les Clos 2019”"),
    ],
)
def test_a_title_is_quoted_with_the_producer_that_it_lacks(merchant, wine, title, producer, quoted):
    saved(title=title, producer=producer, wine=wine)
    assert list(load_titles([wine.pk]).values()) == [quoted]
