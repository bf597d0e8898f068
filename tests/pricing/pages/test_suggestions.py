"""Wines that are suggested while somebody types a search."""

import pytest
from django.test import Client

from pricing.models import Wine
from pricing.search.query import SUGGESTIONS
from tests.helpers.cast import merchant, wine
from tests.helpers.pages.cellar import offered, project

pytestmark = pytest.mark.django_db


def suggested(text, client=None):
    response = (client or Client()).get("/wines/suggestions", {"q": text})
    assert response.status_code == 200
    return response.json()["wines"]


@pytest.fixture
def wines():
    offered("1250.00", days=1, by=merchant(), of=wine())
    wine("2", name="Les Clos", producer="Raveneau", vintage=2019, region="Chablis", colour="white", size_ml=1_500)
    project()


@pytest.mark.usefixtures("wines")
def test_a_suggestion_has_the_producer_an_unusual_size_and_the_best_price():
    assert suggested("montrose") == [
        {
            "url": "/wines/wn_4417?any_vintage=yes",
            "name": "Ch. Montrose 2016",
            "about": "Saint-Estèphe, France",
            "price": "$1,250.00",
        }
    ]
    assert suggested("les clos") == [
        {
            "url": "/wines/wn_2?any_vintage=yes",
            "name": "Les Clos 2019",
            "about": "Raveneau · Magnum, 1.5\u00a0l",
            "price": "",
        }
    ]


@pytest.mark.expensive
@pytest.mark.usefixtures("wines")
def test_a_wine_stays_suggested_with_each_letter_of_its_name():
    title = "Raveneau Chablis Les Clos 2019"
    for length in range(2, len(title) + 1):
        assert "/wines/wn_2" in [each["url"].partition("?")[0] for each in suggested(title[:length])], title[:length]


@pytest.mark.usefixtures("wines")
@pytest.mark.parametrize(
    ("text", "count"),
    [
        ("montrsoe", 1),
        ("montrose under $2000", 1),
        ("montrose under $20", 0),
        ("m", 0),
        ("\x00' & !", 0),
        ("a" * 3_000, 0),
    ],
)
def test_typos_and_price_limits_count_as_in_the_search_and_nonsense_finds_nothing(text, count):
    assert len(suggested(text)) == count


def test_a_private_wine_is_suggested_to_nobody(as_alice):
    wine()
    Wine.objects.update(visibility=Wine.Visibility.PRIVATE)
    project()
    assert suggested("montrose", as_alice) == []


def test_suggestions_are_few_and_cheap(django_assert_max_num_queries):
    for number in range(SUGGESTIONS + 1):
        wine(str(number), vintage=2000 + number)
    project()
    with django_assert_max_num_queries(8):
        assert len(suggested("mont")) == SUGGESTIONS


@pytest.mark.usefixtures("wines")
def test_too_many_requests_get_no_suggestions_but_can_still_search(settings, stranger):
    settings.SUGGESTION_RATE = "2/h/ip"
    assert [stranger.get("/wines/suggestions?q=mont").status_code for _ in range(3)] == [200, 200, 429]
    assert "Ch. Montrose" in stranger.get("/wines?q=mont").text
