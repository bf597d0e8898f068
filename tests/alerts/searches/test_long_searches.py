"""We read only so much of a search. Its pages name the rest, and the form of an alert refuses it."""

from string import ascii_lowercase

import pytest

from alerts.models import Alert
from pricing.search.keywords import MAX_SEARCH_LENGTH
from pricing.search.query import find_ignored_words
from tests.helpers.alerts.market import plain, set_rates
from tests.helpers.cast import person
from tests.helpers.cellars import cast as cellars
from tests.helpers.searches.shops import watch

NAMES = [f"estate{letter}" for letter in ascii_lowercase]


def any_of(count):
    return " or ".join(NAMES[:count])


@pytest.mark.parametrize(
    ("search", "ignored"),
    [
        (any_of(26), "estatey or estatez"),
        (f"{any_of(24)} -magnum", "-magnum"),
        (f"{any_of(25)} 2010", "estatey 2010"),
        ("bordeaux -" + " -".join(NAMES), "-estatex -estatey -estatez"),
        (" or ".join(f"{name} 2010-2012" for name in NAMES[:17]), "estateq 2010-2012"),
        (" ".join(NAMES), "estatey estatez"),
        (" ".join(NAMES) + " -magnum", "estatey estatez"),
        (f'barolo or "{" ".join(NAMES)}"', "estatey estatez"),
        ("barolo".ljust(MAX_SEARCH_LENGTH) + "under 50", "under 50"),
    ],
    ids=range(9),
)
def test_the_end_of_a_long_search_is_named(search, ignored):
    assert find_ignored_words(search, "GBP") == ignored


@pytest.mark.parametrize(
    "search",
    [
        "",
        any_of(24),
        f"{any_of(24)} 2010 under £50",
        f"{any_of(23)} -magnum",
        " ".join(NAMES[:24]),
        " ".join(NAMES[:24] * 2),
        " or ".join(f"château {name} grand cru classé {name}s" for name in NAMES[:20]),
    ],
    ids=range(7),
)
def test_nothing_is_ignored_of_a_search_within_the_limits(search):
    assert find_ignored_words(search, "GBP") == ""


@pytest.fixture
def alice(db, client):
    set_rates()
    client.force_login(person())
    return client


@pytest.mark.slow
def test_the_form_refuses_a_long_search_and_says_what_to_do(alice):
    page = alice.post("/alerts/search", {"q": any_of(26)})
    assert "we would ignore “estatey or estatez”. Shorten it, or split it into several alerts." in page.text
    assert not Alert.objects.exists()

    alice.post("/alerts/search", {"q": any_of(24)})
    assert Alert.objects.get().saved_search.text == any_of(24)


@pytest.mark.slow
@pytest.mark.parametrize(("address", "field"), [("/wines", "q"), ("/cellar/add", "wine"), ("/cellar", "q")])
def test_a_search_page_names_what_it_ignores(alice, address, field):
    cellars.bottle()
    words = [f"vin{letter}x" for letter in ascii_lowercase]
    assert "we ignored “vinyx vinzx”" in alice.get(address, {field: " ".join(words)}).text
    assert "too long" not in alice.get(address, {field: " ".join(words[:24])}).text


@pytest.mark.slow
def test_the_page_of_a_saved_long_search_names_what_it_ignores(alice):
    long, short = watch(any_of(26)), watch(any_of(24))
    assert "the alert ignores “estatey or estatez”" in plain(alice.get(f"/alerts/{long.pk}").text)
    assert "too long" not in alice.get(f"/alerts/{short.pk}").text


@pytest.mark.slow
@pytest.mark.django_db
@pytest.mark.parametrize("address", ["/", "/wines"])
def test_a_search_box_takes_as_much_as_we_read(client, address):
    [box] = [tag for tag in client.get(address).text.split("<input") if 'type="search"' in tag]
    assert f'maxlength="{MAX_SEARCH_LENGTH}"' in box
