"""An operator subscribes to exchange rates, and is warned of old ones where they matter."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.urls import reverse
from django.utils import timezone

from alerts.hooks import list_alert_currencies
from jobs.testing import run_job
from jobs.worker.process.draining import drain
from pricing.currencies.old_rates import find_old_rates
from pricing.following.sources import rates
from pricing.following.sources.rates import check_rates
from pricing.models import ExchangeRate, PriceSource
from pricing.money.reference_rates import reference_rates
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.helpers import cast
from tests.helpers.catalogues.uploading import press
from tests.helpers.pictures.shop import Shop
from tests.helpers.pricing.admin import staff
from tests.helpers.pricing.observed import load_rates
from tests.helpers.sources.following import SUBSCRIPTIONS, follow, open_preview

pytestmark = pytest.mark.django_db(transaction=True)
PAGE = "shops"


@pytest.fixture
def bank(settings, open_shop):
    bank = Shop()
    settings.ALLOWED_PRIVATE_SERVERS = [bank.host]
    settings.EXCHANGE_RATES_URL = publish(bank, "1.1")
    yield bank
    bank.close()


def publish(bank, dollars):
    xml = f"<Cube><Cube time='{timezone.now().date()}'><Cube currency='USD' rate='{dollars}'/></Cube></Cube>"
    return bank.shows("/daily.xml", xml.encode())


def click(client, act):
    response = client.post(reverse("rate-subscription"), {"act": act})
    drain(SUBSCRIPTIONS)
    return response.status_code


def dollar():
    return ExchangeRate.objects.get(currency="USD").per_eur


@pytest.mark.expensive
def test_one_click_subscribes_and_one_unsubscribes(client, bank):
    staff(client, "change_pricesource")
    assert "reference rates of" in client.get(reverse(PAGE)).text
    assert bank.paths == []
    click(client, "subscribe")
    assert dollar() == Decimal("1.1")
    assert "The latest rates are from" in client.get(reverse(PAGE)).text
    assert PriceSource.objects.get().due_at > timezone.now()

    publish(bank, "1.2")
    click(client, "unsubscribe")
    check_rates(PriceSource.objects.get().pk)
    assert dollar() == Decimal("1.1")
    assert "Subscribe to daily rates" in client.get(reverse(PAGE)).text
    click(client, "subscribe")
    assert dollar() == Decimal("1.2")


@pytest.mark.slow
def test_rates_that_were_followed_by_their_address_count_as_a_subscription(client, bank):
    rates = follow(bank.shows("/own.csv", f"Date,USD,\n{timezone.now().date()},1.3,\n".encode()))
    assert (rates.kind, rates.merchant, dollar()) == ("rates", None, Decimal("1.3"))
    staff(client, "change_pricesource")
    click(client, "unsubscribe")
    assert PriceSource.objects.get().stopped_at


@pytest.mark.expensive
@pytest.mark.parametrize(("currency", "is_offered"), [("EUR", True), ("USD", False)])
def test_the_preview_of_a_shop_in_another_currency_offers_the_rates(client, bank, open_shop, currency, is_offered):
    staff(client, "add_pricesource", "change_pricesource")
    page = press(open_preview(client, open_shop(currency=currency).address), "Show offers", tax="included")
    assert ("Subscribe to daily exchange rates" in page.text, bank.paths) == (is_offered, [])
    press(page, "Publish prices", subscribes="on")
    drain(SUBSCRIPTIONS)
    assert ExchangeRate.objects.filter(per_eur="1.1").exists() == is_offered


@pytest.mark.slow
@pytest.mark.parametrize(("currency", "subscribes"), [("EUR", False), ("USD", True)], ids=["declined", "not asked"])
def test_rates_that_were_declined_in_a_preview_stay_declined(client, settings, bank, open_shop, currency, subscribes):
    settings.FEED_RATE_MAX_AGE = timedelta(days=-1)
    staff(client, "add_pricesource", "change_pricesource")
    page = press(open_preview(client, open_shop(currency=currency).address), "Show offers", tax="included")
    press(page, "Publish prices", subscribes=[])
    drain(SUBSCRIPTIONS)
    cast.alert(currency="GBP")
    run_job("needed-rates")
    assert rates.subscriptions().exists() == subscribes


@pytest.mark.slow
def test_the_checkbox_stays_cleared_once_the_rates_are_declined(client, bank, open_shop):
    staff(client, "add_pricesource", "change_pricesource")
    page = press(open_preview(client, open_shop(currency="EUR").address), "Show offers", tax="included")
    assert page.context["forms"].rates["subscribes"].value() is True
    page = press(page, "Show offers", subscribes=[])
    assert page.context["forms"].rates["subscribes"].value() is False

    press(page, "Publish prices", subscribes="on")
    assert rates.subscriptions().exists()


@pytest.mark.slow
def test_a_failed_download_is_shown(client, bank, settings):
    settings.EXCHANGE_RATES_URL = bank.shows("/moved", b"<!DOCTYPE html><html></html>")
    staff(client, "change_pricesource")
    click(client, "subscribe")
    assert "The last download failed: line 1: this is a web page" in client.get(reverse(PAGE)).text


def test_staff_who_may_only_look_cannot_subscribe(client, bank):
    staff(client, "view_pricesource")
    assert "Subscribe to daily rates" not in client.get(reverse(PAGE)).text
    assert (click(client, "subscribe"), bank.paths) == (403, [])


@pytest.mark.parametrize(
    ("shops", "alerts", "old"),
    [
        ("EUR EUR", "EUR", []),
        ("GEL", "GEL", []),
        ("", "EUR USD", []),
        ("EUR GBP", "", ["GBP"]),
        ("EUR", "USD", ["USD"]),
        ("USD", "CHF", ["CHF", "USD"]),
    ],
)
def test_old_rates_raise_an_alarm_only_if_a_site_has_several_currencies(shops, alerts, old):
    now = cast.NOW + (reference_rates()["USD"].day - cast.NOW.date()) + timedelta(days=8)
    for number, currency in enumerate(shops.split()):
        seen = [PriceObservation.of(cast.wine().pk, Decimal(50), currency, now)]
        record_observations(merchant=cast.merchant(str(number), str(number)), observations=seen, attributes={}, now=now)
    for currency in alerts.split():
        cast.alert(currency=currency)
    summaries = [each.summary for each in find_old_rates(now, alert_currencies=list_alert_currencies)]
    assert len(summaries) == bool(old)
    assert [code for code in ("CHF", "EUR", "GBP", "USD") if code in str(summaries)] == old
    load_rates(str(now.date()), USD="1.1", GBP="0.85", CHF="0.9")
    assert not list(find_old_rates(now, alert_currencies=list_alert_currencies))


@pytest.mark.parametrize("terms", ["case_6", "in_bond"])
def test_old_rates_raise_an_alarm_for_a_shop_without_plain_offers(terms):
    now = cast.NOW + (reference_rates()["GBP"].day - cast.NOW.date()) + timedelta(days=8)
    seen = [PriceObservation.of(cast.wine().pk, Decimal(50), "GBP", now, terms=terms)]
    record_observations(merchant=cast.merchant(), observations=seen, attributes={}, now=now)
    cast.alert(currency="EUR")
    [alarm] = find_old_rates(now, alert_currencies=list_alert_currencies)
    assert "GBP" in alarm.summary


def decline():
    rates.decline(now=timezone.now())


def unsubscribe():
    rates.subscribe(now=timezone.now())
    rates.unsubscribe(now=timezone.now())


def load_own_rates():
    load_rates(str(timezone.now().date()), USD="1.2")


@pytest.mark.parametrize(
    ("currency", "decide", "subscribes"),
    [
        pytest.param("EUR", None, True, id="two currencies"),
        pytest.param("USD", None, False, id="one currency"),
        pytest.param("EUR", decline, False, id="declined in the setup"),
        pytest.param("EUR", unsubscribe, False, id="unsubscribed"),
        pytest.param("EUR", load_own_rates, False, id="rates of its own"),
    ],
)
def test_a_site_that_was_never_asked_subscribes_when_it_needs_rates(settings, bank, currency, decide, subscribes):
    settings.FEED_RATE_MAX_AGE = timedelta(days=-1)  # so that any rate is old, also on the day of a release
    now = timezone.now()
    seen = [PriceObservation.of(cast.wine().pk, Decimal(50), "USD", now)]
    record_observations(merchant=cast.merchant(), observations=seen, attributes={}, now=now)
    cast.alert(currency=currency)
    if decide:
        decide()
    run_job("needed-rates")
    drain(SUBSCRIPTIONS)
    assert (rates.subscriptions().exists(), bool(bank.paths)) == (subscribes, subscribes)
    if subscribes:
        assert dollar() == Decimal("1.1")
