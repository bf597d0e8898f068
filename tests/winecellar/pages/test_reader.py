"""Pages show times and prices as the reader knows them: by their settings, or else by their browser's time zone."""

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from django.contrib.auth.models import AnonymousUser
from django.test import Client, RequestFactory
from django.urls import reverse
from django.utils import timezone

from alerts.models import Alert
from pricing.currencies import display_currency
from pricing.money.reference_rates import reference_rates
from tests.helpers.cast import alert, merchant, wine, with_app
from tests.helpers.pages.cellar import offered, project
from tests.helpers.pages.fixtures import PASSWORD
from tests.helpers.pages.html import Page, unindent
from tests.helpers.pages.results import listed_in
from tests.helpers.pricing.observed import load_rates
from winecellar.accounts.models import User
from winecellar.web.reader import reader_settings

pytestmark = pytest.mark.django_db
MONTROSE = "/wines/wn_4417"
CountQueries = Callable[..., Any]


@pytest.fixture
def rates() -> None:
    yesterday = timezone.now().date() - timedelta(days=1)
    load_rates(yesterday.isoformat(), USD="1.25", JPY="150", GBP="0.8", CHF="1")


@pytest.fixture
def montrose() -> None:
    offered("125.00", days=1, by=merchant(), of=wine())
    project()


def from_zone(zone: str, client: Client | None = None) -> Client:
    client = client or Client()
    client.cookies["winecellar-timezone"] = zone
    return client


def words(client: Client, path: str = MONTROSE) -> str:
    response = client.get(path)
    assert response.status_code == 200
    return Page(response.content.decode()).words.replace("\u00a0", " ")


# --- The currency ------------------------------------------------------------------------------------------------


@pytest.mark.usefixtures("rates", "montrose")
@pytest.mark.parametrize(
    ("zone", "price"),
    [
        ("", "$125.00 at Merchant X"),
        ("America/New_York", "$125.00 at Merchant X"),
        ("Europe/Berlin", "≈ 100,00 € 125,00 $ at Merchant X"),
        ("Europe/London", "≈ £80.00 $125.00 at Merchant X"),
        ("Europe/Zurich", "≈ CHF 100.00 $ 125.00 at Merchant X"),
        ("Asia/Tokyo", "≈ ¥15,000 $125.00 at Merchant X"),
        ("Nowhere/Atlantis", "$125.00 at Merchant X"),
        ("../../etc/passwd", "$125.00 at Merchant X"),
        ("x" * 3_000, "$125.00 at Merchant X"),
    ],
)
def test_prices_are_in_the_currency_of_the_browsers_time_zone(zone: str, price: str) -> None:
    assert price in words(from_zone(zone))


@pytest.mark.usefixtures("montrose")
def test_without_loaded_exchange_rates_prices_are_converted_by_the_reference_rate() -> None:
    page = words(from_zone("Europe/Berlin"))
    euros = f"{125 / reference_rates()['EUR'].usd_per_eur:.2f}".replace(".", ",")
    assert f"≈ {euros} € 125,00 $ at Merchant X" in page
    assert "Prices marked ≈ are converted at the built-in reference rate of" in page


@pytest.mark.slow
@pytest.mark.usefixtures("rates", "montrose")
def test_the_settings_of_an_account_come_before_the_browser(as_alice: Client) -> None:
    from_zone("Europe/Berlin", as_alice)
    assert "≈ 100,00 € 125,00 $ at Merchant X" in words(as_alice)
    User.objects.update(currency="GBP")
    assert "≈ 80,00 £ 125,00 $ at Merchant X" in words(as_alice)
    User.objects.update(currency="", time_zone="Europe/Zurich")
    assert "≈ CHF 100.00 $ 125.00 at Merchant X" in words(as_alice)
    User.objects.update(time_zone="Europe/Atlantis")  # no longer known
    assert "≈ 100,00 € 125,00 $ at Merchant X" in words(as_alice)


