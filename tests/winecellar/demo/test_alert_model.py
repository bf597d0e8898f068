"""Tests the independent model of the alerts."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal

import pytest

from winecellar.demo.report.alert_model import (
    AlertModel,
    AlertTimeline,
    NotificationKey,
    PriceEvent,
    RecordedNotification,
)

START = datetime(2030, 5, 17, 9, 30, tzinfo=UTC)
KNOWS_95 = {"knows_wine": True, "known_price": Decimal(95), "a": 95}


def faults(steps, *, a=120, merchant=None, **memory):
    """Returns the faults in a run of an alert at 100. Merchant b begins at 130.

    `a95` is merchant a's price, `a-` ends its offer, and `a95/case` is on special terms. At `match`, matching has
    caught up. `a95>a96` is an email about a96 that the event a95 has caused, and `a95>` a withdrawn notification.
    """
    events, notifications = [], []
    for second, step in enumerate(steps.split()):
        at = START + timedelta(seconds=second)
        if step == "match":
            events = [replace(event, matched_at=min(event.matched_at, at)) for event in events]
        elif ">" in step:
            event_id, offer = step.split(">")
            key = NotificationKey(1, event_id)
            notifications.append(RecordedNotification(key, "wn_1", read_offer(offer) if offer else None, acked_at=at))
        else:
            offer, _, terms = step.partition("/")
            events.append(PriceEvent(step, "wn_1", *read_offer(offer), published_at=at, terms=terms))
    alert = AlertModel(1, "wn_1", merchant, Decimal(100), **memory)
    prices = {("wn_1", "a"): Decimal(a), ("wn_1", "b"): Decimal(130), ("wn_2", "a"): Decimal(5)}
    timeline = AlertTimeline(alert, prices, events, notifications, Decimal("0.05"))
    false = [f"false {key.event_id}" for key in timeline.find_false()]
    return false + [f"missed {key.event_id}" for key in timeline.find_missed()]


def read_offer(text):
    return text[0], None if text[1:] == "-" else Decimal(text[1:])


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param("a100.01", id="above the target"),
        pytest.param("a100 a100>a100 match a95.01", id="less than a step"),
        pytest.param("a100 a100>a100 a95.01 a95.01>a95.01", id="a step but for rounding"),
        pytest.param("a95 a95>a95 b90 b90>b90", id="a step at another merchant"),
        pytest.param("a95 a95>a95 a101 match a96 a96>a96", id="down to the target again"),
        pytest.param("a95 a120 match", id="matching skips a low price"),
        pytest.param("a95 a95>a95 match a120 a96", id="matching skips a rise"),
        pytest.param("a95 a95>a95 a120 a96 a96>a96", id="matching may have seen a rise"),
        pytest.param("b140 a95 b140>a95", id="an earlier event finds the price"),
        pytest.param("a80 match a99 a80>a99", id="repriced"),
        pytest.param("a95 match a120 a95>", id="withdrawn"),
        pytest.param("a95 match a80 match a95> a80>a80", id="replaced by a newer notification"),
        pytest.param("a95 b95 a95>b95", id="equal prices"),
        pytest.param("b- a95 a95>a95 a- match a96", id="sold out and back"),
        pytest.param("a95 a95>a95 a- match a96", id="a dearer shop may stand in for a lapse"),
        pytest.param("b- a95 a95>a95 a- c97 c97>c97", id="a new shop after it sold out"),
        pytest.param("a50/case", id="special terms"),
    ],
)
def test_a_correct_run_has_no_faults(steps):
    assert faults(steps) == []


@pytest.mark.parametrize(
    ("steps", "event_id"),
    [
        pytest.param("a100", "a100", id="at the target"),
        pytest.param("a95 match a120", "a95", id="matching has seen it"),
        pytest.param("a100 a100>a100 b95", "b95", id="a further step"),
        pytest.param("a95 a95>a95 a101 match a96", "a96", id="down to the target again"),
        pytest.param("a95 match a80 a80>a80", "a95", id="before another email"),
        pytest.param("a80 a99 a80>a99 a90", "a90", id="a step below the repriced email"),
        pytest.param("a95 match a95> a120", "a95", id="withdrawn before the price changed"),
        pytest.param("a95 match a96 a95>", "a96", id="withdrawn although it is still news"),
    ],
)
def test_a_missed_email_is_found(steps, event_id):
    assert faults(steps) == [f"missed {event_id}"]


@pytest.mark.parametrize(
    ("steps", "event_id"),
    [
        pytest.param("a101 a101>a101", "a101", id="above the target"),
        pytest.param("a95 a95>a94", "a95", id="no such price"),
        pytest.param("a95 a95>b95", "a95", id="another merchant's price"),
        pytest.param("a95 b96 b96>b96", "b96", id="not the best price"),
        pytest.param("a95 a120 a120>a95", "a120", id="an outdated price"),
        pytest.param("a110 a110>a95 a95", "a110", id="a later price"),
        pytest.param("a95 a95>a95 b140 b140>a95", "b140", id="repeated"),
        pytest.param("a95 a95>a95 a91 a91>a91", "a91", id="repeated after less than a step"),
        pytest.param("a95 a95>a95 b98 a120 a94 a94>a94", "a94", id="repeated while another merchant met the target"),
        pytest.param("b- a95 a95>a95 a- a96 a96>a96", "a96", id="repeated after a return"),
        pytest.param("a95 a95>a95 c94 c94>c94", "c94", id="repeated for a new shop"),
        pytest.param("a95 a95>a95 a120 a96 a96>a96 a97 a97>a97", "a97", id="repeated after one rise"),
    ],
)
def test_a_false_or_repeated_email_is_found(steps, event_id):
    assert faults(steps) == [f"false {event_id}"]


def test_an_alert_for_one_merchant_ignores_the_others():
    assert faults("a95", merchant="b") == []
    assert faults("a95 b99", merchant="b") == ["missed b99"]
    assert faults("a95 a95>a95", merchant="b") == ["false a95"]


def test_an_alert_continues_from_its_email_before_the_run():
    assert faults("a94", **KNOWS_95) == []
    assert faults("a94 a94>a94", **KNOWS_95) == ["false a94"]
    assert faults("a90", **KNOWS_95) == ["missed a90"]


def test_one_sale_is_allowed_once_the_last_email_is_a_week_old():
    assert faults("a99 a94", sales_from=START, **KNOWS_95) == []
    assert faults("a99 a94 a94>a94 a99.5 a93 a93>a93", sales_from=START, **KNOWS_95) == ["false a93"]
