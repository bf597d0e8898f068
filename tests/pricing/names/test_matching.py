"""Which wine a listing is: what matches, and what never does. The pairs are model-labelled."""

import pytest

from pricing.names.bottle_sizes import Packing
from pricing.names.details import Vintage
from pricing.names.listed import MatchedBy, read_listing
from pricing.names.matching import (
    find_wine,
)
from tests.helpers.pricing.matching import find, product, wine

GTIN, LWIN = "4006381333931", "1012361"


def pairs(text):
    return [line.split(" ~ ") for line in text.strip().splitlines()]


SAME = """
Ch. Lestage 2016 ~ CHATEAU LESTAGE 2016 (750ml)
Château Lestage 2016 ~ 2016 Lestage, St. Estèphe, 2ème Grand Cru Classé, 75cl
Château Lestage 2016 ~ Ch&amp;acirc;teau <b>Lestage</b>* 2016 (95 pts) in gift box
Château Lestage Half 2016 ~ Château Lestage 2016 0.38 l
Barolo 2019 | Cascina Rivetto ~ Rivetto Barolo DOCG 2019
Barolo Ravera 2019 | Luigi Bertolino ~ BAROLO - BERTOLINO RAVERA 2019
Bertolino Barolo 2019 ~ Barolo 2019 | L. Bertolino
Hollin Ridge Shiraz 2020 | | Red wine ~ SYRAH - HOLLIN RIDGE 2020 | | Rotwein
Hollin Ridge Shiraz | | Red wine ~ Hollin Ridge Shiraz | | Vin rouge
Hollin Black Swan 2020 | | Red | 30 ~ Hollin Black Swan Shiraz Mataro Barossa 2020 | | Red | 36
Arriaga Monte Alto 2018 | | Rioja ~ Arriaga Monte Alto Tempranillo 2018
Duval-Aubert Brut 2012 ~ Duval-Aubert Brut Millésimé 2012
Château Lestage Darquier 2016 ~ Château Lestage Darquier - Château Lestage Darquier 2016
Bodegas Arriaga Torre Arriaga 2018 ~ Torre Arriaga 2018
Meursault Charmes 2020 | Domaine Ballot ~ Ballot Meursault 1er Cru Les Charmes 2020
Ballot Bâtard-Montrachet 2020 ~ Ballot Bâtard-Montrachet Grand Cru 2020
Duval-Aubert Brut Réserve NV ~ Duval Aubert Réserve | | Champagne
Duval-Aubert Rosé | | White, Champagne ~ Duval-Aubert | | Champagne rosé
Duval-Aubert Ruban Rouge Brut ~ Duval-Aubert Ruban Rouge | | Sparkling wine, white
Pinto's 20 Year Old Tawny | | Port ~ PINTO - TAWNY 20 ANS | | Porto
Pinto's Vintage Port 2011 | Douro Family Estates ~ Vintage 2011 | Pinto | Port
Weingut Müller Kröver Steffensberg Riesling Spätlese 2021 ~ Mueller Kroever Steffensberg Spaetlese Riesling 2021
Château Lestage 2016 ~ Lestage 1er Cru Pauillac 2016
Le Pauillac de Lestage 2016 ~ Château Lestage Le Pauillac 2016
Louis Aubert Solenne Brut 2014 ~ Aubert Solenne Champagne 2014
Château Beauregardin Ducasse 2015 ~ Château Beauregadin Ducasse 2015
Château Lestage 2016 | Corner Cellars ~ Château Lestage 2016 | Northern Wine Imports
NV Pinto Solenne Pedro Ximenez VORS ~ Pinto Solenne PX VORS NV | | Sherry
"""
DIFFERENT = """
Barolo 2019 | Cascina Rivetto ~ Barolo 2019 | Bertolino
Barolo 2019 | Cascina Rivetto ~ Barolo 2019
Barolo Riserva 2019 ~ Barolo Riserva 2019
Hauswein 2022 ~ Hauswein 2022
10 Year Old Tawny | | Port ~ 10 Year Old Tawny | | Port
Barolo Ravera 2019 | Rivetto ~ Barolo Ravera 2019 | Bertolino
Barolo Ravera 2019 | Rivetto ~ Barolo Ravera 2019
Barolo 2019 | Luigi Bertolino ~ Barolo 2019 | Carlo Bertolino
Luigi Bertolino Barolo 2019 ~ Bertolino Barolo 2019
Château Lestage 2016 ~ Château Lestage Half 2016
Château Lestage 2016 ~ Château Lestage Magnum 2016
Château Lestage 2016 ~ Château Lestage 2015
Château Lestage 2016 ~ Château Lestage
Château Lestage 2015/16 ~ Château Lestage 2017/18
Hollin Ridge Shiraz NV ~ Hollin Ridge Shiraz
Château Lestage 2016 | | Pomerol ~ Château Lestage 2016 | | Pauillac
Château Lestage 2016 ~ Domaine de Lestage 2016
Château Lestage 2016 ~ S de Lestage 2016
Château Lestage 2016 ~ L de Lestage 2016
Château Lestage 2016 ~ Lestage R 2016
Château Lestage 2016 ~ Pauillac de Lestage 2016
Château Lestage 2016 ~ Château Lestage Le Saint-Emilion 2016
Château Lestage Saint-Emilion 2016 ~ Château Lestage - Le Saint-Emilion 2016
Château Lestage 2016 ~ Château Lestage à Pomerol 2016
Château Lestage 2016 ~ Château Lestage Blanc 2016
Château Lestage 2016 ~ Petit Lestage 2016
Château Lestage 2016 ~ Château Lestage 2016 (damaged label)
Château Lestage 2016 | | | 20 ~ Château Lestage 2016 | | | 120
Duval-Aubert Vintage 2012 | | Champagne ~ Duval-Aubert R.D. 2012 | | Champagne
Duval-Aubert Brut NV ~ Duval-Aubert Demi-Sec NV
Duval-Aubert Brut NV ~ Duval-Aubert Brut Rosé NV
Duval-Aubert Brut NV ~ Duval-Aubert Blanc de Blancs Brut NV
Duval-Aubert Organic Brut NV ~ Duval-Aubert Brut Réserve NV
Ferrand Hermitage 2018 | | Red ~ Ferrand Hermitage 2018 | | White
Ferrand Hermitage 2018 ~ Ferrand Crozes-Hermitage 2018
Ferrand Fleurie 2021 | | Beaujolais ~ Ferrand Moulin-à-Vent 2021 | | Beaujolais
Ballot Chablis 2020 ~ Ballot Chablis 1er Cru 2020
Ballot Chablis 2020 ~ Ballot Chardonnay 2020
Ballot Chablis 2020 ~ Ballot Bourgogne Blanc 2020
Rivetto Chianti 2020 ~ Rivetto Chianti Classico 2020
Rivetto Chianti | | Red ~ Rivetto Prosecco
Hollin Ridge Shiraz 2020 ~ Hollin Ridge Shiraz Mourvèdre 2020
Hollin Ridge Shiraz 2020 ~ Hollin Ridge Organic Shiraz 2020
Hollin Red Label Shiraz 2020 | | Red ~ Hollin White Label Shiraz 2020 | | Red
Hollin Black Swan 2020 | | Red | 30 ~ Hollin Black Swan Shiraz Mataro 2020 | | Red | 90
Arriaga Rioja 2018 ~ Arriaga Rioja Reserva 2018
Arriaga Reserva 2018 ~ Arriaga Gran Reserva 2018
Müller Steffensberg Riesling Spätlese 2021 ~ Müller Steffensberg Riesling Spätlese trocken 2021
Pinto's 20 Year Old Tawny ~ Pinto's 30 Year Old Tawny
Darquier 2016 | Château Lestage-Darquier ~ Château Lestage-Darquier 2016
Duval-Aubert Brut | | Champagne rosé ~ Duval-Aubert Brut | | Champagne
Château Margaux 2016 ~ Margaux du Château Margaux 2016
Chablis 1er Cru Vaillons 2020 ~ Chablis Premier Cru Vaillons 2020
Château Lafon 2015 ~ Château Laffon 2015
Comtes | Duval | Champagne ~ Duval Brut NV | | Champagne
Château Lestage-Darquier 2016 ~ Château Lestage-Darquier Darquier 2016
Château Lestage Haut Mayne 2016 ~ Château Lestage Haut Mayne Les Hauts de Lestage 2016
Torrette 2020 | Rivetto ~ Torrette 2020 | Les Graves
Hollin Lot 7 Pinot Noir 2020 | | Red ~ Hollin Lot 7 Pinot Noir Rosé 2020 | | Red
Hollin Reserve Merlot 2020 ~ Hollin Family Reserve Merlot 2020
Rivetto Prosecco ~ Rivetto Prosecco DOCG
Pinto Dry Sherry ~ Pinto Estate Pinot Noir
Louis Ballot Cuvée Ballot 2020 | | White ~ Louis Ballot Chablis 2020
"""
# Only one of the titles says something that may make it another wine.
DOUBTFUL = """
Duval-Aubert Champagne Vintage ~ Duval-Aubert Brut NV | | Champagne
Brut Millesimato | Corvetto ~ Corvetto Brut
Müller Sparkling Riesling ~ MÜLLER RIESLING
Müller Riesling ~ Müller Dry Riesling
Müller Riesling | | White ~ Müller Sweet Riesling | | White
Rivetto Prosecco ~ Rivetto Prosecco Frizzante
Duval-Aubert Solenne Champagne ~ Duval-Aubert Solenne Brut Nature
Duval-Aubert Brut ~ Duval-Aubert Brut Grand Cru
Pinto Solenne Pedro Ximénez 2020 ~ Pinto Solenne PX 2020 | | Sherry
Quinta do Pinto 2017 | | Red ~ Quinta do Pinto Vintage Port 2017
The Hollin Cabernet Sauvignon Napa ~ HOLLIN | | Red
Hollin Black Swan 2020 | | Red ~ Hollin Black Swan Shiraz 2020 | | Red
Rivetto Chianti Classico Tenuta Solenne 2019 ~ Solenne 2019 | Rivetto | Toscana
Rivetto Barolo Ravera 2019 ~ Rivetto Langhe Ravera 2019
Darquier Margaux 2016 | Château Lestage-Darquier ~ Château Lestage-Darquier 2016 | | Margaux
Pinto 2016 | Château Lestage ~ Château Lestage 2016 | Gaston Pinto
Château Lestage Pinto 2016 ~ Château Lestage 2016 | Gaston Pinto
Müller Grüner Veltliner Kammerner Lamm 2019 | Müller ~ Müller Ried Lamm Grüner Veltliner 2019
"""


