"""The list of wines: search, pages, best prices, and what it answers to nonsense."""

from collections.abc import Callable
from typing import Any
from urllib.parse import urlencode

import pytest
from django.test import Client
from django.utils import timezone

from pricing.models import Wine
from tests.helpers.cast import merchant, wine
from tests.helpers.pages.cellar import asked, left, offered, project, refresh_price_drops
from tests.helpers.pages.html import Page
from tests.helpers.pages.results import listed_in

CountQueries = Callable[..., Any]


def words(client: Client, path: str) -> str:
    project()
    response = client.get(path)
    assert response.status_code == 200
    return Page(response.content.decode()).words.replace("\u00a0", " ")


@pytest.mark.usefixtures("cellar")
def test_each_wine_shows_its_best_price_and_the_shop(stranger: Client) -> None:
    seen = words(stranger, "/wines")
    assert "Ch. Montrose 2016 Saint-Estèphe, France $160.00 Merchant X" in seen
    assert "Bandol Rosé 2022 Domaine Tempier · Provence, France Out of stock" in seen


@pytest.mark.django_db
def test_only_unusual_bottle_sizes_are_named(stranger: Client) -> None:
    wine("1", size_ml=750)
    wine("2", size_ml=1_500)
    assert words(stranger, "/wines").count("Magnum, 1.5 l") == 1
    assert "75 cl" not in words(stranger, "/wines")


@pytest.mark.django_db
def test_only_a_reduced_wine_shows_its_usual_price(stranger: Client) -> None:
    for number, price in (("1", "80.00"), ("2", "97.00")):
        asked("100.00", days=40, by=merchant(), of=wine(number))
        offered(price, days=10, by=merchant(), of=wine(number))
    refresh_price_drops()
    seen = words(stranger, "/wines")
    assert "$80.00 Merchant X 20% less usually $100.00" in seen
    assert seen.count("usually") == 1


@pytest.mark.parametrize(
    "search",
    [
        *(
            "montrose",
            "MONTROSE",
            "chateau montrose",
            "Château",
            "saint-estephe",
            "saint estèphe",
            "2016",
            "ch. 2016 france",
        ),
        *("mont estephe 16", "  montrose  ", "montrose-2016"),
    ],
)
@pytest.mark.usefixtures("cellar")
def test_every_word_may_be_in_name_producer_region_or_vintage_without_its_accents(
    stranger: Client, search: str
) -> None:
    response = stranger.get("/wines", {"q": search})
    assert [row.wine.pk for row in listed_in(response)] == ["wn_4417"]


@pytest.mark.parametrize("search", ["sassicaia bolgheri", "%", "_", "\\", "' OR 1=1--", "\ufffd", "<script>"])
@pytest.mark.usefixtures("cellar")
def test_a_search_that_finds_nothing_says_what_to_do(stranger: Client, search: str) -> None:
    response = stranger.get("/wines", {"q": search})
    page = Page(response.content.decode())
    assert listed_in(response) == []
    assert ("Try fewer words" if " " in search else "Check the spelling") in page.words
    assert page.all("input")[0]["value"] == search


@pytest.mark.django_db
def test_a_search_on_a_site_without_wines_does_not_blame_its_words(stranger: Client) -> None:
    assert "There are no wines yet. Create an alert for this search" in words(stranger, "/wines?q=chateau+talbot")


@pytest.mark.slow
@pytest.mark.usefixtures("cellar")
def test_a_vintage_that_we_do_not_have_finds_the_others_and_says_so(stranger: Client) -> None:
    for vintage in (2009, 2018):
        wine(str(vintage), vintage=vintage)
    project()
    response = stranger.get("/wines", {"q": "montrose 2015"})
    assert {row.wine.vintage for row in listed_in(response)} == {2009, 2016, 2018}
    assert "We don’t have the 2015 vintage. These are the vintages we have." in Page(response.content.decode()).words
    assert "We don’t have" not in words(stranger, "/wines?q=montrose+2018")


