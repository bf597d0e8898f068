"""Two merchants write the price of one wine at the same time: message ids ascend in the order of commits."""

from datetime import timedelta
from decimal import Decimal

import pytest

from pricing.models import AnyOffer
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.observed import published, seen
from tests.helpers.pricing.writers import Writer, until, waiting_for_a_lock
from tests.helpers.time_limits import WAIT_TIMEOUT

pytestmark = pytest.mark.django_db(transaction=True)


def test_the_second_writer_of_a_wine_draws_its_message_id_after_the_first_has_committed(merchant, wine):
    first = Writer(merchant, seen("189.00"))
    assert first.recorded.wait(WAIT_TIMEOUT)
    second = Writer(cast.merchant("083", "Merchant Y"), seen("150.00"))
    until(lambda: waiting_for_a_lock() == 1, "the second writer to wait for the wine")
    assert not second.recorded.is_set()
    first.finish()
    second.finish()
    assert [message["body"]["merchant_id"] for message in published()] == ["mch_082", "mch_083"]


def test_the_second_writer_of_an_offer_sees_what_the_first_committed_while_it_waited(merchant, wine):
    first = Writer(merchant, seen("189.00"))
    assert first.recorded.wait(WAIT_TIMEOUT)
    second = Writer(merchant, seen("150.00", NOW + timedelta(minutes=1)))
    until(lambda: waiting_for_a_lock() == 1, "the second writer to wait for the wine")
    first.finish()
    second.finish()
    assert published()[1]["body"]["old_price_usd"] == Decimal("189.00")
    assert AnyOffer.objects.get().price_usd == Decimal("150.00")


def test_writers_of_different_wines_do_not_wait_for_each_other(merchant, wine):
    cast.wine("1")
    first = Writer(merchant, seen("189.00"))
    assert first.recorded.wait(WAIT_TIMEOUT)
    second = Writer(merchant, seen("150.00", wine_id="wn_1"))
    assert second.recorded.wait(WAIT_TIMEOUT)
    second.finish()
    first.finish()
    assert len(published()) == 2


@pytest.mark.slow
def test_batches_in_opposite_order_do_not_deadlock(merchant, wine):
    numbers = [str(number) for number in range(30)]
    for number in numbers:
        cast.wine(number)
    other = cast.merchant("083", "Merchant Y")
    for turn in range(5):
        at = NOW + timedelta(minutes=turn)
        up = Writer(merchant, *[seen(f"{100 + turn}.00", at, f"wn_{number}") for number in numbers])
        down = Writer(other, *[seen(f"{200 + turn}.00", at, f"wn_{number}") for number in reversed(numbers)])
        up.may_commit.set()
        down.finish()
        up.finish()
    assert len(published()) == 2 * 5 * 30