@pytest.mark.slow
@pytest.mark.usefixtures("rates", "montrose")
def test_an_alert_is_in_the_currency_that_the_page_shows(as_alice: Client) -> None:
    from_zone("Europe/Berlin", as_alice)
    response = as_alice.get(MONTROSE)
    assert response.context["form"].fields["currency"].choices[0] == ("EUR", "EUR")
    as_alice.post(MONTROSE, {"target": "90"})
    made = Alert.objects.get()
    assert (str(made.target), made.currency, str(made.price_when_created)) == ("90.00", "EUR", "100.00")
    assert "your price 90,00\u00a0€</text>" in unindent(as_alice.get(MONTROSE).text)


@pytest.mark.usefixtures("rates", "montrose")
def test_the_prices_of_the_search_are_in_the_readers_currency() -> None:
    client = from_zone("Europe/Berlin")
    found = {query: len(listed_in(client.get(f"/wines?{query}"))) for query in ("high=99", "high=100", "low=101")}
    assert found == {"high=99": 0, "high=100": 1, "low=101": 0}


@pytest.mark.usefixtures("rates", "montrose")
def test_a_page_reads_the_rates_once_and_only_to_convert(django_assert_num_queries: CountQueries) -> None:
    offered("130.00", days=1, by=merchant("083", "Other"), of=wine())
    with django_assert_num_queries(6 + 1):
        from_zone("Europe/Berlin").get("/wines")
    with django_assert_num_queries(6):
        from_zone("America/New_York").get("/wines")


@pytest.mark.parametrize(
    ("zone", "currency"),
    [
        ("Europe/Paris", "EUR"),
        ("Asia/Kolkata", "INR"),
        ("Asia/Calcutta", "INR"),  # the name before 1993, which some browsers send
        ("America/Sao_Paulo", "BRL"),
        ("UTC", "USD"),
        ("", "USD"),
        ("Etc/GMT+5", "USD"),
    ],
)
def test_each_time_zone_has_a_currency(zone: str, currency: str) -> None:
    request = RequestFactory().get("/")
    request.user, request.COOKIES["winecellar-timezone"] = AnonymousUser(), zone
    assert reader_settings(request).shopper.currency == currency


# --- The format ---------------------------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.usefixtures("rates", "montrose")
def test_the_first_page_of_a_visitor_follows_the_browsers_language() -> None:
    assert "≈ 100,00 € 125,00 $ at Merchant X" in words(Client(headers={"Accept-Language": "de-DE,de;q=0.9"}))


@pytest.mark.slow
@pytest.mark.usefixtures("rates", "montrose")
def test_the_format_can_be_chosen_in_the_settings_and_given_back_to_the_time_zone(as_alice: Client) -> None:
    place = {"time_zone": "Europe/Berlin", "currency": "EUR", "country": "ZZ"}
    as_alice.post(reverse("reader-settings"), place | {"region": "IE"})
    assert "≈ €100.00 $125.00 at Merchant X" in words(as_alice)
    assert '<option value="IE" selected>' in as_alice.get(reverse("notification-settings")).text
    as_alice.post(reverse("reader-settings"), place | {"region": "auto"})
    assert "≈ 100,00 € 125,00 $ at Merchant X" in words(as_alice)


@pytest.mark.slow
@pytest.mark.usefixtures("rates", "montrose")
def test_a_price_field_shows_the_alerts_currency_and_reads_back_what_it_shows(as_alice: Client) -> None:
    from_zone("Europe/Berlin", as_alice)
    assert "could be read in two ways" in as_alice.post(MONTROSE, {"target": "12,500"}).text
    assert "Enter the price in EUR." in as_alice.post(MONTROSE, {"target": "¥15000"}).text
    as_alice.post(MONTROSE, {"target": "1.250,50 £", "currency": "GBP"})
    edit = f"/alerts/{Alert.objects.get().pk}/edit"
    html = as_alice.get(edit).text
    assert 'value="1250,50"' in html and 'data-follows="id_currency">£</span></span>' in html
    assert as_alice.post(edit, {"target": "1250,50"}).status_code == 302
    assert str(Alert.objects.get().target) == "1250.50"


