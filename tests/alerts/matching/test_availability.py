"""Offers that end and return, as alerts hear of them: through intake and the real worker code."""

from datetime import timedelta
from decimal import Decimal
from unittest.mock import patch

import pytest

from alerts.models import Alert, Decision, Notification
from jobs import maintenance
from jobs.worker.process.draining import drain
from pricing.offers import services as offers_services
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from tests.helpers.alerts.first_checks import first_check
from tests.helpers.cast import NOW, alert, merchant, wine

pytestmark = pytest.mark.django_db(transaction=True)
MINUTE = timedelta(minutes=1)


def observe_price(price: str, minutes: int, *, at: str = "082") -> None:
    seen = PriceObservation(wine().pk, Decimal(price), NOW + minutes * MINUTE)
    record_observations(merchant=merchant(at, f"Merchant {at}"), observations=[seen], attributes={}, now=NOW)


def withdraw_offer(minutes: int, *, at: str = "082") -> None:
    offers_services.withdraw_offers(
        merchant=merchant(at, f"Merchant {at}"),
        wine_ids=[wine().pk],
        at=NOW + minutes * MINUTE,
        reason=EndReason.DELETED,
        now=NOW,
    )


def state_of(price_alert: Alert) -> str:
    price_alert.refresh_from_db()
    return price_alert.state


def list_decisions() -> list[tuple[str, str]]:
    return list(Decision.objects.order_by("id").values_list("outcome", "reason"))


def run_matching() -> None:
    drain(["alert-matching"])


@pytest.mark.slow
def test_an_alert_arms_when_the_only_offer_at_its_target_ends() -> None:
    price_alert = alert("160.00")
    observe_price("154.00", 0)
    observe_price("170.00", 0, at="083")
    run_matching()
    withdraw_offer(1)
    run_matching()
    assert state_of(price_alert) == "armed"
    assert list_decisions()[-1] == ("armed", "No longer available at your price.")
    observe_price("158.00", 2, at="083")
    run_matching()
    assert Notification.objects.count() == 2


def test_an_alert_stays_fired_while_another_offer_is_at_its_target() -> None:
    price_alert = alert("160.00")
    observe_price("154.00", 0)
    observe_price("155.00", 0, at="083")
    run_matching()
    withdraw_offer(1)
    run_matching()
    assert state_of(price_alert) == "fired"
    assert Notification.objects.count() == 1


@pytest.mark.slow
def test_a_withdrawn_offer_does_not_count_as_the_best_price() -> None:
    """Two are at the target; one ends, the other rises: nothing is left, so the alert watches again."""
    price_alert = alert("160.00")
    observe_price("154.00", 0)
    observe_price("155.00", 0, at="083")
    run_matching()
    withdraw_offer(1)
    run_matching()
    observe_price("190.00", 2, at="083")
    run_matching()
    assert state_of(price_alert) == "armed"


@pytest.mark.slow
def test_a_return_at_the_price_of_the_last_email_sends_none() -> None:
    price_alert = alert("160.00")
    for turn in range(4):
        observe_price("154.00", 2 * turn)
        run_matching()
        assert state_of(price_alert) == "fired"
        withdraw_offer(2 * turn + 1)
        run_matching()
        assert state_of(price_alert) == "armed"
    assert Notification.objects.count() == 1
    assert ("not_mailed", "Back in stock at $154.00, the price of your last alert.") in list_decisions()


@pytest.mark.slow
@pytest.mark.parametrize(("price", "emailed"), [("150.00", []), ("146.30", ["146.30"])])
def test_a_quick_return_sends_an_email_only_for_a_drop(price, emailed) -> None:
    alert("160.00")
    observe_price("154.00", 0)
    run_matching()
    withdraw_offer(1)
    run_matching()
    observe_price(price, 2)
    run_matching()
    assert [str(mail.new_price) for mail in Notification.objects.order_by("id")] == ["154.00", *emailed]


