"""Tests the demo's verification against the real workers when prices change before an email is sent."""

import random
from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail

from alerts.models import Notification
from jobs.worker.worker import drain
from tests.alerts.test_availability import observe_price, withdraw_offer
from tests.cast import NOW, alert
from winecellar.demo.report import queries
from winecellar.demo.runner.run import verify_run
from winecellar.demo.stubs.mail_store import ReceivedEmail

pytestmark = pytest.mark.django_db(transaction=True)
WORKERS = {"match": "alert-matching", "send": "notification-delivery"}
MERCHANTS = {"a": "082", "b": "083"}


class Scenario:
    """Runs steps for one user's alerts: `a95` is merchant a's price, `a-` ends its offer, `match` and `send` work."""

    def __init__(self, *targets):
        for target in targets:
            alert(target)
        self.minutes = 0
        self.play("a120 b130 match")
        self.before = queries.take_snapshot()

    def play(self, steps):
        for step in steps.split():
            self.minutes += 1
            if step in WORKERS:
                drain([WORKERS[step]])
            elif step[1:] == "-":
                withdraw_offer(self.minutes, at=MERCHANTS[step[0]])
            else:
                observe_price(step[1:], self.minutes, at=MERCHANTS[step[0]])
        return self

    def verify(self):
        self.play("match send")
        emails = [
            ReceivedEmail(NOW, int(headers["X-Winecellar-Alert-ID"]), headers["X-Winecellar-Event-ID"], "", "", "")
            for headers in (email.extra_headers for email in mail.outbox)
        ]
        return verify_run(self.before, acknowledged=[], emails=emails)


@pytest.fixture(autouse=True)
def _no_cooldown(settings):
    settings.ALERT_COOLDOWN = timedelta(0)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "sent_prices"),
    [
        pytest.param("a95 match a120 send match a99", [99], id="price rose"),
        pytest.param("a95 match a120 match send a99", [99], id="price rose and matching was first"),
        pytest.param("a95 match a- send match a95", [95], id="sold out and back at the unsent price"),
        pytest.param("a95 match a80 match send", [80], id="newer notification"),
        pytest.param("a95 match b80 send", [80], id="repriced down"),
        pytest.param("a80 match a99 send match a90", [99, 90], id="repriced up"),
        pytest.param("a95 match send a80 match a94 send match a89", [95, 89], id="further fall withdrawn"),
    ],
)
def test_a_justified_change_passes_and_a_lost_email_after_it_fails(steps, sent_prices):
    scenario = Scenario("100").play(steps)
    result = scenario.verify()
    assert [row.new_price for row in Notification.objects.filter(state="sent").order_by("pk")] == sent_prices
    assert result.is_success, result
    mail.outbox.pop()
    assert scenario.verify().missing == result.expected[-1:]


@pytest.mark.slow
def test_a_shared_email_names_the_first_alert_that_is_still_met():
    scenario = Scenario("90", "100").play("a85 match a95 send")
    result = scenario.verify()
    assert result.is_success, result
    assert [email.alert_id for email in result.expected] == [scenario.before.alerts[1].id]


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        pytest.param("send", id="no later event"),
        pytest.param("a96 send", id="still below the target"),
        pytest.param("b140 send", id="another merchant rose"),
        pytest.param("b99 a120 send", id="another merchant meets the target"),
        pytest.param("send a120", id="price rose only afterwards"),
        pytest.param("send a80", id="newer notification only afterwards"),
    ],
)
def test_an_unjustified_withdrawal_is_a_missing_email(steps):
    scenario = Scenario("100").play("a95 match")
    lost = Notification.objects.get()
    Notification.objects.update(state="unwanted", withdrawn=True, settled_at=NOW)
    assert [email.event_id for email in scenario.play(steps).verify().missing] == [lost.event_id]


def test_a_repricing_to_a_price_that_never_existed_excuses_no_email():
    scenario = Scenario("100").play("a95 match a80 send")
    Notification.objects.update(new_price=Decimal(81))
    assert len(scenario.verify().missing) == 1


@pytest.mark.slow
def test_the_snapshot_ignores_withdrawn_notifications():
    Scenario("100").play("a95 match send a80 match a94 send match")
    assert queries.take_snapshot().alerts[0].last_email == ("mch_082", Decimal(95))


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_any_order_of_prices_matching_and_sending_passes(seed):
    prices = [
        merchant + price
        for merchant in MERCHANTS
        for price in ["-", "70", "80", "88", "94", "96", "100", "110", "120", "130"]
    ]
    steps = " ".join(random.Random(seed).choices([*prices, *["match"] * 10, *["send"] * 5], k=80))
    result = Scenario("90", "100").play(steps).verify()
    assert result.is_success, (steps, result)
