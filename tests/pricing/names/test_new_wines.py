"""Whether a product is wine, and the facts of a new wine, from what shops write."""

import pytest

from pricing.listings.identifying.known_producers import is_by_known_producer
from pricing.names.details import NON_VINTAGE
from pricing.names.listed import read_listing
from pricing.names.matching import describe_listing
from pricing.names.products import is_wine, names_one_wine
from pricing.names.vocabulary import PLACES, read_terms, spell_words
from tests.helpers.pricing.matching import product


@pytest.mark.parametrize(
    ("line", "name", "producer"),
    [
        ("Ch. Montrose 2016 - 75cl (95 pts)", "Ch. Montrose", "Ch. Montrose"),
        ("CHATEAU LYNCH-BAGES, 2015 - 5EME CRU CLASSE", "Château Lynch-Bages", "Château Lynch-Bages"),
        ("Repack Hollin Shiraz 2020 in gift box", "Hollin Shiraz", "Hollin"),
        ("SALE! Hollin Shiraz Bag in Box 3 l", "Hollin Shiraz", "Hollin"),
        ("COTES DU RHONE - FERRAND LES GALETS 2021", "Ferrand Les Galets Côtes du Rhône", ""),
        ("MAGNUM - LES GALETS 2021 - DOMAINE FERRAND", "Domaine Ferrand Les Galets", "Domaine Ferrand"),
        ("Terre Siciliane Syrah IGT 2019 - Lumera", "Lumera Terre Siciliane Syrah IGT", "Lumera"),
        ("Meursault Les Tillets 2019 Domaine Ballot", "Meursault Les Tillets Domaine Ballot", "Domaine Ballot"),
        ("Château Lestage La Dame de Lestage 2018", "Château Lestage La Dame de Lestage", "Château Lestage"),
        ("Château Margaux 2010", "Château Margaux", "Château Margaux"),
        ("Chablis Les Clos 2019", "Chablis Les Clos", ""),
        ("Cristal 2015 | Corner Cellars", "Cristal", ""),
        ("Solenne 2019 | Rivetto S.r.l.", "Solenne", "Rivetto"),
        ("Barolo 2019 | Rivetto", "Rivetto Barolo", "Rivetto"),
        ("Rivetto Barolo Rivetto 2019 | Rivetto", "Barolo Rivetto", "Rivetto"),
        ("Pinto`s Solera 1847", "Pinto's Solera 1847", ""),
        ("SHIRAZ - HOLLIN 09/10", "Hollin Shiraz 09/10", "Hollin"),
        ("Duval-Aubert Brut | | Champagne rosé", "Duval-Aubert Brut Rosé", ""),
        ("Château Lestage (Futures Pre-Sale) 2022", "Château Lestage", "Château Lestage"),
        ("Château Lestage (1.5 Liter Futures, arrives in spring) 2022", "Château Lestage", "Château Lestage"),
        ("Château Lestage 2021 - 6 bottles (original case)", "Château Lestage", "Château Lestage"),
        ("Château Lestage 2021 (2-bottle limit per customer)", "Château Lestage", "Château Lestage"),
        ("Solenne Brut (W/GIFTBOX)", "Solenne Brut", ""),
        ("Solenne 2019 (Magnum - stained label)", "Solenne (stained label)", ""),
        ("Solenne 2019 (Rosé, 75cl)", "Solenne (Rosé)", ""),
        ("Solenne '19", "Solenne", ""),
        ("Solenne Brut NV [2019]", "Solenne Brut", ""),
        ("BARBERA SUPERIORE 2020 | Rivetto", "Rivetto Barbera Superiore", "Rivetto"),
        ("Rivetto, Barolo Ravera, 2019 | Larchmont", "Rivetto, Barolo Ravera", "Rivetto"),
        ("Duval, Champagne Brut | Larchmont [LCM]", "Duval, Champagne Brut", "Duval"),
        ("Solenne, Toscana 2019 | Rivetto", "Solenne, Toscana", "Rivetto"),
        ("Hollin Shiraz 19/20", "Hollin Shiraz 19/20", "Hollin"),
    ],
)
def test_a_new_wine_has_a_clean_name_and_no_place_as_its_producer(line, name, producer):
    facts = product(line).description.facts
    assert (facts.name, facts.producer) == (name, producer)


