"""Search knows origins, grapes and types that a title leaves out, and believes a shop before a guess."""

import re

import pytest

from pricing.names.listed import read_listing
from pricing.names.matching import describe_listing
from pricing.names.vocabulary import COLOURS, PLACES, read_terms
from pricing.names.wine_names import GRAPES
from pricing.origins import producers, regions
from pricing.origins.tags import MAX_TAGS_LENGTH, write_tags
from pricing.origins.traits import STYLES
from pricing.search import documents, keywords


def wine(title, category="", **columns):
    """Returns the wine that a listing would add, with its alias."""
    facts = describe_listing(read_listing(title, category=category), shop="Shop", default_size_ml=750).facts
    added = documents.WineFacts(
        "", facts.name, facts.producer, 2019, False, 750, facts.colour, facts.country, facts.region, "", ""
    )
    return added._replace(**columns), [documents.AliasFacts(title, "", category, "", "")]


def check(document, expected):
    """`expected` lists the searches that find the document, and after “not” those that do not."""
    lexemes = set(re.findall("'([^']+)'", document.vector))
    for search in expected.split(", "):
        terms = keywords.read_terms(search.removeprefix("not "))
        is_found = all(set(term.words) <= lexemes or set(term.lexemes or term.words) <= lexemes for term in terms)
        assert is_found != search.startswith("not "), search


@pytest.mark.parametrize(
    ("title", "expected"),
    [
        ("Krug Grande Cuvée", "champagne, sparkling, france"),
        ("Brut Rosé Egly Ouriet", "champagne, rosé"),
        ("Mumm Cordon Rouge", "champagne, not red"),
        ("Ruinart Blanc de Blancs", "champagne, chardonnay"),
        ("Charles Krug Cabernet Sauvignon", "napa, not champagne"),
        ("Krug Zweigelt", "not champagne"),
        ("Mumm Napa Brut", "california, not champagne"),
        ("Roederer Estate Brut", "california, sparkling, not champagne"),
        ("Moët et Chandon Impérial", "champagne"),
        ("Chandon Brut", "not champagne"),
        ("Graham's 20 Year Old", "port, fortified"),
        ("Graham Beck Brut", "south africa, not port"),
        ("Graham Hollin Reserve", "not port"),
        ("José Maria da Fonseca Periquita", "portugal, not port"),
        ("Taylor's Vintage", "port, not australia"),
        ("Taylors Shiraz", "australia, not port"),
        ("Sandeman Amontillado", "sherry, not port"),
        ("Quinta do Noval Douro Tinto", "red, not port"),
        ("Hollin LBV", "port"),
        ("Penfolds Club Tawny", "australia, not port"),
        ("Ridge Three Valleys", "california"),
        ("Hollin Ridge Merlot", "not california"),
        ("Drouhin Dundee Hills Pinot Noir", "oregon, not burgundy"),
        ("Gaja Brunello di Montalcino", "tuscany, sangiovese, not piedmont"),
        ("Gaja Gaia & Rey", "piedmont, white, not red"),
        ("Conterno Monfortino", "barolo, nebbiolo, red"),
        ("Conterno Barbera", "piedmont, not barolo, not nebbiolo"),
        ("Concha y Toro Don Melchor", "chile, not spain, not tempranillo"),
        ("Olivier Leflaive Pommard", "red, pinot noir, not white"),
        ("Hollin Bourgogne Rouge", "pinot noir, not chardonnay"),
        ("Hollin Bourgogne Blanc", "chardonnay, not pinot noir"),
        ("Hollin Bourgogne", "not chardonnay, not pinot noir"),
        ("Hollin Bourgogne Aligoté", "not chardonnay"),
        ("Hollin Saint-Bris", "sauvignon blanc, not chardonnay"),
        ("Hollin Morgon", "gamay, not pinot noir"),
        ("Hollin Sancerre Rouge", "pinot noir, not sauvignon blanc"),
        ("Hollin Hermitage Blanc", "marsanne, not syrah"),
        ("Hollin Tempranillo", "not spain"),
    ],
)
def test_a_title_alone_is_found_by_what_a_wine_lover_knows(title, expected):
    check(documents.build(*wine(title)), expected)


