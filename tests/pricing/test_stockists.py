"""Only the time in which we have tried to read a shop counts against it."""

from datetime import timedelta

import pytest

from jobs.incidents.rules import Downtimes
from pricing.stockists import Stockist, Trouble
from pricing.times import WEEK
from tests.helpers.cast import NOW


@pytest.mark.parametrize(
    ("days", "days_off", "failures", "is_out"),
    [(7, 0, 8, True), (6, 0, 50, False), (20, 0, 3, False), (20, 17, 8, False), (20, 19, 20, True)],
)
def test_a_shop_is_out_after_a_week_of_attempts(days, days_off, failures, is_out):
    since = NOW - timedelta(days=days)
    stockist = Stockist("mch_1", "Shop", since, trouble=Trouble.UNREADABLE, trouble_since=since, failures=failures)
    assert stockist.is_out_for(WEEK, Downtimes([(NOW - timedelta(days=days_off), NOW)]), now=NOW) is is_out
