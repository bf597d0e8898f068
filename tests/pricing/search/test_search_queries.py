"""Search finds what wine lovers type."""

from decimal import Decimal
from typing import Any

import pytest

from pricing.currencies import display_currency
from pricing.models import Wine, WineAlias
from pricing.search import index as search_index
from pricing.search.pages import BY_PRICE
from pricing.search.price_limits import find_price_limit
from pricing.search.query import Query, find, suggest
from pricing.shopper import Shopper
from tests.helpers.cast import merchant, wine
from tests.helpers.pricing.observed import load_rates, make_offer

pytestmark = pytest.mark.django_db
CHAMPAGNE = {"colour": "sparkling", "region": "Champagne", "vintage": None}
WINES: dict[str, dict[str, Any]] = {
    "pauillac": {"name": "Ch. Merle", "region": "Pauillac", "lwin": "1234567", "gtin": "00012345678905"},
    "graves": {"name": "Château Héron Blanc", "region": "Pessac-Léognan", "colour": "white"},
    "meursault": {"name": "Domaine Perdrix Meursault", "colour": "white"},
    "chassagne": {"name": "Dom. Pinson Chassagne-Montrachet"},
    "barolo": {"name": "Barolo Vigna Alta", "producer": "Gufo", "country": "Italy"},
    "riesling": {"name": "Müller’s Riesling", "region": "Clare Valley", "country": "Australia", "colour": "white"},
    "shiraz": {"name": "Hermitage Road Shiraz", "country": "Australia", "vintage": None, "vintage_unknown": True},
    "bottle": {"name": "Cigogne R.S. Brut", **CHAMPAGNE},
    "magnum": {"name": "Cigogne R.S. Brut", "size_ml": 1_500, **CHAMPAGNE},
    "half": {"name": "Cigogne Rosé", "size_ml": 375, **CHAMPAGNE},
    "monk": {"name": "Moine et Fils Dom Placide", **CHAMPAGNE},
    "port": {"name": "Andorinha 20 Year Old Tawny Port", "country": "Portugal", "colour": "fortified", "vintage": None},
    "douro": {"name": "Andorinha Tinto", "country": "Portugal", "colour": "", "vintage": 2020},
}
LONG_TITLE = "GUFO - BAROLO DOCG VIGNA ALTA DI SOPRA 2016 - AZIENDA AGRICOLA FRATELLI GUFO, SERRALUNGA (0,75 L)"


def add(number: str, **facts: Any) -> Wine:
    return wine(number, **{"producer": "", "region": "", **facts})


@pytest.fixture
def wines() -> None:
    for number, facts in WINES.items():
        add(number, **facts)
    WineAlias.objects.create(
        wine_id="wn_barolo", title=LONG_TITLE, producer="Civetta", category="Kellerfund", gtin="04006381333931"
    )
    WineAlias.objects.create(wine_id="wn_bottle", title="Cigogne Récemment Sorti", lwin="7654321")
    search_index.rebuild()


def found(text: str, **filters: Any) -> str:
    """Returns the wines that match all of a search, without corrections."""
    results = find(Query(text, **filters))
    assert not (results.is_partial or results.corrected or results.missing_vintage), text
    return " ".join(wine_id.removeprefix("wn_") for wine_id in results.wine_ids)


