"""A wine's page: the best price, the form for an alert, the offers, and the chart with its table."""

import csv
import io
from collections.abc import Callable
from datetime import timedelta
from decimal import Decimal
from itertools import takewhile
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone

from pricing.models import AnyOffer, Merchant
from tests.helpers.cast import alert, described, merchant, wine
from tests.helpers.cellars.cast import bottle
from tests.helpers.cellars.cast import cellar as cellar_of
from tests.helpers.pages.cellar import asked, left, offered, project
from tests.helpers.pages.html import Page, unindent
from tests.helpers.pricing.observed import load_rates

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
        "Usually $168.00",  # for 43 of the 90 days it cost less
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
    AnyOffer.objects.filter(merchant="mch_082").update(url="https://www.shop-x.example/montrose?year=2016&size=75")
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


@pytest.mark.expensive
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
    assert "Out of stock Create an alert and we’ll email you when a shop has it." in seen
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
    assert "Out of stock At Merchant X since" in seen
    assert "The shop no longer offers it. Create an alert" in seen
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


@pytest.mark.slow
@pytest.mark.django_db
def test_a_price_in_another_currency_is_shown_beside_that_in_the_readers(stranger: Client) -> None:
    offer = offered("110.00", days=1, by=merchant(), of=wine())
    type(offer).objects.update(native_price="1100.00", native_currency="EUR")
    load_rates(timezone.now().date().isoformat(), USD="1.20")
    assert "$1,320.00 €1,100.00 at Merchant X" in words(stranger)
    assert page(stranger).table("Order")[0][1].split() == ["≈", "$1,320.00", "€1,100.00"]


@pytest.mark.django_db
def test_a_wine_that_is_no_longer_listed_has_no_form_for_alerts(stranger: Client) -> None:
    wine("9", retired_at=timezone.now())
    seen = page(stranger, "/wines/wn_9")
    assert "no longer listed" in seen.words
    assert [form["method"] for form in seen.all("form")] == ["get"]


@pytest.mark.django_db
@pytest.mark.parametrize(
    ("path", "status"),
    [
        ("/wines/%00", 400),
        ("/wines/wn_%00", 400),
        ("/wines/%ff", 404),
        ("/wines/wn_none", 404),
        ("/wines/" + "x" * 3_000, 404),
        ("/wines/wn_4417/", 404),
        ("/wines/../alerts", 404),
        ("/w/%2500/", 404),
    ],
)
def test_an_address_that_names_no_wine_is_refused(stranger: Client, path: str, status: int) -> None:
    assert stranger.get(path).status_code == status


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_the_page_takes_a_fixed_number_of_queries(
    stranger: Client, as_alice: Client, django_assert_num_queries: CountQueries
) -> None:
    for number in range(40):
        asked("99.00", days=number + 0.5, by=merchant("083"), of=wine())
        alert(str(20 + number))
    described(wine(), *(wine(str(year), vintage=year) for year in range(2000, 2010)))
    # The wine, other vintages, all their offers, its titles and history, near names, the picture, its
    # days, its usual price, how often it is checked, how to order without a link; 7 to search for similar wines.
    with django_assert_num_queries(18):
        stranger.get(f"{MONTROSE}?target=100&merchant=mch_083")
    with django_assert_num_queries(18):
        stranger.get(f"{MONTROSE}?range=all")
    # The session, the person, their address, what is unread; their alerts and cellar; pasted pages.
    with django_assert_num_queries(18 + 4 + 2 + 1):
        as_alice.get(MONTROSE)