@pytest.mark.parametrize(
    ("line", "facts"),
    [
        ("Ballot Chablis 1er Cru Vaillons 2021", ("white", "France", "Chablis, Burgundy")),
        ("Solenne 2019 | Rivetto | Rött vin, Toscana, Italien", ("red", "Italy", "Tuscany")),
        ("Ferrand Hermitage 2018 | | Vin blanc", ("white", "France", "Hermitage, Rhône")),
        ("Duval-Aubert Brut | | Champagne", ("sparkling", "France", "Champagne")),
        ("Pinto's Tawny | | Red, Port, Portugal", ("fortified", "Portugal", "Porto, Douro")),
        ("Casa Sicilia Tinto 2019 | | Red, Spain", ("red", "Spain", "")),
        ("Hollin Shiraz | | Red wine, white meat, New Zealand", ("red", "New Zealand", "")),
        ("Pinto's Tawny Port | | Fortified and sherry, Portugal", ("fortified", "Portugal", "Porto, Douro")),
        ("Pinto's Fine White | | Port & Sherry", ("fortified", "", "")),
        ("Hollin Rosé | | Sparkling & Champagne, California", ("sparkling", "United States", "California")),
        ("Hollin Rosé | | Champagne / Sparkling", ("sparkling", "", "")),
        ("Duval Rosé | | Sparkling > Champagne", ("sparkling", "France", "Champagne")),
        ("Pontet Canet 2016 | | Red, Bordeaux", ("red", "France", "Pauillac, Bordeaux")),
        ("Ch. Palmer 2016", ("", "France", "Margaux, Bordeaux")),
        ("Château Pape Clément Blanc 2016", ("white", "France", "Pessac-Léognan, Bordeaux")),
        ("Blanc de Lynch-Bages 2016", ("white", "", "")),
        ("Château Montrose 2016 | | Red, Languedoc", ("red", "France", "Languedoc, Languedoc-Roussillon")),
        ("Gloria 2019", ("", "", "")),
        ("Solenne 2019", ("", "", "")),
    ],
)
def test_colour_and_origin_come_from_the_category_or_else_the_name(line, facts):
    found = product(line).description.facts
    assert (found.colour, found.country, found.region) == facts


@pytest.mark.parametrize(
    ("title", "category", "size", "expected"),
    [
        ("Hollin Sauvignon Blanc", "", "", True),
        ("Solenne", "Rødvin", "", True),
        ("Solenne 2019", "", "", True),
        ("Hollin Bourbon Barrel Cabernet Sauvignon 2020", "", "", True),
        ("The Chocolate Box 2020", "Red wine, cheese", "", True),
        ("Looking Glass Merlot 2020", "Red wine", "", True),
        ("Hollin Shiraz Bag in Box", "", "3 l", True),
        ("Hollin Rosé", "Australia", "", True),
        ("Tenuta Solenne", "Deals", "", True),
        ("Hollin Red Blend", "Deals", "", True),
        ("Hollin Blanc de Blancs", "Deals", "", True),
        ("Hollin Bourbon Barrel Cabernet Sauvignon", "Deals", "", True),
        ("Hollin Bourbon Barrel Stout", "Deals", "", False),
        ("Glenlarig Red Label", "Deals", "", None),
        ("Rivetto Olivenöl 2021", "Weine>Olivenöl", "50cl", False),
        ("Solenne 2021", "Wine & Spirits > Red", "", True),
        ("Don Arturo 1946", "", "", None),
        ("Château Lestage 1946", "", "", True),
        ("Glenlarig Sherry 18yr", "", "", None),
        ("Glenlarig Port Cask", "", "", False),
        ("Pinto Amontillado Sherry 12 Years", "", "", True),
        ("Riedel Burgundy Glass", "", "", False),
        ("Duval-Aubert Brut with two glasses", "Champagne", "", False),
        ("Glenlarig 12 Year Old Sherry Oak Cask", "", "70cl", False),
        ("Glenlarig Sherry Cask 2008", "Whisky, Scotland", "", False),
        ("Grappa di Moscato", "", "50cl", False),
        ("Isla Superior", "Rhum blanc", "", False),
        ("Geschenkgutschein", "Gutschein", "", False),
        ("Wine Club - 6 Bottles", "Wine", "", False),
        ("Red Explorer's Club", "Red wine", "", False),
        ("Quarterly Pinot Noir Shipment", "", "", False),
        ("Weinabo Riesling", "Weißwein", "", False),
        ("Abonnement Bordeaux", "Vin rouge", "", False),
        ("The Rosé Plan", "Wine Club", "", False),
        ("Hollin Wine Club Pinot Noir 2021", "", "", True),
        ("Duval-Aubert Special Club", "Champagne", "", True),
        ("Château Lestage 2024 Subskription", "", "", True),
        ("Corkscrew", "Wine accessories", "", False),
        ("Old Harbour Reserve", "Specialty, California", "", None),
        ("Old Harbour Reserve", "", "", True),
        ("Surprise", "", "", None),
        ("Vino Tinto Aldana 700 cc", "", "", True),
        ("Glenlarig Red Wine Finish 70cl", "", "", False),
        ("Vinagre de vino tinto x 500 ml", "", "", False),
        ("Aguardiente Aldana Reserva x 750 ml", "", "", False),
        ("Salame al Barolo 300 g", "", "", False),
    ],
)
def test_wine_is_told_from_other_products(title, category, size, expected):
    assert is_wine(read_listing(title, category=category, size=size)) is expected