@pytest.mark.usefixtures("cellar")
@pytest.mark.parametrize("search", ["2015", "2015 2016", "nothing 2015", "nothing 2016"])
def test_a_vintage_is_only_left_out_beside_a_name_that_we_know(stranger: Client, search: str) -> None:
    response = stranger.get("/wines", {"q": search})
    assert listed_in(response) == []
    assert "We don’t have" not in Page(response.content.decode()).words


@pytest.mark.usefixtures("cellar")
@pytest.mark.parametrize("search", ["montrose bandol", "bandol 2015 2016"])
def test_wines_with_only_some_of_the_words_are_shown_as_such(stranger: Client, search: str) -> None:
    seen = words(stranger, f"/wines?q={search}")
    assert "No wine matches all your words. These are the closest matches." in seen
    assert "Bandol Rosé 2022" in seen
    assert "We don’t have" not in seen
    assert "Showing results for" not in seen


@pytest.mark.django_db
def test_a_few_results_are_followed_by_similar_wines(stranger: Client) -> None:
    wine("1", name="Quill Old Block Shiraz", producer="Quill")
    wine("2", name="Quill Shiraz", producer="Quill")
    wine("3", name="Tern Shiraz", producer="Tern")
    found, _, similar = words(stranger, "/wines?q=quill+old+block+shiraz").partition("Similar wines")
    assert "1 wine Quill Old Block Shiraz 2016" in found
    assert "Quill Shiraz 2016" in similar
    assert "Old Block" not in similar


@pytest.mark.usefixtures("cellar")
def test_the_list_states_the_price_limit(stranger: Client) -> None:
    assert "1 wine up to $200 " in words(stranger, "/wines?q=france+under+200")
    assert "Try another price or fewer words." in words(stranger, "/wines?q=france+under+20")
    assert "1 wine up to NZD 900 " in words(stranger, "/wines?q=france+under+900+nzd").replace("\u00a0", " ")


@pytest.mark.django_db
def test_a_search_may_be_long_and_of_odd_letters(stranger: Client) -> None:
    wine("7", name="Œil de Perdrix", producer="Weißer’s Łódź", vintage=None)
    project()
    for search in ("oeil weisser's lodz nv", "x" * 5_000, "mot " * 5_000, "́́", "ﬁ", "\u202e", "🍷"):
        assert stranger.get("/wines", {"q": search}).status_code == 200
    assert [row.wine.pk for row in listed_in(stranger.get("/wines", {"q": "oeil weisser's lodz nv"}))] == ["wn_7"]


@pytest.mark.django_db
def test_retired_wines_are_not_listed(stranger: Client) -> None:
    wine("7", retired_at=timezone.now())
    assert listed_in(stranger.get("/wines")) == []


@pytest.mark.cases(24)
@pytest.mark.django_db
@pytest.mark.parametrize(
    ("query", "status"),
    [
        *[("q=%00", 400), ("q=a%00b", 400), ("q=%ff", 200), ("q=%ff%fe%80", 200), ("q=", 200)],
        *[
            (f"after={after}", 200)
            for after in ("-1~a", "9e99999~a", "0~", "~", "abc", "0~%00", "NaN~x", "9" * 5_000, "0~" + "x" * 5_000)
        ],
        *[
            (f"{name}={value}", 200)
            for name in ("vintage", "low", "high", "colour", "region", "shop", "order", "stock")
            for value in ("-1", "1e999999", "NaN", "9" * 50, "x", "%00", "%ff", "'")
        ],
        ("&".join(f"p{n}=1" for n in range(1_001)), 400),
        ("&".join(f"p{n}=1" for n in range(1_000)), 200),
    ],
)
def test_nonsense_in_the_query_is_refused_or_survived(stranger: Client, query: str, status: int) -> None:
    response = stranger.get(f"/wines?{query}")
    assert response.status_code == status
    if status == 400:
        assert "Nothing was changed" in response.content.decode()


# --- A page at a time ------------------------------------------------------------------------------------------


def crus(count: int) -> None:
    Wine.objects.bulk_create(
        Wine(id=f"wn_{n}", name=f"Cru {n % 30:02}", producer="P", size_ml=750, colour="red", country="France")
        for n in range(count)
    )