@pytest.mark.expensive
@pytest.mark.usefixtures("cellar")
def test_other_vintages_and_sizes_are_linked_with_their_prices(stranger: Client) -> None:
    for number, fields in {
        "2018": {"vintage": 2018},
        "2009": {"vintage": 2009},
        "nv": {"vintage": None},
        "magnum": {"vintage": 2010, "size_ml": 1_500},
        "other": {"vintage": 2011, "name": "Domaine Montrose", "producer": "", "region": "Languedoc"},
        "second": {"vintage": 2012, "name": "La Dame de Montrose"},
        "gone": {"vintage": 2013, "retired_at": timezone.now()},
    }.items():
        described(wine(), wine(number, **fields))
    offered("120.00", days=1, by=merchant(), of=wine("2009"))
    offered("300.00", days=1, by=merchant(), of=wine("magnum"))
    vintages = "2018 Out of stock 2016 $160.00 2010 · 1.5 l $300.00 2009 $120.00 NV Out of stock"
    assert f"Vintages and sizes {vintages} Price history" in words(stranger)
    links = [link["href"] for link in page(stranger).all("a")]
    assert "/wines/wn_2009" in links
    assert "2016 · 75 cl $160.00 2010 · 1.5 l $300.00" in words(stranger, "/wines/wn_magnum")


# --- The link to the shop in emails ------------------------------------------------------------------------------


@pytest.mark.usefixtures("cellar")
def test_the_link_in_emails_leads_to_the_shops_present_page_of_the_wine(stranger: Client) -> None:
    path = f"{MONTROSE}/shop?at=La+Cave+du+Pont"
    assert stranger.get(path)["Location"] == MONTROSE  # the shop has no page
    Merchant.objects.filter(pk="mch_083").update(website="https://cave.example/")
    assert stranger.get(path)["Location"] == "https://cave.example/"
    AnyOffer.objects.filter(merchant="mch_083").update(url="https://cave.example/montrose?a=1&b=2")
    assert stranger.get(path)["Location"] == "https://cave.example/montrose?a=1&b=2"
    left("083", days=1)
    assert stranger.get(path)["Location"] == "https://cave.example/montrose?a=1&b=2"


@pytest.mark.usefixtures("cellar")
@pytest.mark.parametrize("query", ["", "?at=", "?at=Nobody", "?at=https://evil.example/", "?at=%00", "?at=%ff"])
def test_a_link_to_an_unknown_shop_leads_to_the_wines_page(stranger: Client, query: str) -> None:
    response = stranger.get(f"{MONTROSE}/shop{query}")
    assert (response.status_code, response["Location"]) == (302, MONTROSE)
    assert stranger.post(f"{MONTROSE}/shop{query}").status_code == 405


@pytest.mark.usefixtures("cellar")
@pytest.mark.parametrize(
    ("key", "label", "low"), [("30d", "30 days", "149.00"), ("90d", "90 days", "149.00"), ("1y", "All", "149.00")]
)
def test_the_chart_has_ranges_by_address(stranger: Client, key: str, label: str, low: str) -> None:
    response = stranger.get(f"{MONTROSE}?range={key}")
    seen = Page(response.content.decode())
    assert str(response.context["chart"].low.value) == low
    assert response.context["range"].label == label
    assert range_shown(seen) == f"?range={key}#history"


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_a_range_keeps_the_price_in_the_address_and_an_unknown_one_is_90_days(stranger: Client) -> None:
    links = [link["href"] for link in page(stranger, f"{MONTROSE}?target=150").all("a")]
    assert "?target=150&range=1y#history" in links
    for key in ("", "x", "%00", "9" * 5_000):
        assert range_shown(page(stranger, f"{MONTROSE}?range={key}")) == "?range=90d#history"


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_all_goes_back_to_the_first_price_and_shows_gaps(stranger: Client) -> None:
    left("083", days=6)
    left("082", days=2)
    project()
    response = stranger.get(f"{MONTROSE}?range=all")
    steps = [step for step, *_ in response.context["rows"]]
    assert (steps[-1].price, (timezone.now() - steps[-1].at).days) == (Decimal("170.00"), 120)
    assert steps[0].until is not None
    (since, price) = Page(response.content.decode()).table("Since")[0]
    assert (since[:10], price) == (f"{timezone.now() - timedelta(days=1):%Y-%m-%d}", "–")


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_the_lowest_price_is_that_of_the_whole_history(stranger: Client) -> None:
    asked("99.00", days=800, by=merchant(), of=wine())
    project()
    seen = words(stranger)
    assert "Lowest price we’ve seen: $99.00 on " in seen
    assert "30 days 90 days 1 year All" in seen


