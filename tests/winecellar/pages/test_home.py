"""The home page: for a visitor, for a new account, and for a person with alerts and a cellar."""

import re
from collections.abc import Callable
from datetime import timedelta
from typing import Any
from uuid import uuid4

import pytest
from django.test import Client
from django.utils import timezone

from pricing.feeds.credentials import create_key, create_secret, revoke
from pricing.models import AnyOffer, Wine
from tests.helpers.cast import alert, merchant, person, wine, with_app
from tests.helpers.cellars.cast import bottle
from tests.helpers.cellars.cast import cellar as cellar_of
from tests.helpers.pages.cellar import asked, offered, project, refresh_price_drops
from tests.helpers.pages.html import Page
from winecellar.cellars.models import Valuation
from winecellar.web import views

CountQueries = Callable[..., Any]


def page(client: Client) -> Page:
    response = client.get("/")
    assert response.status_code == 200
    seen = Page(response.content.decode())
    assert seen.faults == []
    return seen


def words(client: Client) -> str:
    return page(client).words.replace("\u00a0", " ")


def drops(client: Client) -> str:
    """Returns the words before the list of other wines."""
    return words(client).partition("My alerts")[2].partition(" Wines ")[0]


def fell(number: str, before: str, now: str) -> None:
    asked(before, days=20, by=merchant(), of=wine(number, name=f"Cru {number}", producer=""))
    offered(now, days=2, by=merchant(), of=wine(number))


@pytest.mark.django_db
def test_a_visitor_reads_what_we_do_and_can_search(stranger: Client, django_assert_num_queries: CountQueries) -> None:
    with django_assert_num_queries(1 + 2 + 1):  # the biggest price drops; the catalogue; merchants’ credentials
        seen = page(stranger)
    assert "Get an email when the wine you want drops to your price" in seen.words
    assert [form["action"] for form in seen.all("form")] == ["/wines"]
    assert {"/wines", "/sign-in"} <= {link["href"] for link in seen.all("a")}


@pytest.mark.django_db
def test_a_visitor_sees_the_biggest_price_drops_of_the_week(
    stranger: Client, django_assert_num_queries: CountQueries
) -> None:
    for number, now in (("0", "90"), ("1", "50"), ("2", "99"), ("3", "120")):
        fell(number, "100", now)
    project()
    refresh_price_drops()
    with django_assert_num_queries(
        4 + 5 + 2
    ):  # drops, wines, offers, usual prices; the catalogue; pictures, credentials
        seen = drops(stranger)
    assert "Reduced this week Cru 1 2016 $50.00 50% less usually $100.00 Merchant X Create alert for Cru 1" in seen
    assert "Cru 2" not in seen  # it fell by 1%
    assert "Cru 3" not in seen


@pytest.mark.django_db
def test_order_and_threshold_of_the_drops_follow_the_prices_shown(stranger: Client) -> None:
    for number, now in (("1", "50"), ("2", "60"), ("3", "70")):
        fell(number, "100", now)
    project()
    refresh_price_drops()
    AnyOffer.objects.filter(wine=wine("1")).update(price_usd="99.95")
    AnyOffer.objects.filter(wine=wine("2")).update(price_usd="95")
    assert re.findall(r"(\d+)% less", drops(stranger)) == ["30", "5"]
    assert "Cru 1" not in drops(stranger)


@pytest.mark.django_db
def test_a_drop_that_is_over_is_not_shown(stranger: Client) -> None:
    fell("1", "100", "50")
    project()
    refresh_price_drops()
    AnyOffer.objects.update(price_usd="101")
    assert "Cru 1" not in drops(stranger)
    AnyOffer.objects.update(price_usd="50", withdrawn_at=timezone.now())
    assert "Cru 1" not in drops(stranger)