@pytest.mark.usefixtures("wines")
@pytest.mark.parametrize(
    "expected",
    [
        pytest.param(
            dict.fromkeys((LONG_TITLE, f"{LONG_TITLE} 750ml", "gufo 75 cl", "civetta", "kellerfund"), "barolo"),
            id="titles of shops",
        ),
        pytest.param(
            dict.fromkeys(("012345678905", "0012345678905", "00012345678905", "0 12345 67890 5"), "pauillac")
            | dict.fromkeys(("1234567", "LWIN 12345672016", "1234567201600750"), "pauillac")
            | {"4006381333931": "barolo", "76543211000": "bottle", "12345672015": "", "4006381333932": ""},
            id="codes",
        ),
        pytest.param(
            dict.fromkeys(("cigogne magnum", "cigogne 1.5l", "cigogne 150 cl", "Cigogne 3x1,5 L"), "magnum")
            | {"cigogne half bottle": "half", "half cigogne": "half", "cigogne 750ml": "bottle"},
            id="sizes",
        ),
        pytest.param(
            {"nebbiolo": "barolo", "nebb": "barolo", "syrah": "shiraz", "chardonnay": "meursault"}
            | {"cabernet sauvignon": "pauillac", "cabernet franc": ""},
            id="grapes",
        ),
        pytest.param(
            {"white burgundy": "meursault", "bourgogne rouge": "chassagne", "claret": "pauillac", "rhone": ""}
            | {"bordeaux": "pauillac graves", "piemonte": "barolo", "red wine from italy": "barolo", "port": "port"},
            id="places",
        ),
        pytest.param(
            {"rotwein": "douro barolo pauillac chassagne shiraz", "rosé champagne": "half", "rosado": "half"},
            id="colours",
        ),
        pytest.param(
            {"muellers": "riesling", "muller's": "riesling", "cigogne rs": "bottle magnum", "tawny 20 ans": "port"}
            | {
                "buy cheap barolo": "barolo",
                "château merle": "pauillac",
                "weingut müller": "riesling",
            }
            | {"the gufo barolo in gift box": "barolo"},
            id="spellings and minor words",
        ),
        pytest.param({"port nv": "port", "cigogne rosé N.V.": "half"}, id="non-vintage"),
    ],
)
def test_searches_find_their_wines(expected: dict[str, str]) -> None:
    assert {text: found(text) for text in expected} == expected


@pytest.mark.usefixtures("wines")
def test_a_wine_whose_vintage_is_not_stated_is_not_non_vintage() -> None:
    assert "shiraz" not in found("nv")


@pytest.mark.usefixtures("wines")
def test_a_last_letter_begins_a_word_and_dom_is_first_a_name() -> None:
    assert found("dom p").split()[0] == "monk"


@pytest.mark.usefixtures("wines")
def test_the_region_filter_knows_larger_places_and_other_names() -> None:
    assert found("", region="Bourgogne") == "chassagne meursault"
    assert found("", region="nebbiolo") == ""


def test_the_wine_of_that_title_comes_first_with_its_newest_vintage() -> None:
    add("second", name="Alouette de Château Merle")
    add("old", name="Merle", vintage=1990)
    add("new", name="Château Merle", vintage=2020)
    search_index.rebuild()
    assert found("Ch. Merle") == "new old second"


@pytest.mark.usefixtures("wines")
def test_the_closest_wines_have_the_rarest_words_and_meet_the_filters() -> None:
    results = find(Query("Cigogne Brut Hors Série Magnum"))
    assert (results.is_partial, results.wine_ids[:2]) == (True, ["wn_magnum", "wn_bottle"])
    assert find(Query("andorinha unheard", vintage=2020)).wine_ids == ["wn_douro"]
    assert find(Query("unheard red 2016 750ml")).wine_ids == []


