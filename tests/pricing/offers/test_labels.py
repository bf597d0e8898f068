"""What pages say beside a price."""

from datetime import timedelta

import pytest

from pricing.offers import labels
from tests.helpers.cast import NOW


@pytest.mark.parametrize(
    ("terms", "tax", "is_untaxed", "texts"),
    [
        pytest.param("", "included", False, ("", "with tax"), id="with VAT"),
        pytest.param("", "excluded", True, ("without VAT", ""), id="without VAT"),
        pytest.param("", "excluded", False, ("", "without sales tax"), id="where all prices lack the sales tax"),
        pytest.param("in_bond", "excluded", True, ("in bond", ""), id="in bond"),
    ],
)
def test_the_tax_of_a_price_is_named_once(terms, tax, is_untaxed, texts):
    described = labels.describe_terms(terms, is_untaxed=is_untaxed), labels.describe_tax(tax, is_untaxed=is_untaxed)
    assert described == texts


@pytest.mark.parametrize(("age", "is_named"), [(timedelta(days=3), False), (timedelta(days=3, seconds=1), True)])
def test_the_day_of_an_offer_is_named_once_it_is_over_three_days_old(age, is_named):
    assert (labels.last_seen_day(NOW - age, now=NOW) is not None) is is_named
