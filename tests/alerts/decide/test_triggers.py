"""A message says which alert or offer to evaluate, or is refused."""

from decimal import Decimal

import pytest

from alerts.decide.triggers import read_trigger
from alerts.events import ALERT_CREATED
from jobs.errors import PermanentError
from jobs.messages import Message, dumps
from pricing.events import OFFER_RETURNED, OFFER_WITHDRAWN, AvailabilityChanged
from tests.helpers.alerts.situations import WINE
from tests.helpers.pricing.pasts import NOW


def read(type_, body):
    return read_trigger(Message(1, 1, "evt_1", type_, WINE, dumps(body), None, NOW.isoformat(), 1))


def read_availability(type_, **fields):
    event = AvailabilityChanged("evt_1", type_, WINE, "Wine", "mch_a", Decimal(150), NOW, **fields)
    return read(type_, event.as_message().body).offer


@pytest.mark.parametrize(
    "body", [pytest.param({"wine_id": WINE}, id="no alert"), pytest.param({"alert_id": 1}, id="no wine")]
)
def test_a_check_without_its_alert_or_wine_is_refused(body):
    with pytest.raises(PermanentError, match="alert_id and wine_id required"):
        read(ALERT_CREATED, body)


def test_a_return_at_another_price_names_the_event_of_that_price():
    assert read_availability(OFFER_RETURNED, price_event_id="evt_price").price_event_id == "evt_price"


def test_the_end_of_an_offer_is_no_first_price():
    assert not read_availability(OFFER_WITHDRAWN).is_first_price