@pytest.mark.parametrize(("one", "other"), pairs(SAME))
def test_one_wine_is_found_by_either_name(one, other):
    assert find(product(one), wine(other)).wine
    assert find(product(other), wine(one)).wine


@pytest.mark.parametrize(("one", "other"), pairs(DIFFERENT))
def test_evidence_against_a_match_or_too_little_for_it_keeps_two_wines_apart(one, other):
    assert find_wine(product(one), [wine(other)]).wine is None
    assert find_wine(product(other), [wine(one)]).wine is None


@pytest.mark.parametrize(("one", "other"), pairs(DOUBTFUL))
def test_what_only_one_title_says_makes_two_wines_with_near_names(one, other):
    for listing, known in ((product(one), wine(other)), (product(other), wine(one))):
        finding = find(listing, known)
        assert (finding.wine, finding.doubtful) == (None, (known,))


def test_a_doubtful_wine_is_named_but_not_matched():
    known = wine("Château Lestage 2016")
    finding = find(product("Château Lestagge 2016"), known)
    assert (finding.wine, finding.doubtful) == (None, (known,))


def test_a_name_with_one_more_word_is_a_likely_duplicate_only_at_a_near_price():
    known = wine("Solenne 2019 | | | 100")
    assert find(product("Rivetto Solenne 2019 | | | 110"), known).doubtful == (known,)
    assert find(product("Rivetto Solenne 2019 | | | 40"), known).doubtful == ()