@pytest.mark.django_db
@pytest.mark.parametrize("key", ["30d", "90d", "1y", "all"])
def test_a_chart_covers_only_the_time_that_we_have_watched(stranger: Client, key: str) -> None:
    asked("100.00", days=5, by=merchant(), of=wine())
    offered("90.00", days=1, by=merchant(), of=wine())
    project()
    response = stranger.get(f"{MONTROSE}?range={key}")
    chart = response.context["chart"]
    assert (chart.high.x, round(chart.low.x), chart.date_unit) == (0, 80, "day")
    assert len(chart.dates) >= 2
    assert "90 days" not in Page(response.content.decode()).words


@pytest.mark.django_db
def test_a_wine_known_for_minutes_has_no_chart_and_no_low(stranger: Client) -> None:
    offered("90.00", days=0.005, by=merchant(), of=wine())
    project()
    seen = words(stranger)
    assert "Price history No changes yet. First price: " in seen
    assert "Lowest price we’ve seen" not in seen
    assert seen.index("Offers 1 offer") < seen.index("Price history")


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_my_own_bottles_are_on_the_page_and_nobody_elses(as_alice: Client, stranger: Client) -> None:
    mine = bottle(wine(), inside=cellar_of("alice"), quantity=7)
    bottle(wine(), inside=cellar_of("bob"), quantity=5)
    seen = page(as_alice)
    assert "My bottles 2016 · 75 cl 7 bottles" in seen.words
    assert f"/cellar/bottles/{mine.pk}/edit" in [link["href"] for link in seen.all("a")]
    assert "5 bottles" not in seen.words
    assert "7 bottles" not in words(stranger)


@pytest.mark.usefixtures("cellar")
@pytest.mark.parametrize("formula", ["=cmd|' /C calc'!A0", "＝1+1"])
def test_every_price_is_in_the_file_oldest_first_with_ends_and_late_ones(stranger: Client, formula: str) -> None:
    merchant("083").__class__.objects.filter(pk="mch_083").update(name=formula)
    left("083", days=6)
    response = stranger.get(f"{MONTROSE}/prices.csv")
    assert response["Content-Disposition"] == 'attachment; filename="wn_4417-prices.csv"'
    head, *rows = csv.reader(io.StringIO(b"".join(response).decode("utf-8-sig")))
    assert head == ["observed_at", "merchant_id", "merchant", "price_usd", "late"]
    assert [(row[1], row[3], row[4]) for row in rows] == [
        ("mch_082", "170.00", "no"),
        ("mch_082", "150.00", "no"),
        ("mch_082", "171.00", "no"),
        ("mch_083", "149.00", "no"),
        ("mch_082", "9.00", "yes"),
        ("mch_083", "168.00", "no"),
        ("mch_083", "", "no"),
        ("mch_082", "160.00", "no"),
    ]
    assert {row[2] for row in rows} == {"Merchant X", f"'{formula}"}
    assert [row[0] for row in rows] == sorted(row[0] for row in rows)


@pytest.mark.django_db
def test_the_file_of_no_wine_is_not_there(stranger: Client) -> None:
    assert stranger.get("/wines/wn_none/prices.csv").status_code == 404
    assert stranger.get("/wines/%00/prices.csv").status_code == 400


@pytest.mark.usefixtures("cellar")
def test_other_methods_are_refused(stranger: Client) -> None:
    assert stranger.put(MONTROSE).status_code == 405
    assert stranger.delete(MONTROSE).status_code == 405
