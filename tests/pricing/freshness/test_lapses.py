"""Offers that we can no longer confirm end, without selling out and without moving the market."""

import re
from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.db.models import F
from django.utils import timezone

from alerts import services as alerts
from alerts.models import Alert, Decision
from jobs.models import Incident
from jobs.testing import run_job, run_pending
from pricing.feeds.arrivals import API, record_arrival
from pricing.following.sources.retries import has_failed_too_long
from pricing.freshness.missing_prices import find_missing_prices
from pricing.models import AnyOffer, Merchant, PriceSource, ShopRhythm
from pricing.offers.services import lapse_offers, record_observations, withdraw_offers
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from tests.helpers.cast import alert, merchant, person, wine
from tests.helpers.schemas.published import every_event_is_of_its_schema  # noqa: F401

pytestmark = pytest.mark.django_db
DAY, WEEK = timedelta(days=1), timedelta(days=7)


def send(price, *, by=None, days_ago=0):
    at = timezone.now() - days_ago * DAY
    observation = PriceObservation.of(wine().pk, Decimal(price), "USD", at)
    record_observations(merchant=by or merchant(), observations=[observation], attributes={}, now=at)
    run_pending()


def lapse():
    now = timezone.now()
    lapse_offers(merchant=merchant(), wine_ids=[wine().pk], seen_before=now, reason=EndReason.MERCHANT_SILENT, now=now)
    run_pending()


def other():
    return merchant("083", "La Cave")


def older_alert(target, **fields):
    return alert(target, created_at=timezone.now() - 100 * DAY, **fields)


def emails():
    sent, mail.outbox = mail.outbox, []
    return [re.sub(r"Ch. Montrose 2016 (is|was) | on \d+ \w+", "", each.subject).partition(",")[0] for each in sent]


def current_prices():
    return sorted(AnyOffer.objects.filter(withdrawn_at=None).values_list("price_usd", flat=True))


@pytest.fixture(autouse=True)
def _without_cooldown(settings):
    settings.ALERT_COOLDOWN = timedelta(0)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("returns_at", "expected"),
    [("44", []), ("46", []), ("43", []), ("55", []), ("40", ["$40.00 at Merchant X"])],
)
def test_an_alert_goes_on_after_a_lapse_as_if_there_had_been_none(returns_at, expected):
    older_alert("50")
    send("45", days_ago=21)
    send("44", days_ago=20)
    assert emails() == ["$45.00 at Merchant X"]
    lapse()
    assert Decision.objects.latest("pk").reason == "We can no longer confirm the shop’s price."
    send(returns_at)
    assert emails() == expected
    assert Alert.objects.get().state == ("armed" if returns_at == "55" else "fired")


@pytest.mark.slow
def test_a_dead_shop_hides_no_drop_at_another():
    older_alert("50")
    send("45", days_ago=20)
    lapse()
    send("48", by=other())
    send("45")
    assert emails() == ["$45.00 at Merchant X", "$48.00 at La Cave"]


@pytest.mark.slow
def test_an_alert_from_the_time_of_a_lapse_hears_of_the_return_once():
    send("45", days_ago=20)
    lapse()
    alert("50", created_at=timezone.now())
    alert(None, kind="back", owner="bob", created_at=timezone.now())
    send("45")
    lapse()
    send("45")
    assert sorted(each.to[0][:3] for each in mail.outbox) == ["ali", "bob"]


@pytest.mark.parametrize(("has_sold_out", "price", "count"), [(False, "45", 0), (False, "40", 0), (True, "45", 1)])
def test_a_wine_is_back_in_stock_only_if_we_saw_it_sold_out(has_sold_out, price, count):
    send("45", days_ago=20)
    older_alert(None, kind="back", state="fired")
    lapse()
    if has_sold_out:
        withdraw_offers(
            merchant=merchant(),
            wine_ids=[wine().pk],
            at=timezone.now() - DAY,
            reason=EndReason.SOLD_OUT,
            now=timezone.now(),
        )
    send(price)
    assert len(emails()) == count