def walked(client: Client, **asked: str) -> list[list[str]]:
    """Every page's wines, by the links that lead from one to the next."""
    pages, path = [], "/wines?" + urlencode(asked)
    while path:
        response = client.get(path)
        pages.append([row.wine.pk for row in listed_in(response)])
        links = {link["rel"]: link["href"] for link in Page(response.content.decode()).all("a") if "rel" in link}
        path = f"/wines{links['next']}" if "next" in links else ""
    return pages


@pytest.mark.expensive
@pytest.mark.django_db
@pytest.mark.parametrize(
    "asked",
    [
        {},
        {"q": "cru"},
        {"q": "cru", "order": "name"},
        {"order": "price"},
        {"region": "fr"},
        {"q": "frnace"},
        {"q": "france 1999"},
    ],
)
def test_page_after_page_has_every_wine_once_in_one_order(stranger: Client, asked: dict[str, str]) -> None:
    crus(50)
    for number in range(0, 50, 3):
        offered(str(10 + number % 4), days=1, by=merchant(), of=Wine(id=f"wn_{number}"))
    project()
    pages = walked(stranger, **asked)
    assert [len(page) for page in pages] == [24, 24, 2]
    found = [wine_id for page in pages for wine_id in page]
    assert sorted(found) == sorted(f"wn_{n}" for n in range(50))
    if asked.get("order") == "price":
        prices = [Wine.objects.get(pk=wine_id).document.best_usd for wine_id in found[:17]]
        assert prices == sorted(prices)
    if asked == {"q": "cru"}:
        assert {int(wine_id[3:]) % 3 for wine_id in found[:17]} == {0}, "what one can buy comes first"


@pytest.mark.django_db
def test_a_wine_that_comes_meanwhile_shifts_no_page(stranger: Client) -> None:
    crus(50)
    project()
    first = stranger.get("/wines").context["found"]
    before = [row.wine.pk for row in listed_in(stranger.get("/wines", {"after": first.after}))]
    wine("new", name="A Cru before them all")
    project()
    assert [row.wine.pk for row in listed_in(stranger.get("/wines", {"after": first.after}))] == before


@pytest.mark.expensive
@pytest.mark.django_db
def test_more_than_a_thousand_are_not_counted(stranger: Client) -> None:
    crus(1_001)
    assert "More than 1000 wines" in words(stranger, "/wines")


@pytest.mark.slow
@pytest.mark.django_db
def test_the_list_takes_six_queries_however_many_wines_and_offers(
    stranger: Client, as_alice: Client, django_assert_num_queries: CountQueries
) -> None:
    sellers = [merchant("1", "One"), merchant("2", "Two"), merchant("3", "Three")]
    for number in range(30):
        for seller in sellers:
            offered("20.00", days=number, by=seller, of=wine(str(number)))
    project()
    with django_assert_num_queries(6):  # how many, which, the wines, their offers and usual prices, their pictures
        stranger.get("/wines")
    with django_assert_num_queries(5 + 1):  # a search counts and finds the wines at once; unread products
        stranger.get(
            "/wines?q=montrose&order=price&stock=on&low=1&high=90&vintage=2016&colour=red&region=france&shop=t"
        )
    with django_assert_num_queries(6 + 3):  # the session, who it is, what they have not read
        as_alice.get("/wines")


@pytest.mark.django_db
def test_an_empty_list_takes_two_queries(stranger: Client, django_assert_num_queries: CountQueries) -> None:
    with django_assert_num_queries(2):
        response = stranger.get("/wines")
    assert "There are no wines yet" in Page(response.content.decode()).words


# --- What is chosen --------------------------------------------------------------------------------------------