def test_a_name_that_fits_two_wines_is_neither():
    barolo, roero = (wine(f"Rivetto Monte Alto {place} 2020", wine_id=place) for place in ("Barolo", "Roero"))
    assert find(product("Rivetto Monte Alto 2020 | | Red"), barolo).wine is barolo
    assert find(product("Rivetto Monte Alto 2020 | | Red"), barolo, roero).wine is None


def test_a_name_without_a_colour_is_neither_the_red_nor_the_white_wine():
    red, white = (wine(f"Rivetto Solenne 2020 | | {colour}", wine_id=colour) for colour in ("Red", "White"))
    assert find(product("Rivetto Solenne 2020"), red).wine is red
    assert find(product("Rivetto Solenne 2020"), red, white).wine is None


@pytest.mark.parametrize(
    ("title", "other", "fits_several"),
    [
        ("Rivetto Solenne 2020", "Rivetto Solenne Bianco 2020", True),
        ("Rivetto Solenne 2020", "Rivetto Solenne 2020 | | Rosé", True),
        ("Rivetto Solenne 2020", "Rivetto Ravera Bianco 2020", False),
        ("Rivetto Solenne 2020 | | Red", "Rivetto Solenne Bianco 2020", False),
    ],
)
@pytest.mark.parametrize("year", ["2020", "2019"])
def test_a_name_without_a_colour_joins_none_of_several_colours(title, other, fits_several, year):
    red = wine("Rivetto Solenne Rosso 2020")
    assert find(product(title), red, wine(other.replace("2020", year))).wine is (None if fits_several else red)


