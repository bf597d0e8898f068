"""Which wine a shop's listing is, and the facts of a new one, from what shops write."""

import pytest

from pricing.listings.matching import read_listing
from pricing.listings.new_wines import IdentifiedWine, WineFamily, find_producer, identify, strip_title
from pricing.listings.origins import Origin, find_origin

FAMILIES = [
    WineFamily(
        "Ch. Montrose",
        "Château Montrose",
        "red",
        "France",
        "Saint-Estèphe, Bordeaux",
        {(2016, 750): "wn_4417", (2012, 750): ""},
    ),
    WineFamily("Krug Grande Cuvée", "Krug", "sparkling", "France", "Champagne", {(None, 750): "wn_4601"}),
    WineFamily("Dom Pérignon", "Moët & Chandon", "sparkling", "France", "Champagne", {(2013, 750): "wn_4605"}),
]


def find(title: str, *, size_ml: int | None = 750, **fields: str) -> IdentifiedWine:
    return identify(read_listing(title, **fields), FAMILIES, shop="Corner Cellars", default_size_ml=size_ml)


@pytest.mark.parametrize(
    ("title", "wine_id"),
    [
        ("Château Montrose, Saint-Estèphe 2ème Grand Cru Classé 2016", "wn_4417"),
        ("Krug Grande Cuvée 171ème Édition", "wn_4601"),
        ("Moët & Chandon Dom Pérignon Brut 2013", "wn_4605"),
    ],
)
def test_a_known_wine_is_found_by_another_name(title: str, wine_id: str) -> None:
    assert (find(title).wine_id, find(title).review_reason) == (wine_id, "")


def test_a_new_vintage_or_size_has_the_facts_of_the_others() -> None:
    found = find("CHATEAU MONTROSE 2018 Magnum")
    assert found.wine is not None
    assert (found.wine_id, found.review_reason) == ("", "")
    assert (found.wine.full_name, found.wine.producer, found.wine.size_ml) == (
        "Ch. Montrose 2018",
        "Château Montrose",
        1500,
    )


@pytest.mark.parametrize(
    ("title", "fields", "facts"),
    [
        (
            "William Fèvre Chablis 1er Cru Vaillons 2021 75cl",
            {},
            ("William Fèvre Chablis 1er Cru Vaillons", "William Fèvre", 2021, "white", "France", "Chablis, Burgundy"),
        ),
        (
            "Tignanello 2019 (97 pts)",
            {"producer": "Antinori", "category": "Red Wine, Italy, Tuscany"},
            ("Tignanello", "Antinori", 2019, "red", "Italy", "Tuscany"),
        ),
        (
            "Bollinger Special Cuvée Brut",
            {"producer": "Corner Cellars", "category": "Champagne"},
            ("Bollinger Special Cuvée Brut", "Bollinger", None, "sparkling", "France", "Champagne"),
        ),
        (
            "Meursault Clos de la Barre 2019 Domaine des Comtes Lafon",
            {},
            (
                "Meursault Clos de la Barre Domaine des Comtes Lafon",
                "Domaine des Comtes Lafon",
                2019,
                "white",
                "France",
                "Meursault, Burgundy",
            ),
        ),
    ],
)
def test_a_clear_listing_is_a_new_wine(title: str, fields: dict[str, str], facts: tuple[object, ...]) -> None:
    found = find(title, **fields)
    assert found.review_reason == ""
    wine = found.wine
    assert wine is not None
    assert (wine.name, wine.producer, wine.vintage, wine.colour, wine.country, wine.region) == facts


@pytest.mark.parametrize(
    ("title", "fields", "review_reason"),
    [
        ("Cristal 2015", {"category": "Champagne"}, "The producer is missing."),
        ("Tignanello 2019", {"producer": "Antinori"}, "The color is missing."),
        ("William Fèvre Chablis", {}, "The vintage is missing."),
        ("Dom Pérignon", {}, "The vintage is missing."),  # there is no Dom Pérignon without one
        ("Château Montroze 2016 Saint-Estèphe", {}, "This may be Ch. Montrose."),
        ("Krug Grande Cuvée 2008", {}, "This may be Krug Grande Cuvée."),
        ("Château Montrose 2015 2016", {}, "There is more than one vintage."),
        ("Surprise", {}, "This may not be a wine."),
        ("Château Talbot 2016 Geschenk", {"category": "Bordeaux"}, "The name has extra words."),
    ],
)
def test_an_unclear_listing_says_why(title: str, fields: dict[str, str], review_reason: str) -> None:
    found = find(title, **fields)
    assert (found.review_reason, found.wine_id) == (review_reason, "")


def test_a_listing_without_a_size_is_unclear_unless_the_merchant_has_a_usual_one() -> None:
    assert find("Château Montrose 2016", size_ml=None).review_reason == "The bottle size is missing."


@pytest.mark.parametrize(
    ("title", "fields"),
    [
        ("Riedel Burgundy Glass", {}),
        ("Talisker 10 Single Malt Whisky", {}),
        ("Geschenkgutschein", {"category": "Gutschein"}),
        ("6 x Château Montrose 2016", {}),
        ("Château Montrose 2012", {}),  # we no longer list it
    ],
)
def test_products_that_we_do_not_list_are_recognized(title: str, fields: dict[str, str]) -> None:
    assert find(title, **fields).unlisted


def test_wines_from_a_barrel_of_spirits_are_wine() -> None:
    assert not find("Robert Mondavi Bourbon Barrel Cabernet Sauvignon 2020").unlisted


def test_similar_wines_are_offered_by_their_ids() -> None:
    assert list(find("Château Montroze 2016 Saint-Estèphe").similar) == ["wn_4417"]


@pytest.mark.parametrize(
    ("title", "producer"),
    [
        ("Château Margaux", "Château Margaux"),
        ("Château La Tour Blanche Sauternes", "Château La Tour Blanche"),
        ("Cloudy Bay Sauvignon Blanc", "Cloudy Bay"),
        ("Penfolds Bin 389 Cabernet Shiraz", "Penfolds"),
        ("Domaine de la Romanée-Conti La Tâche", "Domaine de la Romanée-Conti"),
        ("Chablis Les Clos", ""),
        ("Cristal", ""),
    ],
)
def test_the_producer_is_found_in_a_title(title: str, producer: str) -> None:
    assert find_producer(title, []) == producer


@pytest.mark.parametrize(
    ("title", "name"),
    [
        ("Ch. Montrose 2016 - 75cl (95 pts)", "Ch. Montrose"),
        ("CHÂTEAU LYNCH-BAGES, 2015", "Château Lynch-Bages"),
        ("Giuseppe Mascarello & Figlio | Barolo", "Giuseppe Mascarello & Figlio Barolo"),
    ],
)
def test_a_name_has_no_vintage_size_or_score(title: str, name: str) -> None:
    assert strip_title(title) == name


@pytest.mark.parametrize(
    ("words", "origin"),
    [
        ("barolo monprivato", Origin("Italy", "Barolo, Piedmont", "red")),
        ("red wine france", Origin("France")),
        ("frankreich bordeaux pauillac", Origin("France", "Pauillac, Bordeaux", "red")),
        ("sonoma cabernet", Origin("United States", "Sonoma, California")),
        ("magnum", Origin("")),
    ],
)
def test_places_are_known_by_their_names(words: str, origin: Origin) -> None:
    assert find_origin(words) == origin