@pytest.mark.parametrize("is_first_shop", [True, False])
@pytest.mark.parametrize(
    ("title", "tags", "expected"),
    [
        ("Krug Reserve", "Austria", "austria, not champagne, not sparkling"),
        ("Penfolds Hollin", "China", "china, not australia"),
        ("Drouhin Hollin", "Ribbon Ridge", "oregon, not burgundy"),
        ("Krug Reserve", "Red wine", "red, not champagne"),
        ("Krug Grande Cuvée", "White wine, France", "champagne, sparkling"),
        ("Guigal Hollin", "White", "white rhône, not red"),
        ("Hollin Bourgogne Rouge", "Gamay", "gamay, not pinot noir"),
        ("Hollin Bourgogne Rouge", "Grapes: César", "césar, not pinot noir"),
        ("Hollin Sancerre", "Red", "pinot noir, not white"),
        ("Hollin Sancerre", "Grapes: Pinot Noir", "red, not white, not sauvignon blanc"),
        ("Hollin Syrah", "Grapes: Syrah, Grapes: Viognier", "viognier, red"),
        ("Hollin Alma", "Country_Spain, Region_Rioja, grape-garnacha, Organic", "rioja, grenache, organic, red"),
        ("Hollin Alma", "Wine > Sparkling > Champagne", "champagne"),
        ("Hollin Alma", "Grower Champagne", "champagne"),
        ("Hollin Alma", "Cava, Penedès", "cava, catalonia"),
        ("Hollin Alma", "Oak Knoll District", "oak knoll, napa"),
        ("Hollin Alma", "Wine, Champagne & Sparkling", "sparkling, not champagne, not france"),
        ("Hollin Alma", "Port & Sherry", "fortified, not port, not sherry"),
        ("Hollin Alma", "Wine, Champagne alternative, similar to Krug", "not champagne, not krug"),
        ("Hollin Alma", "Bordeaux Red Blends", "red, not bordeaux, not france"),
        ("Hollin Alma", "Bordeaux, Burgundy", "france, not bordeaux, not burgundy"),
        ("Hollin Alma", "Wine, Gift for Barolo lovers, Ships to Spain", "not barolo, not spain, not nebbiolo"),
        ("Hollin Alma", "Awards 2021, Magnum", "not 2021, not magnum"),
        ("Hollin Chablis", "Wine, red apple, Pairs with red mullet", "white, chardonnay, not red"),
        ("Hollin Rioja", "Wine, French oak, UK only", "spain, not france, not england"),
        ("Opus One", "Style: Bordeaux, Champagne offers", "napa, not bordeaux, not champagne"),
        ("Port Hollin Pinot Noir", "Mornington Peninsula", "australia, not portugal, not fortified"),
        ("Hollin Alma", "Non-vintage Champagne", "champagne"),
        ("Hollin Alma", "non-champagne", "not champagne"),
        ("Hollin Pommard", "Grapes: n/a", "pinot noir"),
        ("Hollin Prosecco", "Champagne", "italy, not champagne"),
        ("Hollin Barolo", "Burgundy, Pinot Noir", "nebbiolo, not burgundy, not pinot noir"),
        ("Nyetimber Classic", "Champagne Day", "england, not champagne"),
    ],
)
def test_what_a_shop_states_beats_a_guess_and_its_noise_finds_nothing(title, tags, expected, is_first_shop):
    check(documents.build(*wine(title, tags if is_first_shop else ""), [tags]), expected)


@pytest.mark.parametrize("columns", [{"country": "Austria"}, {"country": "Turkey"}, {"region": "Thermenregion"}])
def test_the_columns_of_a_wine_beat_a_guess(columns):
    check(documents.build(*wine("Krug Reserve", **columns)), "not champagne, not france")


def test_the_grapes_that_a_cellar_shows_do_not_come_from_producers():
    assert documents.list_grapes(*wine("Conterno Monfortino")) == set()
    assert documents.list_grapes(*wine("Conterno Barolo")) == {"Nebbiolo"}


def test_too_many_tags_are_cut_between_two_of_them():
    tags = write_tags(("Tags", f"Champagne alternative {number}.") for number in range(200))
    assert len(tags) <= MAX_TAGS_LENGTH
    assert tags.endswith(".")


def test_the_tables_name_only_places_grapes_and_types_that_search_knows():
    grapes = {term.value for _, term in read_terms() if term.kind in GRAPES}
    for table in (*regions.GRAPES_BY_COLOUR.values(), regions.POSSIBLE_GRAPES):
        assert table.keys() <= PLACES.keys()
        assert set().union(*table.values()) <= grapes
    assert {*regions.USUAL_COLOURS, *regions.ACROSS_REGIONS} <= PLACES.keys()
    for path in producers.DATA.iterdir():
        for heading in re.findall(r"^\[(.+)\]", path.read_text(encoding="utf-8"), re.MULTILINE):
            assert {part.strip() for part in heading.split(";")} <= {"", *PLACES, *COLOURS, *STYLES, *grapes}


@pytest.mark.parametrize(
    ("producer", "title", "region", "expected"),
    [
        ("Vega Sicilia", "Vega Sicilia Valbuena 2017", "", "ribera del duero, not italy"),
        ("Chablis Hollin", "Chablis Hollin 2017", "Chablis, Burgundy", "burgundy, chardonnay"),
        ("Hollin", "Hollin Sicilia Rosso 2017", "Sicily", "italy"),
    ],
)
def test_a_region_in_the_name_of_the_producer_is_no_origin(producer, title, region, expected):
    facts = describe_listing(read_listing(title, producer=producer), shop="Shop", default_size_ml=750).facts
    assert facts.region == region
    check(documents.build(*wine(title, producer=producer, country=facts.country, region=facts.region)), expected)