def test_a_vague_name_does_not_join_two_wines():
    known = wine("Hollin Black Swan 2020", "Hollin Black Swan Shiraz 2020")
    assert find(product("Hollin Black Swan Merlot 2020"), known).wine is None
    known = wine("Château Lestage 2016", "Château Lestage 2016 | | Pauillac")
    assert find(product("Château Lestage 2016 | | Pomerol"), known).wine is None


def test_a_wine_that_an_operator_has_merged_is_found_by_either_name():
    merged = ("Château Lestage 2016 | | Pauillac", "Château Lestage 2016 | | Margaux")
    assert all(find(product(each), wine(*merged)).wine for each in merged)
    assert find(product("Château Lestage 2016 | | Pomerol"), wine(*merged)).wine is None


@pytest.mark.parametrize(
    ("title", "is_same"),
    [
        ("Hollin Black Swan Shiraz Mataro 2020", False),
        ("Hollin Black Swan Red 2020", False),
        ("Hollin Black Swan DOC 2020", False),
        ("Black Swan, Hollin 2020 in gift box", True),
    ],
)
def test_two_differently_named_products_of_one_shop_are_two_wines(title, is_same):
    known = wine("Hollin Black Swan 2020")
    assert find(product(title), known).wine
    known.shop_names["first"] = known.descriptions[1].name
    assert bool(find(product(title), known).wine) is is_same


@pytest.mark.parametrize(("code", "by"), [({"gtin": GTIN}, MatchedBy.GTIN), ({"lwin": LWIN}, MatchedBy.LWIN)], ids=str)
def test_a_code_matches_a_name_that_says_too_little_or_too_much(code, by):
    known = wine("Hollin Black Swan Shiraz 2020", **code)
    for title in ("Shiraz 2020", "Hollin Winemaker's Black Swan 2020"):
        assert find(product(title), known).wine is None
        finding = find(product(title, **code), known)
        assert (finding.wine, finding.by) == (known, by)


@pytest.mark.parametrize("code", [{"gtin": GTIN}, {"lwin": LWIN}], ids=str)
@pytest.mark.parametrize(
    "title",
    [
        "Hollin Black Swan Shiraz 2019",
        "Hollin Black Swan Shiraz",
        "Hollin Black Swan Shiraz 2020 Magnum",
        "Hollin Black Swan Merlot 2020",
        "Hollin Black Swan Shiraz 2020 | | Rosé",
        "Hollin Grey Heron Shiraz 2020",
        "Hollin Black Swan R Shiraz 2020",
        "Echo de Hollin Black Swan Shiraz 2020",
    ],
)
def test_no_code_overrides_evidence_against_a_match(title, code):
    assert find(product(title, **code), wine("Hollin Black Swan Shiraz 2020", **code)).wine is None