@pytest.mark.parametrize(
    "word",
    [
        *("Rotwein trocken", "Weißwein", "Bio-Roséwein", "Perlwein", "Winzersekt", "Rødvin", "Hvidvin", "Hvitvin"),
        *("Rödvin", "Vitvin", "Rosévin", "Punaviini", "Valkoviini", "Kuohuviini", "Roséwijn", "Schuimwijn"),
    ],
)
def test_a_colour_and_wine_in_one_word_are_a_sign_of_wine(word):
    assert is_wine(read_listing(f"Hollin {word} 0,75l", category="Getränke"))


@pytest.mark.parametrize(
    "title",
    [
        *("Rotwein Essig", "Rotweinessig", "Rotwein-Sauce", "Weißwein Soße", "Hvidvin eddike", "Rödvin vinäger"),
        *("Punaviini kastike", "Red Wine Sauce", "Molho de vinho tinto", "Rotwein Glas", "Rødvin vinglas"),
        *("Punaviini lasi", "Gulasch mit Rotwein", "Sild i hvidvin", "Labial rosado", "Nagellack Rotwein"),
        "Weinbrand aus Rotwein",
    ],
)
def test_goods_that_are_named_after_a_wine_stay_out(title):
    assert not is_wine(read_listing(f"Hollin {title} 500 ml"))


def test_a_wine_may_have_such_a_word_in_its_name():
    assert is_wine(read_listing("El Sauce Malbec 2020"))


@pytest.mark.parametrize(
    ("title", "category", "expected"),
    [
        ("VEUVE CLICQUOT RICH 750ML", "", True),
        ("MOET & CHANDON NECTAR IMPERIAL 750ML", "", True),
        ("Veuve Clicquot Umbrella", "", False),
        ("Veuve Clicquot Shower Gel 250 ml", "", False),
        ("Veuve Clicquot Flask 750 ml", "Homeware", False),
        ("Torres 10 750 ml", "", False),
        ("Osborne Veterano 750 ml", "", False),
        ("Limpiador de pisos Santa Rita 750 ml", "", False),
    ],
)
def test_a_bottle_of_a_known_producer_is_wine(title, category, expected):
    assert is_by_known_producer(read_listing(title, category=category)) is expected


@pytest.mark.parametrize(
    ("title", "expected"),
    [
        ("Domaine Exemple Madiran Selection Parcellaire 2019", True),
        ("Hollin Barrel Selection Shiraz 2019", True),
        ("Duval Burgundy Selection 2019", False),
        ("Rivetto Selezione 2019", False),
        ("Rivetto Barolo Collection 2019", False),
    ],
)
def test_a_selection_of_one_appellation_or_grape_is_no_mixed_case(title, expected):
    listed = read_listing(title, size="6 x 75cl")
    assert names_one_wine(listed, describe_listing(listed, shop="", default_size_ml=None)) is expected


@pytest.mark.parametrize(
    ("line", "vintage"),
    [
        ("Duval-Aubert Brut Réserve | | Champagne", NON_VINTAGE),
        ("Duval-Aubert Champagne Vintage", None),
        ("Duval-Aubert Champagne 08/09", None),
        ("Dom Pérignon Brut | | Champagne", None),
        ("Hollin Brut | | Sparkling & Champagne", None),
    ],
)
def test_a_champagne_without_a_year_is_non_vintage_unless_its_name_says_otherwise(line, vintage):
    assert product(line).description.vintage == vintage


def test_no_word_of_the_vocabulary_has_two_meanings():
    meanings = {}
    for name, term in read_terms():
        assert meanings.setdefault(tuple(spell_words(name)), term) == term, name


def test_the_grapes_of_places_are_in_the_vocabulary():
    known = {term.value for _, term in read_terms()}
    assert {grape for place in PLACES.values() for grape in place.grapes} <= known