def test_the_closest_wine_is_found_among_more_candidates_than_are_read(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("pricing.search.closest.MAX_CANDIDATES", 2)
    for number, name in enumerate(["Merle"] * 5 + ["Héron"] * 5 + ["Merle Héron"]):
        add(f"{number:02}", name=name)
    search_index.rebuild()
    assert find(Query("merle heron unheard")).wine_ids[0] == "wn_10"


def test_a_vintage_is_not_called_missing_if_it_has_a_shorter_name() -> None:
    add("1", name="Gufo Barolo", vintage=2015)
    add("2", name="Luciano Gufo Barolo", vintage=2016)
    search_index.rebuild()
    results = find(Query("Luciano Gufo Barolo 2015"))
    assert (results.missing_vintage, sorted(results.wine_ids)) == ("", ["wn_1", "wn_2"])


def test_a_vintage_is_not_called_missing_if_it_is_above_the_price_limit() -> None:
    for vintage, price in ((2015, "40"), (2016, "90")):
        make_offer(merchant(), add(str(vintage), name="Gufo Barolo", vintage=vintage), price)
    search_index.rebuild()
    results = find(Query("barolo 2016 under 50"))
    assert (results.missing_vintage, results.is_partial, results.wine_ids) == ("", True, ["wn_2015"])


def test_a_price_limit_is_in_its_own_currency_or_else_in_the_readers() -> None:
    load_rates("2026-03-13", USD="1.20", GBP="0.80")
    for price in ("90", "110", "130", "160"):
        make_offer(merchant(), add(price, region="Pomerol"), price)
    search_index.rebuild()
    assert found("bordeaux under €100", order=BY_PRICE) == "90 110"
    assert found("bordeaux under 100") == found("wine under 100") == "90"
    assert found("under €100", high=Decimal(100)) == "90"
    with display_currency.shown_to(lambda: Shopper("GBP")):
        assert found("bordeaux over 100") == "160"
        assert found("bordeaux under $100") == "90"


def test_a_price_limit_in_unknown_crowns_is_left_out_and_the_page_says_so(client) -> None:
    make_offer(merchant(), add("dear", region="Pomerol"), "900")
    search_index.rebuild()
    page = client.get("/wines", {"q": "pomerol under 120 kr"}).text
    assert "1 wine at any price" in " ".join(page.split())
    assert "write DKK, ISK, NOK or SEK instead of “kr”" in page


@pytest.mark.parametrize(
    ("search", "limit", "rest"),
    [
        ("Bordeaux under €100", "up to €100", "bordeaux"),
        ("below 19,90 € rioja 2016", "up to €19.90", "rioja 2016"),
        ("rioja $20-40", "from $20 to $40", "rioja"),
        ("between 20 and 40 pounds", "from £20 to £40", ""),
        ("over $1,000 under 2000 usd", "from $1,000 to $2,000", ""),
        ("syrah <30 euros", "up to €30", "syrah"),
        ("shiraz under A$45", "up to AUD\u00a045", "shiraz"),
        ("under $45 cad", "up to CAD\u00a045", ""),
        ("80-120 zł", "from PLN\u00a080 to PLN\u00a0120", ""),
        ("under $900 707 penfolds", "up to $900", "707 penfolds"),
        ("under 200 krug", "up to $200", "krug"),
        ("under 30 ron", "up to $30", "ron"),
    ],
)
def test_a_price_limit_is_taken_out_of_the_search(search: str, limit: str, rest: str) -> None:
    read, left = find_price_limit(search)
    assert (str(read), left) == (limit, rest)


@pytest.mark.parametrize(
    "search",
    [
        "Down Under 2019",
        "tawny over 40 years",
        "rioja 2015-2016",
        "under 1.5 l",
        "Bin 389 - $60",
        "under $0",
        "06-07",
        "cabernet franc 15-16",
    ],
)
def test_other_numbers_are_no_price_limit(search: str) -> None:
    assert find_price_limit(search) == (None, search)


def test_orange_wine_is_not_any_white_wine() -> None:
    add("white", name="Gufo Ribolla", colour="white")
    add("orange", name="Gufo Ribolla Orange", colour="white")
    add("named", name="Civetta Orange Wine", colour="white")
    search_index.rebuild()
    assert sorted(found("orange wine").split()) == ["named", "orange"]


def test_a_grape_finds_the_wines_with_the_name_that_was_typed_first() -> None:
    add("nero", name="Pinot Nero", producer="Gufo")
    add("spaet", name="Specht Spätburgunder")
    search_index.rebuild()
    assert found("spätburgunder") == "spaet nero"


def test_a_name_that_is_typed_as_one_word_is_split() -> None:
    add("1", name="Misty Cove Sauvignon Blanc")
    add("2", name="Misty Peak Merlot")
    search_index.rebuild()
    results = find(Query("mistycove"))
    assert (results.corrected, results.wine_ids) == ("misty cove", ["wn_1"])


def test_a_place_that_is_typed_as_two_words_is_joined_unless_they_find_a_wine() -> None:
    add("rhone", name="Châteauneuf-du-Pape Les Merles")
    add("graves", name="Château Pape Clément Blanc")
    add("neuf", name="Château Neuf Rosé")
    search_index.rebuild()
    for results in (find(Query("chateau neuf du pape")), suggest("chateau neuf du pape")):
        assert (results.corrected, results.wine_ids) == ("chateauneuf du pape", ["wn_rhone"])
    assert find(Query("Château-Neuf-du-Pape merlse")).wine_ids == ["wn_rhone"]
    assert found("chateau neuf") == "neuf"
    assert find(Query("chateau pape merles blanc")).corrected == ""


def test_a_typo_that_a_shop_shares_is_followed_by_the_wines_in_the_usual_spelling() -> None:
    add("typo", name="Château Montrse")
    for vintage in (2014, 2015, 2016):
        add(str(vintage), name="Château Montrose", vintage=vintage)
    search_index.rebuild()
    results = find(Query("montrse"))
    assert (results.wine_ids, results.similar_ids) == (["wn_typo"], ("wn_2016", "wn_2015", "wn_2014"))
    assert find(Query("montrose")).similar_ids == ()
