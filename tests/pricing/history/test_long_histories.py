"""The work of rebuilding a wine's daily prices, as after a correction, grows only as fast as its history."""

import pytest

from pricing.history import daily_store
from pricing.models import Availability
from tests.helpers.cast import merchant, wine
from tests.helpers.pages.cellar import asked, days_ago
from tests.helpers.rows_read import counting_rows


@pytest.mark.slow
@pytest.mark.django_db
def test_a_withdrawal_does_not_read_the_prices_before_it():
    def rows_read_for(days):
        shop, sold = merchant(), wine(str(days))
        for day in range(days, 0, -1):
            asked("40.00", days=day, by=shop, of=sold)
            Availability.objects.create(wine=sold, merchant_id=shop.pk, observed_at=days_ago(day - 0.5))
        with counting_rows() as rows:
            daily_store.rebuild([sold.pk])
        return rows.total()

    few, many = rows_read_for(10), rows_read_for(100)
    assert many < 15 * few
