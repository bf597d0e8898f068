"""Alerts of every kind and in other money, snoozed and over: through intake, the real handler and its queue."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any

import pytest
from django.db import IntegrityError, connection
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from alerts import scheduled_jobs, services
from alerts.decide import candidates
from alerts.models import Alert, Decision, Notification
from alerts.services import AlertRefusedError, AlertRequest
from jobs.worker.process.draining import drain
from pricing.models import ExchangeRate, HeldPrice
from pricing.offers import services as offers_services
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from tests.helpers.alerts.first_checks import first_check
from tests.helpers.alerts.runs import make_run
from tests.helpers.cast import NOW, alert, merchant, person, price, wine

pytestmark = pytest.mark.django_db(transaction=True)
DAY = timedelta(days=1)


def observe_price(amount: str, days: int, *, currency: str = "USD", at: str = "082") -> None:
    seen = PriceObservation.of(wine().pk, Decimal(amount), currency, NOW + days * DAY)
    record_observations(merchant=merchant(at, f"Merchant {at}"), observations=[seen], attributes={}, now=NOW)


def add_exchange_rate(days: int, dollars: str, **others: str) -> None:
    """What a euro was worth on that day."""
    day = (NOW + days * DAY).astimezone(UTC).date()
    for currency, amount in {"EUR": "1", "USD": dollars, **others}.items():
        ExchangeRate.objects.create(currency=currency, day=day, per_eur=Decimal(amount), source="test")


def run_matching() -> None:
    drain(["price-history", "alert-matching"])


def list_decisions(one: Alert) -> list[tuple[str, str]]:
    return list(Decision.objects.filter(alert=one).order_by("id").values_list("outcome", "reason"))


def list_notifications(one: Alert) -> list[tuple[str, Decimal]]:
    return list(Notification.objects.filter(alert=one).order_by("id").values_list("currency", "new_price"))


# --- Money -------------------------------------------------------------------------------------------------------


def test_an_alert_in_the_merchants_currency_compares_the_native_price() -> None:
    add_exchange_rate(0, "1.10")
    one = alert("92.00", currency="EUR")
    observe_price("92.01", 0, currency="EUR")
    run_matching()
    assert list_notifications(one) == []
    observe_price("92.00", 1, currency="EUR")
    run_matching()
    assert list_notifications(one) == [("EUR", Decimal("92.00"))]
    note = Notification.objects.get()
    assert (note.old_price, note.target) == (Decimal("92.01"), Decimal("92.00"))


def test_other_currencies_use_the_latest_exchange_rate() -> None:
    add_exchange_rate(-30, "2.20", GBP="0.80")
    add_exchange_rate(0, "1.10", GBP="0.80")
    met, missed = alert("80.00", currency="GBP"), alert("79.99", currency="GBP")
    observe_price("110.00", 0)  # 100 euros, which are 80 pounds
    run_matching()
    assert (list_notifications(met), list_notifications(missed)) == ([("GBP", Decimal("80.00"))], [])
    add_exchange_rate(30, "2.20", GBP="0.80")
    later = alert("50.00", currency="GBP", state="pending")
    first_check(later)  # as the page shows it
    run_matching()
    assert list_notifications(later) == [("GBP", Decimal("40.00"))]


def test_a_drop_by_the_exchange_rate_alone_sends_no_email() -> None:
    add_exchange_rate(0, "1.10")
    one = alert("100.00")
    observe_price("92.00", 0, currency="EUR")  # $101.20
    run_matching()
    add_exchange_rate(1, "1.05")
    observe_price("92.50", 1, currency="EUR")  # more euros, and $97.13
    run_matching()
    observe_price("92.60", 1.5, currency="EUR")
    run_matching()
    reason = "The shop didn’t lower its price. It is only lower because of the exchange rate."
    assert list_decisions(one) == [("not_mailed", reason)] * 2
    observe_price("92.40", 2, currency="EUR")
    run_matching()
    assert list_notifications(one) == [("USD", Decimal("97.02"))]


@pytest.mark.parametrize("one_batch", [True, False])
def test_an_offer_that_returns_is_converted_at_the_rate_of_that_day_in_any_batches(one_batch: bool) -> None:
    add_exchange_rate(0, "1.10", GBP="0.80")  # $110 are £80
    one = alert("60.00", currency="GBP")
    observe_price("110.00", 0)
    run_matching()
    offers_services.withdraw_offers(
        merchant=merchant(), wine_ids=[wine().pk], at=NOW + 10 * DAY, reason=EndReason.SOLD_OUT, now=NOW
    )
    if not one_batch:
        run_matching()
    add_exchange_rate(20, "2.20", GBP="0.80")  # and now £40
    observe_price("110.00", 20)
    run_matching()
    assert list_notifications(one) == [("GBP", Decimal("40.00"))]


def test_a_first_check_before_an_offer_ends_and_returns_has_the_time_of_the_offer() -> None:
    observe_price("110.00", 0)
    run_matching()
    first_check(alert("120.00", state="pending"))
    offers_services.withdraw_offers(
        merchant=merchant(), wine_ids=[wine().pk], at=NOW + DAY, reason=EndReason.SOLD_OUT, now=NOW
    )
    observe_price("110.00", 2)
    run_matching()
    assert Notification.objects.get().occurred_at == NOW + 2 * DAY


def test_an_alert_needs_no_loaded_exchange_rate() -> None:
    price("110.00")
    request = AlertRequest(target=Decimal(1), currency="CHF")
    services.create_alert(user=person(), wine=wine(), alert_request=request, now=NOW)
    assert Alert.objects.get().currency == "CHF"


# --- Kinds -------------------------------------------------------------------------------------------------------


def test_a_percentage_becomes_a_fixed_target() -> None:
    price("159.99")
    alert_request = AlertRequest(kind=Alert.Kind.PERCENT, percent=Decimal("12.5"))
    one = services.create_alert(user=person(), wine=wine(), alert_request=alert_request, now=NOW)
    one.refresh_from_db()
    assert (one.target, one.percent) == (Decimal("139.99"), Decimal("12.5"))
    price("150.00", minutes=1)
    services.change_alert(alert=one, alert_request=AlertRequest(**{**_current_request(one), "name": "Gift"}), now=NOW)
    assert (one.target, one.name) == (Decimal("139.99"), "Gift")
    services.change_alert(
        alert=one, alert_request=AlertRequest(**{**_current_request(one), "percent": Decimal(10)}), now=NOW
    )
    assert one.target == Decimal("135.00")


def _current_request(one: Alert) -> dict[str, Any]:
    return {"kind": Alert.Kind(one.kind), "percent": one.percent, "name": one.name}


def test_a_percentage_without_a_current_price_is_refused() -> None:
    with pytest.raises(AlertRefusedError, match="no price to compare with") as refused:
        alert_request = AlertRequest(kind=Alert.Kind.PERCENT, percent=Decimal(10))
        services.create_alert(user=person(), wine=wine(), alert_request=alert_request, now=NOW)
    assert refused.value.field == "percent"


@pytest.mark.slow
def test_a_new_low_is_below_every_price_that_was_valid_in_its_period() -> None:
    observe_price("100.00", 0)
    observe_price("120.00", 10)
    run_matching()
    ever = alert(None, kind="low")
    month, week = alert(None, kind="low", low_days=30), alert(None, kind="low", low_days=7)
    elsewhere = alert(None, kind="low", merchant=merchant("083", "Merchant 083"))
    observe_price("110.00", 20)  # a week before it was 120; ten days before that 100
    run_matching()
    assert [list_notifications(one) for one in (ever, month, week, elsewhere)] == [
        [],
        [],
        [("USD", Decimal("110.00"))],
        [],
    ]
    observe_price("99.99", 39)
    run_matching()
    assert [len(list_notifications(one)) for one in (ever, month, week, elsewhere)] == [1, 1, 2, 0]
    assert list_decisions(month) == [("mailed", "the lowest price we’ve seen in 30 days")]


@pytest.mark.slow
def test_first_and_late_prices_are_no_new_low() -> None:
    one = alert(None, kind="low")
    observe_price("100.00", 0)
    run_matching()
    assert list_notifications(one) == []
    observe_price("50.00", -1)
    run_matching()
    observe_price("90.00", 1)
    run_matching()
    assert list_notifications(one) == [("USD", Decimal("90.00"))]


@pytest.mark.slow
def test_new_lows_count_prices_that_the_history_does_not_have_yet() -> None:
    observe_price("100.00", 0)
    run_matching()
    observe_price("90.00", 1)
    drain(["alert-matching"])
    one = alert(None, kind="low")
    observe_price("95.00", 2)
    drain(["alert-matching"])
    assert list_notifications(one) == []
    drain(["price-history"])
    observe_price("89.00", 3)
    drain(["alert-matching"])
    assert list_notifications(one) == [("USD", Decimal("89.00"))]


def test_a_held_price_changes_no_alert() -> None:
    observe_price("200.00", 0)
    run_matching()
    one = alert("160.00")
    observe_price("2.00", 1)
    run_matching()
    assert HeldPrice.objects.count() == 1
    assert list_decisions(one) == []


# --- Sleeping ----------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_a_price_during_a_snooze_is_emailed_when_the_snooze_ends(settings: Any) -> None:
    settings.ALERT_WAKE_CHUNK = 1
    one, expired, bobs = alert("160.00"), alert("159.00", expires_at=NOW), alert("158.00", owner="bob")
    for each in (one, expired):
        Alert.objects.filter(pk=each.pk).update(snoozed_until=timezone.now() + timedelta(hours=1))
    observe_price("154.00", 0)
    run_matching()
    assert [len(list_notifications(each)) for each in (one, expired, bobs)] == [0, 0, 1]
    scheduled_jobs.end_snoozes(make_run())
    run_matching()
    assert list_notifications(one) == []
    Alert.objects.filter(snoozed_until__isnull=False).update(snoozed_until=timezone.now())
    scheduled_jobs.end_snoozes(make_run())
    run_matching()
    assert [list_notifications(each) for each in (one, expired)] == [[("USD", Decimal("154.00"))], []]
    assert Alert.objects.get(pk=one.pk).snoozed_until is None


def withdraw_offer(days: int) -> None:
    offers_services.withdraw_offers(
        merchant=merchant(), wine_ids=[wine().pk], at=NOW + days * DAY, reason=EndReason.DELETED, now=NOW
    )


@pytest.mark.slow
def test_a_return_during_the_cooldown_is_emailed_when_that_ends_if_the_wine_is_still_in_stock(settings: Any) -> None:
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    one = alert(None, kind="back")
    observe_price("154.00", 0)
    run_matching()
    assert len(list_notifications(one)) == 1
    withdraw_offer(1)
    run_matching()
    observe_price("154.00", 2)
    run_matching()
    one.refresh_from_db()
    assert (len(list_notifications(one)), one.state) == (1, "armed")
    assert one.last_notified_at is not None
    assert one.recheck_at == one.last_notified_at + timedelta(hours=6)
    scheduled_jobs.end_snoozes(make_run())
    run_matching()
    assert len(list_notifications(one)) == 1, "the cooldown has not ended"
    Alert.objects.update(recheck_at=timezone.now(), last_notified_at=timezone.now() - timedelta(hours=6))
    scheduled_jobs.end_snoozes(make_run())
    run_matching()
    one.refresh_from_db()
    assert (len(list_notifications(one)), one.state, one.recheck_at) == (2, "fired", None)
    assert list_decisions(one)[-1] == ("mailed", "back in stock")


def test_a_drop_that_waits_stays_unsent_while_the_alert_is_snoozed_until_a_rise() -> None:
    one = alert("160.00", state="fired", snoozed_until_rise=True, recheck_at=timezone.now())
    scheduled_jobs.end_snoozes(make_run())
    one.refresh_from_db()
    assert (one.state, one.snoozed_until_rise) == ("fired", True)


@pytest.mark.slow
def test_a_return_during_the_cooldown_is_not_emailed_if_the_wine_has_sold_out_again(settings: Any) -> None:
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    one = alert(None, kind="back")
    observe_price("154.00", 0)
    run_matching()
    withdraw_offer(1)
    run_matching()
    observe_price("154.00", 2)
    run_matching()
    withdraw_offer(3)
    run_matching()
    assert Alert.objects.filter(recheck_at__isnull=False).update(recheck_at=timezone.now()) == 1
    scheduled_jobs.end_snoozes(make_run())
    run_matching()
    one.refresh_from_db()
    assert (one.state, one.recheck_at) == ("armed", None)
    assert len(list_notifications(one)) == 1


def test_a_return_during_a_snooze_is_emailed_when_that_ends() -> None:
    one = alert(None, kind="back", snoozed_until=timezone.now() + DAY)
    observe_price("154.00", 0)
    run_matching()
    assert list_notifications(one) == []
    Alert.objects.filter(pk=one.pk).update(snoozed_until=timezone.now())
    scheduled_jobs.end_snoozes(make_run())
    run_matching()
    assert list_notifications(one) == [("USD", Decimal("154.00"))]
    assert list_decisions(one)[-1] == ("mailed", "back in stock")


@pytest.mark.parametrize("how", [{"deleted_at": NOW}, {"expires_at": NOW}, {"state": "paused"}])
def test_deleted_expired_and_paused_alerts_are_not_checked(how: dict[str, Any]) -> None:
    one = alert("160.00", **how)
    observe_price("154.00", 0)
    first_check(one)
    run_matching()
    assert list_decisions(one) == []


@pytest.mark.parametrize(
    "how",
    [
        {"deleted_at": NOW},
        {"expires_at": NOW},
        {"snoozed_until": datetime(2100, 1, 1, tzinfo=UTC)},
        {"snoozed_until_rise": True},
    ],
)
def test_a_queued_email_is_not_sent_after_its_alert_was_turned_off(how: dict[str, Any]) -> None:
    one = alert("160.00")
    observe_price("154.00", 0)
    run_matching()
    Alert.objects.filter(pk=one.pk).update(**how)
    drain()
    assert Notification.objects.get().state == "unwanted"


def test_a_snooze_until_the_price_rises_ends_when_it_has_risen() -> None:
    one = alert("160.00")
    observe_price("154.00", 0)
    run_matching()
    Alert.objects.filter(pk=one.pk).update(snoozed_until_rise=True)
    observe_price("100.00", 1)
    observe_price("170.00", 2)
    run_matching()
    one.refresh_from_db()
    assert (one.state, one.snoozed_until_rise) == ("armed", False)
    observe_price("150.00", 3)
    run_matching()
    assert [str(amount) for _, amount in list_notifications(one)] == ["154.00", "150.00"]


# --- The schema, and many ----------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("fields", "constraint"),
    [
        ({"target": None}, "has_condition"),
        ({"target": "0.00"}, "target"),
        ({"target": "-1"}, "target"),
        ({"kind": "low", "target": "1"}, "has_condition"),
        ({"kind": "low", "target": None, "low_days": 0}, "has_condition"),
        ({"kind": "back", "target": None, "low_days": 1}, "has_condition"),
        ({"kind": "percent", "target": "1"}, "has_condition"),
        ({"kind": "percent", "target": "1", "percent": 100}, "percent"),
        ({"target": "1", "currency": "usd"}, "currency_code"),
        ({"target": "1", "snoozed_until_rise": True}, "snoozed_until_rise"),
    ],
)
def test_the_schema_refuses_invalid_alerts(fields: dict[str, Any], constraint: str) -> None:
    with pytest.raises(IntegrityError, match=f"alerts_alert_{constraint}"):
        alert(fields.pop("target"), **fields)


@pytest.mark.slow
def test_many_alerts_on_a_wine_are_handled_in_chunks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(candidates, "CHUNK", 7)
    user = person()
    Alert.objects.bulk_create(
        Alert(user=user, wine=wine(), target=Decimal(150 + number), state=Alert.State.ARMED) for number in range(30)
    )
    observe_price("160.00", 0)
    observe_price("155.00", 1)
    with CaptureQueriesContext(connection) as queries:
        run_matching()
    assert Notification.objects.count() == 25
    assert Decision.objects.filter(outcome="mailed").count() == 25
    assert Alert.objects.filter(state="fired").count() == 25
    assert sum("FOR NO KEY UPDATE" in (query["sql"] or "") for query in queries) == 4  # of 25: no others are read
