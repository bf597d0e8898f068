"""Tests loading the demo's data."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal

import pytest
from django.contrib.auth import authenticate, get_user_model
from django.db.models import Max, Sum

from alerts.models import Alert
from jobs.models import Delivery
from pricing.currencies.old_rates import find_old_rates
from pricing.models import AnyOffer, Merchant, PriceHistory, Wine
from pricing.search.news import list_news
from tests.helpers import clean
from winecellar.cellars.models import Cellar
from winecellar.cellars.valuation.history import compare_with_now
from winecellar.cellars.valuation.values_now import list_values
from winecellar.demo.data import catalogue
from winecellar.demo.data.load import LoadedRows, load_catalogue
from winecellar.demo.data.market import DAYS
from winecellar.web.reader import reader_settings

pytestmark = pytest.mark.slow

NOW = datetime(2030, 5, 17, 9, 30, tzinfo=UTC)
NO_ROWS = LoadedRows(0, 0, 0, 0, 0, 0, 0)
TABLES = (Alert, Merchant, AnyOffer, PriceHistory, Wine, get_user_model())


@pytest.fixture(scope="module")
def loaded_once(django_db_setup, django_db_blocker):
    with django_db_blocker.unblock():
        yield load_catalogue(now=NOW)
        clean.empty_database()


@pytest.fixture
def loaded(loaded_once, db):
    return loaded_once


def rows():
    return {model: list(model.objects.order_by("pk").values()) for model in TABLES}


@pytest.mark.expensive
def test_loads_the_whole_catalogue(loaded):
    assert Wine.objects.count() == loaded.wines == len(catalogue.wines())
    assert Merchant.objects.count() == loaded.merchants == 5
    assert AnyOffer.objects.filter(terms="").count() == sum(len(wine.sold_by) for wine in catalogue.wines())
    assert AnyOffer.objects.count() == loaded.offers == len(catalogue.listings())
    assert PriceHistory.objects.count() == loaded.past_prices > 5 * loaded.offers
    assert Alert.objects.count() == loaded.alerts == sum(map(len, catalogue.alerts().values()))


@pytest.mark.expensive
def test_its_exchange_rates_are_not_out_of_date(loaded):
    assert list(find_old_rates(NOW, alert_currencies=list)) == []


def test_the_home_page_shows_price_drops_at_once(loaded):
    assert len(list_news(limit=4, now=NOW).reduced) == 4


def test_the_collector_sees_one_currency_wherever_the_browser_is(loaded, client):
    client.force_login(get_user_model().objects.get(email=catalogue.COLLECTOR.email))
    client.cookies["winecellar-timezone"] = "Europe/London"
    assert reader_settings(client.get("/").wsgi_request).shopper.currency == "USD"
    assert {Cellar.objects.get().currency, *Alert.objects.values_list("currency", flat=True)} == {"USD"}


def test_fills_the_collectors_cellar_with_ninety_valuations(loaded):
    (cellar,) = Cellar.objects.all()
    assert cellar.owner.email == catalogue.COLLECTOR.email
    assert cellar.bottles.count() == loaded.bottles
    assert 35 <= cellar.bottles.aggregate(held=Sum("quantity"))["held"] <= 45
    valuations = list(cellar.valuations.order_by("day"))
    assert [valuation.day for valuation in valuations] == [
        NOW.date() - timedelta(days=n) for n in range(DAYS - 1, -1, -1)
    ]
    assert len({valuation.value for valuation in valuations}) > DAYS / 2
    assert {valuation.without_value for valuation in valuations} == {1}
    assert cellar.bottles.filter(consumptions__isnull=False).count() == 3


def test_prices_explain_the_cellars_change_after_a_browser_has_set_the_time_zone(loaded):
    get_user_model().objects.update(time_zone="Europe/Berlin")
    cellar = Cellar.objects.get()
    week_ago = cellar.valuations.get(day=NOW.date() - timedelta(days=7))
    change = compare_with_now(week_ago, list_values(cellar, now=NOW), now=NOW).change
    assert change.amount("price") != 0
    assert change.amount("revalued") == 0


def test_loading_twice_changes_nothing(loaded):
    before = rows()
    assert load_catalogue(now=datetime(2030, 6, 1, tzinfo=UTC)) == NO_ROWS
    assert rows() == before


@pytest.mark.expensive
def test_history_ends_with_the_current_price_and_each_price_has_its_own_event(loaded):
    for offer in AnyOffer.objects.all():
        series = PriceHistory.objects.filter(wine_id=offer.wine_id, merchant_id=offer.merchant_id, terms=offer.terms)
        last = series.latest("observed_at")
        assert (last.price_usd, last.observed_at, last.event_id) == (offer.price_usd, offer.occurred_at, offer.event_id)
    assert PriceHistory.objects.values("event_id").distinct().count() == PriceHistory.objects.count()
    assert PriceHistory.objects.aggregate(last=Max("observed_at"))["last"] < NOW


def test_a_deleted_alert_stays_deleted_and_a_changed_password_stays_changed(loaded):
    Alert.objects.filter(user__email=catalogue.COLLECTOR.email).delete()
    user = get_user_model().objects.get(email=catalogue.COLLECTOR.email)
    user.set_password("another-one-now")
    user.save(update_fields=["password"])
    assert load_catalogue(now=NOW) == NO_ROWS
    assert not Alert.objects.filter(user=user).exists()
    assert authenticate(username=catalogue.COLLECTOR.email, password="another-one-now") == user


def test_only_a_missing_offer_and_its_history_are_added_again(loaded):
    offer = AnyOffer.objects.get(wine_id="wn_4417", merchant_id="mch_082", terms="")
    PriceHistory.objects.filter(wine_id=offer.wine_id, merchant_id=offer.merchant_id).delete()
    offer.delete()
    again = load_catalogue(now=NOW)
    assert (again.offers, again.wines, again.alerts) == (1, 0, 0)
    assert again.past_prices == PriceHistory.objects.filter(wine_id="wn_4417", merchant_id="mch_082").count() > 0


def test_the_collector_and_the_operator_can_sign_in_and_the_others_cannot(loaded):
    collector = authenticate(username=catalogue.COLLECTOR.email, password=catalogue.COLLECTOR.password)
    operator = authenticate(username=catalogue.OPERATOR.email, password=catalogue.OPERATOR.password)
    assert (collector.is_staff, collector.is_superuser) == (False, False)
    assert (operator.is_staff, operator.is_superuser) == (True, True)
    for person in catalogue.OTHERS:
        assert not get_user_model().objects.get(email=person.email).has_usable_password()


def test_every_alert_has_a_target_below_the_price_and_is_queued_for_its_first_check(loaded):
    for alert in Alert.objects.all():
        offers = AnyOffer.objects.filter(wine_id=alert.wine_id, terms="")
        if alert.merchant_id:
            offers = offers.filter(merchant_id=alert.merchant_id)
        assert Decimal("0.85") * min(o.price_usd for o in offers) < alert.target < min(o.price_usd for o in offers)
        assert alert.state == Alert.State.PENDING
    others = ("vintage-alerts", "family-joining", "bottle-matching", "search-alerts")
    queued = Delivery.objects.exclude(subscription__name__in=others)
    assert queued.count() == Alert.objects.count() + Wine.objects.count()  # each wine is queued for the search index
