"""Tests the independent model of the alerts."""

from decimal import Decimal

from winecellar.demo.report.alert_model import (
    AlertModel,
    ExpectedNotification,
    ModelMemory,
    PriceEvent,
    expected_notifications,
)

QUENBY, MARROWBY = "mch_082", "mch_014"


def alert(number=1, *, target="100", merchant=None, wine="wn_1", **memory):
    return AlertModel(number, wine, merchant, Decimal(target), ModelMemory(**memory))


def expected(*prices, alerts=None, before=None, superseded=()):
    """Turns the (merchant, price) pairs into events 1, 2, 3 …, and returns the (alert, event) pairs that email."""
    events = [
        PriceEvent(str(n), "wn_1", merchant, price and Decimal(price)) for n, (merchant, price) in enumerate(prices, 1)
    ]
    offers = {("wn_1", m): Decimal(p) for m, p in (before or {QUENBY: "120", MARROWBY: "130"}).items()}
    mails = expected_notifications(
        alerts=alerts or [alert()],
        prices=offers,
        events=events,
        further_fall=Decimal("0.25"),
        superseded={ExpectedNotification(a, e) for a, e in superseded},
    )
    return [(mail.alert_id, mail.event_id) for mail in mails]


def test_price_at_the_target_emails_and_one_above_does_not():
    assert expected((QUENBY, "100.01")) == []
    assert expected((QUENBY, "100.00")) == [(1, "1")]
    assert expected((QUENBY, "99.99")) == [(1, "1")]


def test_small_further_fall_does_not_email_again():
    assert expected((QUENBY, "95"), (QUENBY, "90"), (MARROWBY, "80")) == [(1, "1")]


def test_further_step_emails_again_for_any_merchant():
    assert expected((QUENBY, "100"), (QUENBY, "76"), (MARROWBY, "75"), (QUENBY, "60")) == [(1, "1"), (1, "3")]
    assert expected((QUENBY, "100"), (MARROWBY, "50"), (MARROWBY, "60")) == [(1, "1"), (1, "2")]


def test_alert_is_armed_again_after_a_price_above_the_target():
    assert expected((QUENBY, "95"), (QUENBY, "101"), (QUENBY, "95")) == [(1, "1"), (1, "3")]


def test_alert_stays_disarmed_while_another_merchant_is_at_the_target():
    assert expected((QUENBY, "95"), (MARROWBY, "98"), (QUENBY, "120"), (QUENBY, "90")) == [(1, "1")]


def test_alert_is_armed_again_when_every_offer_is_above_the_target():
    prices = [(QUENBY, "95"), (MARROWBY, "98"), (QUENBY, "120"), (MARROWBY, "120"), (QUENBY, "99")]
    assert expected(*prices) == [(1, "1"), (1, "5")]


def test_alert_for_one_merchant_ignores_the_others():
    only_marrowby = [alert(merchant=MARROWBY)]
    assert expected((QUENBY, "95"), alerts=only_marrowby) == []
    assert expected((QUENBY, "95"), (MARROWBY, "99"), (QUENBY, "90"), alerts=only_marrowby) == [(1, "2")]
    prices = [(MARROWBY, "99"), (QUENBY, "90"), (MARROWBY, "110"), (MARROWBY, "98")]
    assert expected(*prices, alerts=only_marrowby) == [(1, "1"), (1, "4")], "the other's low price does not count"


def test_alert_ignores_other_wines():
    assert expected((QUENBY, "5"), alerts=[alert(wine="wn_2")], before={QUENBY: "120"}) == []


def test_each_alert_has_its_own_target_and_state():
    alerts = [alert(1, target="100"), alert(2, target="90"), alert(3, target="125", is_armed=False)]
    assert expected((QUENBY, "95"), (QUENBY, "85"), alerts=alerts) == [(1, "1"), (2, "2")]


def test_disarmed_alert_needs_a_rise_first():
    prices = [(QUENBY, "94"), (QUENBY, "101"), (QUENBY, "94")]
    assert expected(*prices, alerts=[alert(is_armed=False)], before={QUENBY: "95"}) == [(1, "3")]


def test_first_offer_of_a_merchant_emails():
    assert expected((MARROWBY, "90"), before={QUENBY: "120"}) == [(1, "1")]


def test_superseded_price_is_skipped_and_the_next_one_emails():
    prices = [(QUENBY, "95"), (QUENBY, "94")]
    assert expected(*prices) == [(1, "1")]
    assert expected(*prices, superseded=[(1, "1")]) == [(1, "2")]


def test_superseded_is_ignored_without_a_newer_price():
    assert expected((QUENBY, "95"), (MARROWBY, "94"), superseded=[(1, "1")]) == [(1, "1")]


def test_superseded_applies_to_one_alert_only():
    alerts = [alert(1), alert(2)]
    prices = [(QUENBY, "95"), (QUENBY, "120")]
    assert expected(*prices, alerts=alerts, superseded=[(1, "1")]) == [(2, "1")]


def test_a_wine_that_sells_out_and_returns_continues():
    prices = [(QUENBY, "95"), (QUENBY, None), (QUENBY, "94"), (QUENBY, None), (QUENBY, "70")]
    assert expected(*prices, before={QUENBY: "120"}) == [(1, "1"), (1, "5")]


def test_a_drop_from_the_highest_price_emails_once_the_last_email_is_a_week_old():
    old = alert(1, is_armed=False, highest=Decimal(70))
    recent = alert(2, is_armed=False, highest=Decimal(70), recent_price=Decimal(70))
    assert expected((QUENBY, "100"), (QUENBY, "75"), alerts=[old, recent], before={QUENBY: "70"}) == [(1, "2")]
