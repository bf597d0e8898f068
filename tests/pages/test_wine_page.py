"""A wine's page: the best price, the form for an alert, the offers, and the chart with its table."""

from collections.abc import Callable
from decimal import Decimal
from itertools import takewhile
from typing import Any

import pytest
from django.test import Client

from pricing.models import Merchant, Offer
from tests.cast import alert, merchant, wine
from tests.pages.cellar import asked, left, offered
from tests.pages.html import Page, unindent

MONTROSE = "/wines/wn_4417"
CountQueries = Callable[..., Any]


def page(client: Client, path: str = MONTROSE) -> Page:
    response = client.get(path)
    assert response.status_code == 200
    return Page(response.content.decode())


def words(client: Client, path: str = MONTROSE) -> str:
    return page(client, path).words.replace("\u00a0", " ")


def value_of(page: Page, name: str) -> str:
    """Returns the value of a field: what is entered, or the option that is selected."""
    for tag, attributes in page.tags:
        if tag == "input" and attributes.get("name") == name:
            return attributes.get("value", "")
    start = next(n for n, (tag, attributes) in enumerate(page.tags) if tag == "select" and attributes["name"] == name)
    options = takewhile(lambda each: each[0] == "option", page.tags[start + 1 :])
    return next((attributes["value"] for _, attributes in options if "selected" in attributes), "")


def range_shown(page: Page) -> str:
    (chosen,) = [link["href"] for link in page.all("a") if link.get("aria-current") == "true"]
    return chosen


@pytest.mark.usefixtures("cellar")
def test_the_page_begins_with_the_price_and_the_chart(stranger: Client) -> None:
    seen = words(stranger)
    order = [
        "Ch. Montrose 2016",
        "Saint-Estèphe, France · Red · 75 cl",
        "$160.00 at Merchant X, checked just now",
        "Usually $150.00",
        "Alert Add Drink Note",
        "Price history",
        "Show as table",
        "Offers 2 offers, price per bottle (75 cl)",
        "Create alert",
    ]
    places = [seen.find(part) for part in order]
    assert -1 not in places, order[places.index(-1)]
    assert places == sorted(places)


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_each_offer_links_to_the_wine_at_the_shop(stranger: Client) -> None:
    Offer.objects.filter(merchant="mch_082").update(url="https://www.shop-x.example/montrose?year=2016&size=75")
    Merchant.objects.filter(pk="mch_083").update(website="https://cave.example")
    seen = page(stranger)
    links = [link for link in seen.all("a") if link["href"].startswith("https:")]
    to_x, to_cave = "https://www.shop-x.example/montrose?year=2016&size=75", "https://cave.example"
    assert [link["href"] for link in links] == [to_x, to_x, to_cave]  # the best price, and the list of offers
    assert {link["rel"] for link in links} == {"nofollow noopener"}
    assert [(row[0].split(" In stock")[0], row[-1]) for row in seen.table("Order")] == [
        ("Merchant X shop-x.example", "Go to shop : Merchant X"),
        ("La Cave du Pont cave.example", "Go to shop : La Cave du Pont"),
    ]


@pytest.mark.usefixtures("cellar")
def test_the_chart_says_in_words_what_it_draws(stranger: Client) -> None:
    text = stranger.get(MONTROSE).content.decode()
    assert "Best price of Ch. Montrose 2016</title>" in text
    assert "Lowest $149.00, highest $171.00." in text
    assert "$9.00" not in text  # it arrived late: nobody could have bought at it
    assert ">$160</text>" in text  # the price now


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_the_table_holds_every_step_of_the_chart_newest_first(stranger: Client) -> None:
    rows = stranger.get(MONTROSE).context["rows"]
    seen = [(step.price, name) for step, name, _ in rows]
    assert seen == [
        (Decimal("160.00"), "Merchant X"),
        (Decimal("168.00"), "La Cave du Pont"),
        (Decimal("149.00"), "La Cave du Pont"),
        (Decimal("171.00"), "Merchant X"),
        (Decimal("150.00"), "Merchant X"),
        (Decimal("170.00"), "Merchant X"),
    ]
    table = words(stranger).partition("All price changes")[2]
    places = [table.find(f"{name} ${price}") for price, name in seen]
    assert -1 not in places
    assert places == sorted(places)


@pytest.mark.slow
@pytest.mark.django_db
def test_a_long_table_shows_the_latest_and_says_so(stranger: Client) -> None:
    for number in range(130):
        asked(str(100 + number % 2), days=80 - number / 2, by=merchant(), of=wine())
    offered("99.00", days=1, by=merchant(), of=wine())
    seen = words(stranger)
    assert "The latest 100 of 131 price changes" in seen
    assert len(stranger.get(MONTROSE).context["rows"]) == 100