@pytest.mark.django_db
def test_a_new_account_sees_the_next_steps(as_alice: Client) -> None:
    seen = words(as_alice)
    for text in (
        "Find a wine and tell us your price. We’ll email you when a shop offers it for that or less.",
        "Add your bottles to see what they’re worth and what to drink next.",
    ):
        assert text in seen


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_wines_at_my_price_are_shown_with_a_link_to_the_shop(as_alice: Client) -> None:
    AnyOffer.objects.update(url="https://shop.example/montrose")
    alert("165", state="fired")
    alert("140")
    alert("150", state="fired")  # the price has gone up since
    alert("166", state="fired", owner="bob")
    seen = page(as_alice)
    assert "At your price now Ch. Montrose 2016 $160.00 at Merchant X, your price $165.00 Go to shop" in seen.words
    assert "your price $150.00" not in seen.words
    assert "your price $166.00" not in seen.words
    assert "https://shop.example/montrose" in [link["href"] for link in seen.all("a")]


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_without_a_wine_at_my_price_the_page_says_so(as_alice: Client) -> None:
    alert("140")
    assert "None of your wines are at your price right now. See your alerts" in words(as_alice)


@pytest.mark.slow
@pytest.mark.django_db
def test_one_list_has_the_drops_of_my_alerts_and_cellar_and_then_the_others(as_alice: Client) -> None:
    for number, now in enumerate(["95", "50", "70", "97"]):
        fell(str(number), "100", now)
    project()
    refresh_price_drops()
    alert("20", wine=wine("0"))
    alert("20", wine=wine("3"))
    bottle(wine("2"), inside=cellar_of("alice"))
    assert (
        "Reduced this week Cru 2 2016 My wine $70.00 at Merchant X 30% less usually $100.00"
        " Cru 0 2016 My wine $95.00 at Merchant X 5% less usually $100.00"
        " Cru 1 2016 $50.00 at Merchant X 50% less usually $100.00 See all reduced wines My cellar"
    ) in words(as_alice)
    assert words(as_alice).count("30% less") == 1


@pytest.mark.expensive
@pytest.mark.django_db
@pytest.mark.parametrize(("days_away", "heading", "percents"), [(1, "this week", ["10"]), (12, "since", ["30", "10"])])
def test_my_drops_are_those_of_the_week_or_of_a_longer_absence(
    as_alice: Client, days_away: int, heading: str, percents: list[str]
) -> None:
    fell("0", "100", "90")
    asked("100", days=40, by=merchant(), of=wine("1"))
    offered("70", days=10, by=merchant(), of=wine("1"))
    project()
    refresh_price_drops()
    alert("20", wine=wine("0"))
    alert("20", wine=wine("1"))
    session = as_alice.session
    session[views.VISITS] = [(timezone.now() - timedelta(days=days_away)).isoformat()]
    session.save()
    seen = drops(as_alice)
    assert f"Reduced {heading}" in seen
    assert re.findall(r"(\d+)% less", seen) == percents
    assert drops(as_alice) == seen  # the same visit


@pytest.mark.django_db
def test_a_wine_is_shown_once_with_the_vintage_that_fell_most(stranger: Client) -> None:
    for number, now in (("1", "60"), ("2", "50"), ("3", "100")):
        fell(number, "100", now)
    Wine.objects.update(family_id=uuid4())
    project()
    refresh_price_drops()
    assert set(re.findall(r"Cru \d", words(stranger))) == {"Cru 2"}


@pytest.mark.slow
@pytest.mark.django_db
def test_the_other_vintages_of_an_alert_for_any_vintage_are_my_wines(as_alice: Client) -> None:
    wine("1", vintage=2011)
    fell("1", "100", "90")
    alert("20", vintage_name="montrose")
    Wine.objects.update(family_id=uuid4())
    project()
    refresh_price_drops()
    assert "2011 My wine $90.00" in drops(as_alice)


@pytest.mark.slow
@pytest.mark.django_db
def test_a_new_site_shows_its_wines_and_claims_no_usual_price(as_alice: Client) -> None:
    asked("100", days=13, by=merchant(), of=wine())
    offered("60", days=0.01, by=merchant(), of=wine())
    project()
    alert("20")
    refresh_price_drops()
    for seen in (words(as_alice), words(Client())):
        assert "$60.00" in seen
        assert "Reduced" not in seen
        assert "usually" not in seen


