"""Which wine a listing is: what matches, and what never does."""

import pytest

from pricing.listings.bottle_sizes import Packing
from pricing.listings.matching import (
    Candidates,
    Match,
    MatchedBy,
    is_still_same_wine,
    match,
    rank_candidates,
    read_listing,
)
from pricing.models import Wine

GTIN = "4006381333931"
LWIN = "1012361"


def wine(wine_id="wn_4417", **facts):
    montrose = {
        "name": "Ch. Montrose",
        "producer": "Château Montrose",
        "region": "Saint-Estèphe",
        "vintage": 2016,
        "size_ml": 750,
        "gtin": "04006381333931",
        "lwin": LWIN,
    }
    return Wine(id=wine_id, **{**montrose, **facts})


def found(title, *wines, default_size=None, **fields):
    return match(read_listing(title, **fields), Candidates(wines or [wine()]), default_size_ml=default_size)


@pytest.mark.parametrize(
    ("title", "fields"),
    [
        ("Ch. Montrose 2016 75cl", {}),
        ("CHATEAU MONTROSE 2016 (750ml)", {}),
        ("2016 Château Montrose, Saint-Estèphe, 75cl", {}),
        ("Château Montrose Ch. Montrose 2016 75cl", {}),
        ("Château Montrose", {"vintage": "2016", "size": "75cl"}),
        ("Château Montrose 2016 75cl", {"vintage": "2016", "size": "Bottle"}),
        ("Château Montrose 2016 1 x 75cl", {"gtin": "not one"}),
        ("Ch&acirc;teau Montrose", {"vintage": "2016.0", "size": "750"}),
        ("Ch&amp;acirc;teau <b>Montrose</b> 2016", {"size": "75"}),
        ("Ch. Montrose * 2016 (95 pts)", {"size": "0,75"}),
    ],
)
def test_a_listing_is_matched_by_name_vintage_and_size(title, fields):
    assert found(title, **fields) == Match("wn_4417", MatchedBy.NAME)


@pytest.mark.parametrize(
    ("title", "fields"),
    [
        ("Ch. Montrose 2016 6x75cl", {}),
        ("Ch. Montrose 2016 OWC6", {}),
        ("Ch. Montrose 2016 OWC", {}),
        ("Ch. Montrose 2016 Magnum", {}),
        ("Ch. Montrose 2016", {"size": "37.5cl"}),
        ("Ch. Montrose 2016 75cl", {"size": "6 x 75cl"}),
        ("Ch. Montrose 2016", {"size": "Red"}),
        ("Ch. Montrose 2015 75cl", {}),
        ("Ch. Montrose 2016 75cl", {"vintage": "2015"}),
        ("Ch. Montrose NV 75cl", {}),
        ("Ch. Montrose 75cl", {}),
        ("Ch. Montrose 2016", {}),
        ("Ch. Montrose Rosé 2016 75cl", {}),
        ("La Dame de Montrose 2016 75cl", {}),
        ("2016 75cl", {}),
        ("", {}),
    ],
)
@pytest.mark.parametrize("marks", [{}, {"wine_id": "wn_9999"}], ids=["by name", "with another wine's id"])
def test_contradictory_and_incomplete_listings_are_not_matched(title, fields, marks):
    assert found(title, **fields, **marks) is None


@pytest.mark.parametrize("marks", [{"wine_id": "wn_4417"}, {"gtin": GTIN}, {"lwin": LWIN}], ids=str)
@pytest.mark.parametrize(
    "title",
    ["Montrose 2016 6x75cl", "Montrose 2016 Magnum", "Montrose 2016 OWC", "Montrose 2015 75cl", "Montrose NV 75cl"],
)
def test_no_code_overrides_another_pack_size_or_vintage(title, marks):
    assert found(title, **marks) is None


def test_a_wine_id_is_enough():
    assert found("whatever", wine_id="wn_4417") == Match("wn_4417", MatchedBy.WINE_ID)


def test_a_gtin_needs_a_vintage():
    assert found("Montrose rouge 2016", gtin=GTIN) == Match("wn_4417", MatchedBy.GTIN)
    assert found("Montrose rouge", gtin=GTIN) is None
    assert found("Krug", wine(vintage=None), gtin=GTIN) == Match("wn_4417", MatchedBy.GTIN)
    years = [wine(f"wn_{year}", vintage=year) for year in (2015, 2016)]
    assert found("Montrose rouge 2015", *years, gtin=GTIN) == Match("wn_2015", MatchedBy.GTIN)