@pytest.mark.usefixtures("cellar")
def test_the_page_suggests_prices_for_an_alert(stranger: Client) -> None:
    seen = page(stranger)
    links = [link["href"] for link in seen.all("a") if link["href"].startswith("?target=")]
    assert links == ["?target=152.00#watch", "?target=149.00#watch", "?target=144.00#watch"]
    suggested = seen.words.partition("More options")[0]
    assert "$152.00 5% below today, reached twice since " in suggested
    assert "$149.00 7% below today, reached once since " in suggested
    assert suggested.count(", reached") == 2  # the price was never $144.00
    assert value_of(seen, "target") == ""


@pytest.mark.usefixtures("cellar")
@pytest.mark.parametrize(
    ("query", "filled_in"),
    [
        ("target=150", {"target": "150"}),
        ("target=%24149.00", {"target": "$149.00"}),
        ("target=x", {"target": "x"}),
        ("kind=percent&percent=10", {"kind": "percent", "percent": "10"}),
        ("kind=low&low_days=15", {"kind": "low", "low_days": "15"}),
        ("kind=back&merchant=mch_083", {"kind": "back", "merchant": "mch_083"}),
        ("target=150&name=Gift&expires=2027-01-02", {"target": "150", "name": "Gift", "expires": "2027-01-02"}),
    ],
)
def test_an_address_fills_in_the_form(stranger: Client, query: str, filled_in: dict[str, str]) -> None:
    seen = page(stranger, f"{MONTROSE}?{query}")
    assert {name: value_of(seen, name) for name in filled_in} == filled_in
    assert "aria-invalid" not in str(seen.tags)


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_a_shop_that_does_not_sell_it_is_no_choice(stranger: Client) -> None:
    merchant("999", "Elsewhere")
    for key in ("mch_999", "mch_%00", "x"):
        seen = page(stranger, f"{MONTROSE}?target=150&merchant={key}")
        assert value_of(seen, "merchant") == ""
        assert "Elsewhere" not in seen.words


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_my_own_price_is_in_the_chart_and_my_alerts_are_listed(as_alice: Client) -> None:
    alert("151", state="paused")
    alert("140")
    alert("145")
    alert("155", owner="bob")
    text = unindent(as_alice.get(MONTROSE).text)
    assert "your price $145.00</text>" in text
    seen = words(as_alice)
    assert "My alerts $151.00 or less Paused $145.00 or less Active $140.00 or less Active" in seen
    assert "155" not in seen


@pytest.mark.usefixtures("cellar")
def test_a_price_of_mine_that_is_far_away_does_not_flatten_the_chart(as_alice: Client) -> None:
    alert("20")
    text = unindent(as_alice.get(MONTROSE).text)
    assert ">your price $20.00<" not in text
    assert "$20.00 or less" in text


@pytest.mark.usefixtures("cellar")
def test_a_wine_without_offers_still_has_a_page_and_a_form(stranger: Client) -> None:
    seen = words(stranger, "/wines/wn_2")
    assert "Out of stock No shop sells this wine right now. Create an alert and we’ll email you when one does." in seen
    assert "No prices yet." in seen
    assert "Your price" in seen


@pytest.mark.django_db
def test_history_without_an_offer_and_one_single_price_are_drawn(stranger: Client) -> None:
    asked("20.00", days=200, by=merchant(), of=wine())
    offered("20.00", days=100, by=merchant(), of=wine())
    assert "$20.00 the whole time." in stranger.get(MONTROSE).content.decode()


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_a_withdrawn_offer_is_no_price_now_and_leaves_a_gap(stranger: Client) -> None:
    left("083", days=6)
    left("082", days=2)
    seen = words(stranger)
    assert "Out of stock No shop sells this wine right now." in seen
    assert "Offers No shop sells this wine right now." in seen
    assert "Merchant X" not in seen.partition("Price history")[0].partition("Offers")[2]
    assert '<g class="now">' not in stranger.get(MONTROSE).content.decode()
    assert page(stranger).table("Since")[0][1:] == ["No offer", "–"]
    assert "Out of stock" in words(stranger, "/wines?q=montrose")


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_the_best_price_comes_from_an_offer_in_stock(stranger: Client) -> None:
    left("082", days=2)
    seen = words(stranger)
    assert "$168.00 at La Cave du Pont, checked just now" in seen
    assert "Offers 1 offer, price per bottle (75 cl)" in seen
    names = [name for _, name, _ in stranger.get(MONTROSE).context["rows"]]
    assert "Merchant X" in names  # who was the best keeps its name in the table


@pytest.mark.django_db
@pytest.mark.parametrize(
    ("days_known", "price", "said"),
    [(40, "80", "Reduced by 20%, usually $100.00"), (40, "96", "Usually $100.00"), (13, "80", "")],
)
def test_the_page_names_the_usual_price_after_two_weeks(stranger: Client, days_known, price, said) -> None:
    asked("100", days=days_known, by=merchant(), of=wine())
    offered(price, days=2, by=merchant(), of=wine())
    seen = words(stranger).replace(" ,", ",")
    assert seen.partition("checked just now")[2].partition("Alert")[0].strip() == said


def test_other_methods_are_refused(stranger: Client) -> None:
    assert stranger.put(MONTROSE).status_code == 405
    assert stranger.delete(MONTROSE).status_code == 405