def test_a_return_at_another_price_is_decided_once() -> None:
    observe_price("154.00", 0)
    withdraw_offer(1)
    run_matching()
    alert("160.00")
    observe_price("150.00", 2)
    run_matching()
    assert list_decisions() == [("mailed", "below your price")]


def test_an_alert_on_a_wine_out_of_stock_fires_when_it_returns() -> None:
    observe_price("154.00", 0)
    withdraw_offer(1)
    price_alert = alert("160.00", state="pending")
    first_check(price_alert)
    run_matching()
    assert list_decisions() == [("armed", "Out of stock right now.")]
    observe_price("154.00", 2)
    run_matching()
    assert state_of(price_alert) == "fired"
    assert list_decisions()[-1] == ("mailed", "back in stock below your price")
    mail = Notification.objects.get()
    assert (mail.merchant_name, mail.new_price, mail.old_price) == ("Merchant 082", 154, None)


@pytest.mark.slow
def test_a_sold_out_wine_that_another_merchant_begins_to_sell_sends_an_email() -> None:
    alert("160.00")
    observe_price("155.00", 1)
    run_matching()
    withdraw_offer(2)
    run_matching()
    observe_price("155.00", 3, at="083")
    run_matching()
    assert [mail.merchant_name for mail in Notification.objects.order_by("id")] == ["Merchant 082", "Merchant 083"]


@pytest.mark.slow
def test_similar_alerts_with_different_last_emails_are_decided_separately() -> None:
    notified, other = alert("160.00", owner="alice"), alert("160.00", owner="bob")
    observe_price("154.00", 0)
    run_matching()
    withdraw_offer(1)
    run_matching()
    Alert.objects.filter(pk=other.pk).update(last_notified_price=Decimal("160.00"))
    observe_price("152.00", 2)
    with patch("django.conf.settings.ALERT_COOLDOWN", timedelta(0)):
        run_matching()
    newest = dict(Decision.objects.order_by("id").values_list("alert", "outcome"))
    assert newest == {notified.pk: "not_mailed", other.pk: "mailed"}


def test_a_return_that_has_ended_again_sends_no_email() -> None:
    observe_price("154.00", 0)
    withdraw_offer(1)
    run_matching()
    alert("160.00")
    observe_price("154.00", 2)
    withdraw_offer(3)
    run_matching()
    assert not Notification.objects.exists()


def test_a_price_of_an_offer_that_has_ended_sends_no_email() -> None:
    alert("160.00")
    observe_price("154.00", 0)
    withdraw_offer(1)
    run_matching()
    assert not Notification.objects.exists()


@pytest.mark.slow
def test_single_messages_give_the_same_result_as_a_batch() -> None:
    price_alert = alert("160.00")
    maintenance.limit(name="alert-matching", batch=1)
    observe_price("154.00", 0)
    run_matching()
    withdraw_offer(1)
    observe_price("154.00", 2)
    withdraw_offer(3)
    observe_price("140.00", 4)
    run_matching()
    maintenance.limit(name="alert-matching", batch=None)
    assert state_of(price_alert) == "fired"
    assert [str(mail.new_price) for mail in Notification.objects.order_by("id")] == ["154.00", "140.00"]


@pytest.mark.slow
def test_an_offer_whose_first_event_is_queued_decides_nothing() -> None:
    low, back = alert(None, kind="low"), alert(None, kind="back")
    maintenance.limit(name="alert-matching", batch=1)
    observe_price("154.00", 0)
    observe_price("170.00", 1, at="083")
    run_matching()
    assert not Notification.objects.filter(alert=low).exists(), "there was no price before the first"
    withdraw_offer(2)
    withdraw_offer(2, at="083")
    run_matching()
    assert state_of(back) == "armed"
    observe_price("180.00", 3)
    run_matching()
    withdraw_offer(4)
    run_matching()
    observe_price("190.00", 5, at="084")
    run_matching()
    maintenance.limit(name="alert-matching", batch=None)
    prices = Notification.objects.filter(alert=back).order_by("id").values_list("new_price", flat=True)
    assert [str(price) for price in prices] == ["154.00", "180.00", "190.00"]