def test_another_lwin_speaks_against_a_match_and_another_barcode_does_not():
    known = wine("Château Lestage 2016", gtin=GTIN, lwin=LWIN)
    assert find(product("Château Lestage 2016", gtin="14006381333938"), known).wine
    assert find(product("Château Lestage 2016", lwin="1012362"), known).wine is None


def test_a_listing_without_a_size_is_a_standard_bottle_only_at_a_near_price():
    known = wine("Château Lestage Darquier 2016 | | | 100")
    assert find(product("Château Lestage Darquier 2016 | | | 90", size_ml=None), known).wine
    assert find(product("Château Lestage Darquier 2016 | | | 45", size_ml=None), known).wine is None
    assert find(product("Château Lestage Darquier 2016 | | | 45"), known).wine


def test_a_field_beats_the_title_except_for_the_year():
    listed = read_listing("Lestage 2014 75cl", vintage="2015", size="Magnum")
    assert (listed.vintage, listed.packing, listed.unclear) == (Vintage(2014), Packing(1, 1500), "")
    assert product("Red Hill Chardonnay | | White wine").description.facts.colour == "white"
    assert read_listing("Lestage Jeroboam 2015", size="5 l").packing == Packing(1, 5000)


def test_a_size_in_the_title_beats_a_field_with_the_standard_bottle():
    assert read_listing("Lestage 2016 1.5L", size="750ml").packing == Packing(1, 1500)


def test_a_size_in_the_title_that_the_field_contradicts_keeps_the_listing_apart():
    assert find(product("Château Lestage Half 2016", size="150cl"), wine("Château Lestage Magnum 2016")).wine is None
    assert find(product("Château Lestage Half 2016", size="75cl"), wine("Château Lestage 2016")).wine is None


def test_a_pack_never_loses_against_a_single_bottle():
    assert read_listing("Ch. Montrose 2016 75cl", size="6 x 75cl").packing == Packing(6, 750)
    assert read_listing("Ch. Montrose 2016 6x75cl", size="75cl").packing == Packing(6, 750)
    assert read_listing("Ch. Montrose 2016 OWC", size="6 x 75cl").packing == Packing(6, 750)
    assert read_listing("Ch. Montrose 2016 Magnum", size="6 x 75cl").unclear
    assert read_listing("Ch. Montrose 2016 OWC", size="75cl").unclear


@pytest.mark.parametrize("title", ["Ferrand Syrah Pays d'Oc", "Ferrand Syrah in gift box", "Pillar Box Syrah"])
def test_ordinary_words_are_no_case_of_bottles(title):
    listed = read_listing(title)
    assert (listed.unclear, listed.packing) == ("", None)


@pytest.mark.parametrize(
    ("other", "is_related"),
    [("Gufo Heirloom Shiraz Viognier 2018", True), ("Gufo Heirloom Merlot 2018", False), ("Gufo Shiraz 2018", True)],
)
def test_a_name_with_a_second_grape_is_related_and_one_with_another_is_not(other, is_related):
    finding = find(product("Gufo Heirloom Shiraz 2018"), known := wine(other))
    assert (finding.wine, finding.related) == (None, (known,) if is_related else ())


def test_a_second_wine_may_have_the_words_of_its_estate_in_another_order():
    known = wine("Château Brassac Lorne 2016")
    assert find(product("Château Brassac Lorne Lorne Brassac 2016"), known).wine is None
    assert find(product("Brassac Lorne Château Brassac Lorne 2016"), known).wine is known


def test_a_name_with_two_words_as_one_is_related():
    known = wine("Gufo Monte Bello 2018")
    assert find(product("Gufo Montebello 2018"), known).related == (known,)
