"""Tests how the demo verifies a run and reports the result."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal

import pytest

from winecellar.demo.data.market import Quote
from winecellar.demo.report.alert_model import AlertModel, NotificationKey, PriceEvent, RecordedNotification
from winecellar.demo.report.verify import (
    RunStatistics,
    format_statistics,
    format_verdict,
    latencies,
    percentile,
    verify_emails,
)
from winecellar.demo.stubs.mail_store import ReceivedEmail
from winecellar.demo.traffic import AcceptedQuote, Totals

AT = datetime(2030, 5, 17, 9, 30, tzinfo=UTC)
ALERT = AlertModel(1, "wn_1", None, Decimal(100))
DROP = PriceEvent("evt_1", "wn_1", "mch_082", Decimal(95), published_at=AT, matched_at=AT)
RISE = PriceEvent("evt_2", "wn_1", "mch_082", Decimal(120), published_at=AT + timedelta(seconds=1))


def email(event_id="evt_1", alert_id=1, after=0.05):
    at = AT + timedelta(seconds=after)
    return ReceivedEmail(at, alert_id, event_id, f"<{event_id}>", "dana@x.example", "Cheap", ["wn_1"])


def record(event_id="evt_1", alert_id=1, price=95):
    offer = ("mch_082", Decimal(price)) if price else None
    return RecordedNotification(NotificationKey(alert_id, event_id), "wn_1", offer, f"cmd_{alert_id}_{event_id}")


def verify(*, alerts=(ALERT,), recorded=None, emails=(), acknowledged=("evt_1", "evt_2")):
    return verify_emails(
        alerts=alerts,
        prices={("wn_1", "mch_082"): Decimal(130)},
        acknowledged=acknowledged,
        published=[DROP, RISE],
        recorded=[record()] if recorded is None else recorded,
        further_fall=Decimal("0.05"),
        emails=emails,
    )


def test_run_succeeds_when_every_expected_email_arrived():
    result = verify(emails=[email()])
    assert (result.is_success, result.emails) == (True, 1)


@pytest.mark.parametrize("recorded", [[], [record()]], ids=["never decided", "lost on the way"])
def test_missing_email_is_reported(recorded):
    result = verify(recorded=recorded)
    assert result.missing == [NotificationKey(1, "evt_1")]
    assert not result.is_success


def test_withdrawn_notification_is_counted_and_must_not_arrive():
    result = verify(recorded=[record(price=None)])
    assert (result.is_success, result.withdrawn) == (True, 1)
    assert verify(recorded=[record(price=None)], emails=[email()]).unexpected == [NotificationKey(1, "evt_1")]


@pytest.mark.parametrize("false", [[], [record("evt_2", price=120)]], ids=["never decided", "above the target"])
def test_false_email_is_reported(false):
    result = verify(recorded=[record(), *false], emails=[email(), email("evt_2")])
    assert result.unexpected == [NotificationKey(1, "evt_2")]
    assert not result.is_success


def test_duplicate_email_is_reported():
    result = verify(emails=[email(), email()])
    assert result.sent_twice == [NotificationKey(1, "evt_1")]
    assert not result.is_success


def test_two_emails_to_one_person_about_one_price_are_reported():
    alerts = [ALERT, AlertModel(2, "wn_1", None, Decimal(110))]
    result = verify(alerts=alerts, recorded=[record(), record(alert_id=2)], emails=[email(), email(alert_id=2)])
    assert result.sent_twice == [NotificationKey(2, "evt_1")]


def test_emails_of_other_alerts_and_first_checks_are_ignored():
    assert verify(emails=[email(), email(alert_id=99), email(alert_id=None), email("evt_first_check")]).is_success


def test_acknowledged_event_that_was_not_published_is_reported():
    result = verify(emails=[email()], acknowledged=["evt_1", "evt_2", "evt_3"])
    assert result.unpublished == ["evt_3"]
    assert not result.is_success


def test_latency_is_from_the_202_to_the_email_and_never_negative():
    mails = [email("evt_1", after=0.2), email("evt_2", after=-0.01), email("evt_first_check")]
    assert latencies(mails, {"evt_1": AT, "evt_2": AT}) == [0.0, 200.0]


@pytest.mark.parametrize(("part", "value"), [(0.5, 50), (0.99, 99), (1.0, 100), (0.0, 1)])
def test_percentile_is_one_of_the_values(part, value):
    assert percentile(list(range(1, 101)), part) == value


def test_percentile_of_one_value_is_that_value():
    assert percentile([7.0], 0.5) == percentile([7.0], 0.99) == 7.0


def statistics(**changes):
    values = {
        "seconds": 30.0,
        "seed": 5,
        "totals": Totals(sent=412, requests=171, accepted=412, unchanged=200, events=212, retries=9, duplicates=9),
        "acked": {"alert-matching": 212, "price-history": 212},
        "emails": 2,
        "latencies": [20.0, 40.0],
        "pending_deliveries": 0,
        "dead_letters": [],
        "errors": [],
    }
    return RunStatistics(**{**values, **changes})


def test_statistics_have_every_count():
    text = "\n".join(format_statistics(statistics()))
    for expected in [
        "412",
        "prices sent",
        "accepted",
        "events",
        "424",
        "processed",
        "emails",
        "p50 20 ms",
        "p99 40 ms",
    ]:
        assert expected in text
    assert "duplicates" in text


def test_verdict_counts_the_emails():
    is_success, lines = format_verdict(statistics(), verify(emails=[email()]), {}, {})
    assert is_success
    assert lines == ["All expected alert emails arrived (1 of 1)."]


def test_verdict_describes_the_alert_of_a_missing_email():
    price = AcceptedQuote(Quote("wn_1", "mch_082", Decimal(130), Decimal(95), promotion=False), "evt_1", None)
    is_success, lines = format_verdict(
        statistics(), verify(), {1: "Dana’s alert on Ch. Montrose 2016"}, {"evt_1": (price, AT)}
    )
    assert not is_success
    assert "Dana’s alert on Ch. Montrose 2016" in lines[0]
    assert "evt_1" in lines[0]
    assert "$95.00" in lines[0]


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"pending_deliveries": 3}, "3 messages were still waiting"),
        ({"dead_letters": ["evt_9 for alert-matching: no such wine"]}, "evt_9"),
        ({"errors": ["mch_082: 422 invalid_price"]}, "422 invalid_price"),
        ({"totals": Totals(sent=9, accepted=9, retries=4, duplicates=3)}, "1 retries were not recognised"),
        ({"totals": Totals(sent=9, accepted=6, refused=1)}, "2 of 9 prices got no answer"),
        ({"totals": Totals()}, "No prices were sent"),
    ],
)
def test_other_problems_fail_the_run_too(changes, problem):
    is_success, lines = format_verdict(statistics(**changes), verify(emails=[email()]), {}, {})
    assert not is_success
    assert any(problem in line for line in lines)