@pytest.mark.usefixtures("rates", "montrose")
def test_an_export_is_the_same_in_every_region() -> None:
    german, default = (from_zone(zone).get(f"{MONTROSE}/prices.csv").getvalue() for zone in ("Europe/Berlin", ""))
    assert german == default and b"125.00" in german


# --- The time zone -----------------------------------------------------------------------------------------------


def history(client: Client, path: str) -> str:
    return words(client, path).partition("History")[2]


@pytest.mark.expensive
def test_times_are_in_the_readers_time_zone(as_alice: Client) -> None:
    price_alert = alert("150")
    price_alert.decisions.create(
        event_id="evt_1", outcome="armed", reason="x", decided_at=datetime(2019, 7, 1, 22, 30, tzinfo=UTC)
    )
    path = f"/alerts/{price_alert.pk}"
    assert "1 Jul 2019, 10:30 PM" in history(as_alice, path)
    from_zone("Europe/Berlin", as_alice)
    assert "2 Jul 2019, 00:30" in history(as_alice, path)
    User.objects.update(time_zone="America/New_York")
    assert "Jul 1, 2019, 6:30 PM" in history(as_alice, path)
    User.objects.update(time_zone="No/Where")
    assert "2 Jul 2019, 00:30" in history(as_alice, path)
    from_zone("No/Where", as_alice)
    assert "1 Jul 2019, 10:30 PM" in history(as_alice, path)


@pytest.mark.usefixtures("montrose")
def test_an_alert_ends_at_the_end_of_the_day_where_the_person_is(as_alice: Client) -> None:
    from_zone("America/New_York", as_alice)
    as_alice.post(MONTROSE, {"target": "90", "expires": "2099-01-31"})
    made = Alert.objects.get()
    assert made.expires_at == datetime(2099, 2, 1, 5, tzinfo=UTC)
    fields = Page(as_alice.get(f"/alerts/{made.pk}/edit").content.decode()).all("input")
    assert [field["value"] for field in fields if field["name"] == "expires"] == ["2099-01-31"]


def test_operators_see_utc_in_the_admin() -> None:
    charlie = with_app(User.objects.create_superuser("charlie@winecellar.example", time_zone="Asia/Tokyo"))
    price_alert = alert("150")
    Alert.objects.update(created_at=datetime(2019, 7, 1, 22, 30, tzinfo=UTC))
    client = from_zone("Asia/Tokyo")
    client.force_login(charlie)
    page = words(client, f"/admin/alerts/alert/{price_alert.pk}/change/")
    assert "10:30 p.m." in page
    assert "7:30 a.m." not in page


def test_signing_in_keeps_the_browsers_time_zone_for_emails(alice: User) -> None:
    form = {"login": alice.email, "password": PASSWORD}
    from_zone("No/Where").post("/sign-in", form)
    assert User.objects.get().time_zone == ""
    from_zone("Europe/Berlin").post("/sign-in", form)
    assert User.objects.get().time_zone == "Europe/Berlin"
    from_zone("Asia/Tokyo").post("/sign-in", form)  # on a journey
    assert User.objects.get().time_zone == "Europe/Berlin"


def test_one_readers_settings_do_not_reach_the_next(as_alice: Client) -> None:
    from_zone("Asia/Tokyo", as_alice).get("/alerts")
    assert timezone.get_current_timezone_name() == "UTC"
    assert display_currency.shown_currency() == "USD"


def test_a_page_without_times_and_prices_asks_for_no_reader(
    as_alice: Client, django_assert_num_queries: CountQueries
) -> None:
    with django_assert_num_queries(0):
        assert as_alice.get("/wines/").status_code == 301