def test_a_return_after_a_long_lapse_is_no_new_low():
    send("45", days_ago=60)
    send("60", by=other(), days_ago=60)
    older_alert(None, kind="low", low_days=30)
    lapse()
    send("45")
    assert emails() == []


@pytest.mark.slow
def test_losing_and_regaining_a_shop_reduces_no_wine(client):
    send("60", by=other(), days_ago=30)
    send("45", days_ago=20)
    lapse()
    send("45", days_ago=3)
    assert "Usually $45.00" in client.get(f"/wines/{wine().pk}", follow=True).text


def test_a_wine_with_a_lapsed_offer_is_not_called_out_of_stock(client):
    send("45", days_ago=20)
    lapse()
    page = client.get(f"/wines/{wine().pk}", follow=True).text
    assert "Unconfirmed" in page
    assert "No shop sells" not in page
    assert "Out of stock" not in page


@pytest.mark.parametrize(("days_ago", "is_said"), [(2, False), (4, True)])
def test_an_email_says_when_we_last_saw_an_old_price(days_ago, is_said):
    send("45", days_ago=days_ago)
    request = alerts.AlertRequest(target=Decimal(50))
    alerts.create_alert(user=person("alice"), wine=wine(), alert_request=request, now=timezone.now())
    run_pending()
    (email,) = mail.outbox
    assert ("Last seen" in email.body) == ("Last seen" in email.alternatives[0].content) == is_said


@pytest.mark.parametrize(
    ("days", "failures", "expected"), [(40, 1, False), (40, 11, False), (40, 12, True), (6, 50, False)]
)
def test_a_source_has_failed_too_long_only_if_we_kept_trying(days, failures, expected):
    now = timezone.now()
    source = PriceSource(succeeded_at=now - days * DAY, failures=failures)
    assert has_failed_too_long(source, WEEK, now=now) == expected


class TestSilentMerchant:
    @pytest.fixture(autouse=True)
    def _last_heard_31_days_ago(self):
        Merchant.objects.filter(pk=merchant().pk).update(email="feeds@merchant.example")
        send("45", days_ago=300)
        record_arrival(merchant=merchant(), system=API, now=timezone.now() - 31 * DAY)

    def run_after(self, days):
        for model, field in ((ShopRhythm, "last_at"), (Merchant, "silence_warned_at")):
            model.objects.update(**{field: F(field) - days * DAY})
        run_job("unconfirmed-offers")
        run_pending()

    def warnings(self):
        return [each.summary for each in find_missing_prices(timezone.now()) if each.subject.endswith("silent")]

    @pytest.mark.slow
    def test_it_and_the_operator_are_warned_once_before_its_offers_end(self):
        self.run_after(0)
        self.run_after(29)
        assert [(each.to, each.subject) for each in mail.outbox] == [
            (["feeds@merchant.example"], "Your prices on Winecellar are about to expire")
        ]
        assert [each.endswith("We have emailed the merchant.") for each in self.warnings()] == [True]
        assert current_prices() == [45]
        self.run_after(2)
        assert (current_prices(), self.warnings(), len(mail.outbox)) == ([], [], 1)

    @pytest.mark.slow
    def test_a_long_silence_before_the_first_warning_shortens_no_notice(self):
        self.run_after(200)
        self.run_after(1)
        assert (current_prices(), len(mail.outbox)) == ([45], 1)

    @pytest.mark.slow
    def test_any_price_keeps_all_its_offers(self):
        self.run_after(0)
        self.run_after(20)
        record_arrival(merchant=merchant(), system=API, now=timezone.now())
        self.run_after(20)
        assert (current_prices(), self.warnings()) == ([45], [])

    @pytest.mark.slow
    def test_the_time_for_which_the_site_was_off_does_not_count(self):
        now = timezone.now()
        times = {"since": now - 20 * DAY, "opened_at": now - 10 * DAY, "last_true_at": now, "closed_at": now}
        Incident.objects.create(alarm="site-was-off", severity="warn", summary="", **times)
        self.run_after(0)
        assert (mail.outbox, self.warnings()) == ([], [])