def test_the_gtin_of_a_case_does_not_match():
    assert found("Montrose rouge 2016", gtin="14006381333938") is None


def test_an_lwin_needs_a_vintage_and_a_size():
    assert found("rouge", lwin="1012361201600750") == Match("wn_4417", MatchedBy.LWIN)
    assert found("rouge 2016 75cl", lwin=LWIN) == Match("wn_4417", MatchedBy.LWIN)
    assert found("rouge 2016", lwin=LWIN) is None
    assert found("rouge", lwin="101236120160600750") is None
    assert found("rouge 2015", lwin="1012361201600750") is None
    bottles = [wine("wn_1", size_ml=750), wine("wn_2", size_ml=1500)]
    assert found("rouge 2016 Magnum", *bottles, lwin=LWIN) == Match("wn_2", MatchedBy.LWIN)


def test_the_merchants_default_size_is_used():
    assert found("Ch. Montrose 2016", default_size=750) == Match("wn_4417", MatchedBy.NAME)
    assert found("Ch. Montrose 2016", default_size=1500) is None
    assert found("Ch. Montrose 2016 Magnum", default_size=750) is None


def test_two_possible_wines_are_no_match():
    assert found("Ch. Montrose 2016 75cl", wine("wn_1"), wine("wn_2")) is None
    assert found("rouge 2016 75cl", wine("wn_1"), wine("wn_2"), gtin=GTIN) is None


def test_non_vintage_listings_match_only_non_vintage_wines():
    krug = wine(name="Grande Cuvée", producer="Krug", vintage=None, region="")
    assert found("Krug Grande Cuvée NV 75cl", krug) == Match("wn_4417", MatchedBy.NAME)
    assert found("Krug Grande Cuvée 2004 75cl", krug) is None


def test_empty_codes_do_not_match():
    assert found("something 2016 75cl", wine(gtin="", lwin=""), gtin="", lwin="") is None


@pytest.mark.parametrize(
    ("title", "still"),
    [
        ("Ch. Montrose Black Friday 2016 75cl", True),
        ("SALE! Montrose, Saint-Estèphe 2016", True),
        ("Montroze 2016", True),
        ("Ch. Montrose", True),  # the vintage is missing: nothing speaks against it
        ("Ch. Montrose 2ème Grand Cru Classé 2016", True),
        ("2016 75cl", True),
        ("La Dame de Montrose 2016", False),
        ("Ch. Montrose Blanc 2016", False),
        ("Ch. Montrose 2015", False),
        ("Ch. Montrose 2016 6x75cl", False),
        ("Ch. Montrose 2016 OWC", False),
        ("Ch. Talbot 2016", False),
    ],
)
def test_a_renamed_listing_stays_its_wine_unless_it_contradicts_it(title, still):
    assert is_still_same_wine(read_listing(title), read_listing("Ch. Montrose 2016 75cl"), wine()) is still


def test_a_bottle_size_next_to_a_pack_is_part_of_it():
    assert read_listing("Ch. Montrose 2016 75cl", size="6 x 75cl").packing == Packing(6, 750)
    assert read_listing("Ch. Montrose 2016 6x75cl", size="75cl").packing == Packing(6, 750)
    assert read_listing("Ch. Montrose 2016 Magnum", size="6 x 75cl").unclear


def test_candidates_share_words_and_contradict_nothing():
    wines = [
        wine("wn_1", name="Ch. Montrose"),
        wine("wn_2", name="La Dame de Montrose"),
        wine("wn_3", name="Ch. Montrose", size_ml=1500),
        wine("wn_4", name="Ch. Montrose", vintage=2015),
        wine("wn_5", name="Krug", producer="Krug", region=""),
    ]
    listed = read_listing("Montrose Dame 2016", size="75cl")
    assert [each.id for each in rank_candidates(listed, wines, limit=5)] == ["wn_2", "wn_1"]
    assert [each.id for each in rank_candidates(listed, wines, limit=1)] == ["wn_2"]
    assert rank_candidates(read_listing("Montrose 2016 6x75cl"), wines, limit=5) == []