@pytest.mark.expensive
@pytest.mark.django_db
def test_a_site_without_drops_shows_wines_with_or_without_prices(as_alice: Client) -> None:
    assert "There are no wines yet." in words(Client())
    wine("1", name="Talbot", producer="")
    offered("60", days=0.01, by=merchant(), of=wine())
    project()
    for client in (as_alice, Client()):
        links = {link["href"] for link in page(client).all("a")}
        assert {"/wines/wn_1?any_vintage=yes", "/wines/wn_4417?any_vintage=yes"} <= links
        assert "$60.00" in words(client)
        assert "rice drops" not in words(client)


@pytest.mark.slow
@pytest.mark.django_db
def test_an_operator_is_asked_for_a_shop_until_there_are_prices(client: Client) -> None:
    operator = with_app(person())
    operator.is_superuser = True
    operator.save()
    client.force_login(operator)
    wine()
    assert "This site has no prices yet." in words(client)
    offered("60", days=1, by=merchant(), of=wine())
    assert "no prices" not in words(client)


@pytest.mark.django_db
@pytest.mark.parametrize("create", [create_key, create_secret])
def test_merchants_are_invited_only_where_some_send_prices(stranger: Client, create: Callable[..., Any]) -> None:
    credential, _ = create(merchant=merchant(), note="", now=timezone.now())
    assert "Sell wine?" in words(stranger)
    revoke(credential, now=timezone.now())
    assert "Sell wine?" not in words(stranger)


@pytest.mark.django_db
def test_bottles_that_are_ready_are_suggested(as_alice: Client) -> None:
    year, mine = timezone.now().year, cellar_of("alice")
    for name, window in {
        "Old": (year - 9, year),
        "Soon": (year - 1, year + 3),
        "Young": (year + 1, year + 9),
        "Any time": (None, None),
    }.items():
        bottle(None, inside=mine, name=name, drink_from=window[0], drink_until=window[1], paid="20")
    bottle(None, inside=mine, name="Empty", drink_from=year, drink_until=year, quantity=0)
    bottle(None, inside=cellar_of("bob"), name="Theirs", drink_from=year, drink_until=year)
    seen = words(as_alice).partition("Drink next")[2]
    assert re.findall("Old|Soon|Young|Any time|Empty|Theirs", seen) == ["Old", "Soon"]
    assert "Old drink this year" in seen


@pytest.mark.django_db
def test_the_cellar_shows_its_value_and_the_weeks_price_changes(as_alice: Client) -> None:
    bottle(None, inside=cellar_of("alice", currency="EUR"), own_value="420", own_currency="EUR")
    for days, change in ((1, "5.00"), (2, "2.50"), (9, "80.00")):
        Valuation.objects.create(
            cellar=cellar_of("alice"), day=timezone.now().date() - timedelta(days=days), currency="EUR",
            usd_rate="0.9", value="100.00", price_change=change, bottles=3, without_value=1,
        )  # fmt: skip
    assert "My cellar €420.00 +€7.50 from price changes this week Open my cellar" in words(as_alice)


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_the_catalogue_fills_the_page_until_there_are_bottles(as_alice: Client) -> None:
    project()
    assert "Montrose" in words(as_alice)
    bottle(None, inside=cellar_of("alice"))
    assert "Montrose" not in words(as_alice)


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_the_page_takes_a_fixed_number_of_queries(as_alice: Client, django_assert_num_queries: CountQueries) -> None:
    for number in range(30):
        alert(str(100 + number), state="fired" if number % 2 else "armed")
        asked("200.00", days=20, by=merchant(), of=wine(str(number)))
        offered("150.00", days=2, by=merchant(), of=wine(str(number)))
        bottle(wine(str(number)), inside=cellar_of("alice"))
    project()
    refresh_price_drops()
    as_alice.get("/")  # a new visit is written to the session
    # The session, the person, their address, that it works, what is unread; the drops with wines, offers and usual
    # prices, and all pictures; their alerts: how many, those at their price, their twins, the offers; their wines,
    # those for any vintage, the drops, offers, usual prices and names; the cellar, bottles without facts, those to
    # drink, rates and the total, its change; merchants' credentials; their producers: the
    # cellar, its wines, the alerts, and their news.
    with django_assert_num_queries(5 + 5 + 4 + 6 + 6 + 1 + 4):
        as_alice.get("/")
