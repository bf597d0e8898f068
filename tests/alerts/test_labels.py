"""The texts about alerts that depend on the kind of alert, a number or a date."""

from datetime import datetime
from decimal import Decimal
from zoneinfo import ZoneInfo

import pytest
from django.utils import timezone

from alerts import labels
from alerts.models import Alert
from winecellar.templatetags.cellar import in_money


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("back", "We’ll email you again when it sells out and comes back."),
        (
            "threshold",
            "We’ll email you each time this wine reaches your price, "
            "and if it is then reduced, drops another 5%, or is back after a month out of stock.",
        ),
        (
            "any",
            "We’ll email you whenever this wine arrives, "
            "is reduced, drops another 5%, or is back after a month out of stock.",
        ),
    ],
)
def test_only_alerts_about_prices_promise_an_email_at_a_further_drop(kind: str, text: str) -> None:
    assert labels.notify_again(Alert(kind=kind, wine_id="wn_4417")) == text


@pytest.mark.parametrize(("days", "text"), [(1, "Lowest price in 1 day"), (90, "Lowest price in 90 days")])
def test_a_new_low_names_its_days(days: int, text: str) -> None:
    assert labels.condition(Alert(kind="low", low_days=days)) == text


def test_emails_write_amounts_as_pages_do() -> None:
    alert = Alert(kind="threshold", target=Decimal("15000.00"), currency="JPY")
    assert labels.condition(alert) == f"{in_money(alert.target, alert.currency)} or less" == "¥15,000 or less"


def test_the_last_day_is_right_when_clocks_change() -> None:
    berlin = ZoneInfo("Europe/Berlin")
    with timezone.override(berlin):  # 28 March 2027 has 23 hours
        last = labels.last_day(Alert(expires_at=datetime(2027, 3, 29, tzinfo=berlin)))
    assert str(last) == "2027-03-28"
