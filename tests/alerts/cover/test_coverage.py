"""An alert covers exactly the wines that the search page finds, without its corrections and similar wines."""

import random

import pytest
from django.utils import timezone

from alerts.cover import searches as coverage
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from pricing.search.query import Query, find
from tests.helpers.cast import person
from tests.helpers.searches.shops import bottle, emails

WINES = [
    ("Ch. Montrose", 2016, {"region": "Saint-Estèphe", "country": "France", "colour": "red"}),
    ("Château Margaux", 2015, {"region": "Margaux", "colour": "red", "size_ml": 1500}),
    ("Dom Pérignon Rosé", 2009, {"region": "Champagne", "colour": "sparkling", "gtin": "03185370000335"}),
    ("Penfolds Bin 389 Shiraz", 2019, {"country": "Australia", "colour": "red"}),
    ("Müller Spätburgunder GG", 2020, {"producer": "Weingut Müller", "region": "Pfalz"}),
    ("Barolo Brunate", 2016, {"producer": "G. Rinaldi", "colour": "red"}),
    ("Taylor's 20 Year Old Tawny Port", None, {"colour": "fortified"}),
]
WORDS = """
    ch chateau montrose mont mo margaux 2016 16 nv magnum 1.5l claret bordeaux france red rotwein dom p perignon rosé
    fizz 3185370000335 bin 389 syrah shiraz mueller muller pinot noir gg weingut nebbiolo piemonte g. rinaldi barolo
    taylors port 20yo wine de the best
""".split()  # noqa: SIM905


def searches():
    dice = random.Random(1)
    yield from map(SavedSearch, WORDS)
    yield from map(SavedSearch, ["dom p", "pinot noir", "ch montrose 16", "20 years", "half bottle", "château margaux"])
    for _ in range(150):
        name = dice.choice(WINES)[0].split()
        words = [*dice.sample(name, dice.randint(0, 2)), *dice.sample(WORDS, dice.randint(0, 1))]
        filters = dice.choice([{}, {}, {"vintage": 2016}, {"colour": "red"}, {"region": "bordeaux"}])
        yield SavedSearch(" ".join(words), **filters)
    for _ in range(100):
        words = [dice.choice(["", "or ", "or ", "-"]) + word for word in dice.sample([*WORDS, "2015-2019"], 2)]
        yield SavedSearch(" ".join([dice.choice(WORDS), *words]))


def exact_results(search):
    found = find(Query(text=search.text, vintage=search.vintage, colour=search.colour, region=search.region))
    return set() if found.corrected or found.is_partial or found.missing_vintage else set(found.wine_ids)


@pytest.mark.expensive
@pytest.mark.django_db
def test_a_search_covers_what_the_search_page_finds_and_each_of_these_wines_leads_to_it():
    wine_ids = [bottle(name, vintage, **fields).pk for name, vintage, fields in WINES]
    emails()
    owner, now = person(), timezone.now()
    saved = [Alert(user=owner, kind="any", search=each.to_json(), created_at=now) for each in searches()]
    coverage.save_keys(Alert.objects.bulk_create(saved))
    covering = coverage.searches_covering(wine_ids).wines
    for alert in saved:
        expected = exact_results(alert.saved_search)
        assert set(coverage.list_covered(alert.saved_search, limit=10)) == expected, alert.search
        assert set(covering.get(alert.pk, ())) == expected, alert.search
    assert sum(map(len, covering.values())) > len(saved) / 2


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("sassicaia 2013", {"sassic"}),
        ("red burgundy cathiard", {"cathia"}),
        ("shiraz", {"shiraz", "#syrah"}),
        ("", {""}),
    ],
)
def test_a_search_is_looked_up_by_its_rarest_word(text, words):
    assert SavedSearch(text).key_words() == words