@pytest.mark.usefixtures("cellar")
@pytest.mark.parametrize(
    ("query", "found"),
    [
        ("vintage=2016", ["wn_4417"]),
        ("vintage=1999", []),
        ("colour=red", ["wn_4417", "wn_2"]),  # the one that shops sell comes first
        ("colour=white", []),
        ("region=saint-estephe", ["wn_4417"]),
        ("region=provence+france", ["wn_2"]),
        ("region=montrose", []),
        ("shop=cave", ["wn_4417"]),
        ("shop=MERCHANT+x&q=montrose", ["wn_4417"]),
        ("shop=elsewhere", []),
        ("shop=%25", []),  # a sign like any other, not a wildcard
        ("shop=_", []),
        ("stock=on", ["wn_4417"]),
        ("low=160", ["wn_4417"]),
        ("low=160.01", []),
        ("high=160", ["wn_4417"]),
        ("high=159.99", []),
        ("low=%24160&high=160,00", ["wn_4417"]),
        ("low=1&high=900&q=bandol", []),
    ],
)
def test_a_filter_leaves_what_fits(stranger: Client, query: str, found: list[str]) -> None:
    assert [row.wine.pk for row in listed_in(stranger.get(f"/wines?{query}"))] == found


@pytest.mark.usefixtures("cellar")
def test_a_filter_that_cannot_be_read_is_named_kept_and_not_applied(stranger: Client) -> None:
    response = stranger.get("/wines?vintage=recent&low=9&high=3&colour=blue")
    page = Page(response.content.decode())
    assert len(listed_in(response)) == 2
    for error in (
        "Enter a year, such as 2016.",
        "This is lower than “Price from”.",
        "blue is not one of the available choices",
    ):
        assert error in page.words
    assert next(field["value"] for field in page.all("input") if field.get("name") == "vintage") == "recent"


@pytest.mark.usefixtures("cellar")
def test_a_shop_that_has_sold_out_does_not_find_the_wine(stranger: Client) -> None:
    assert [row.wine.pk for row in listed_in(stranger.get("/wines?shop=cave"))] == ["wn_4417"]
    left("083", days=1)
    assert listed_in(stranger.get("/wines?shop=cave")) == []


# --- Misspellings and ranking -----------------------------------------------------------------------------------


@pytest.mark.usefixtures("cellar")
@pytest.mark.parametrize("typed", ["montrse", "monrtose", "mntrose", "Monttrose 2016", "montrosse estephhe"])
def test_a_misspelt_word_finds_what_was_meant_and_says_so(stranger: Client, typed: str) -> None:
    response = stranger.get("/wines", {"q": typed})
    assert [row.wine.pk for row in listed_in(response)] == ["wn_4417"]
    seen = Page(response.content.decode()).words
    assert "Showing results for “montrose" in seen


@pytest.mark.usefixtures("cellar")
@pytest.mark.parametrize("typed", ["mxxtrxse", "zzzz", "1916"])
def test_what_is_no_slip_is_not_guessed_at(stranger: Client, typed: str) -> None:
    assert listed_in(stranger.get("/wines", {"q": typed})) == []


@pytest.mark.django_db
def test_a_wine_named_so_comes_before_one_whose_name_begins_so_and_one_made_or_grown_so(stranger: Client) -> None:
    wine("1", name="Alpha", producer="Palmer")
    wine("2", name="Palmeraie", producer="X")
    wine("3", name="Zeta Palmer", producer="X")
    wine("4", name="Beta", producer="X", region="Palmer")
    project()
    found = [row.wine.pk for row in listed_in(stranger.get("/wines?q=palmer"))]
    assert found == ["wn_3", "wn_2", "wn_1", "wn_4"]


@pytest.mark.django_db
@pytest.mark.parametrize("typed", ["chateau", "ch", "st julien", "saint julien", "'98", "98"])
def test_abbreviations_and_full_words_find_each_other(stranger: Client, typed: str) -> None:
    wine("1", name="Ch. Talbot", producer="Talbot", region="St. Julien", vintage=1998)
    project()
    assert [row.wine.pk for row in listed_in(stranger.get("/wines", {"q": typed}))] == ["wn_1"]


@pytest.mark.usefixtures("cellar")
def test_the_list_is_read_only(stranger: Client) -> None:
    assert stranger.post("/wines").status_code == 405
