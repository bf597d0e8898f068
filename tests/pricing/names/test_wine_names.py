"""Names as collectors write them, against a catalogue: wine_names.txt has the pairs. They are model-labelled."""

from pathlib import Path

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from pricing.names.likeness import compare
from pricing.names.listed import read_listing
from pricing.names.matching import KnownWine, describe_facts
from pricing.names.new_wines import WineProfile
from pricing.names.titles import clean_title
from pricing.names.wine_names import read_wine
from tests.helpers.pricing.matching import find, product


def read_pairs():
    """Reads a wine with its producer, region, color and size, and below it the names to compare."""
    wine = ""
    for line in (Path(__file__).parent / "wine_names.txt").read_text().splitlines():
        if line.startswith("  "):
            expected, _, other = line.strip().partition(": ")
            yield wine, other, expected
        else:
            wine = line


def known_wine(line):
    title, producer, region, colour, size = [*line.split(" | "), "", "", "", ""][:5]
    listed = read_listing(title)
    size_ml = int(size) if size else listed.packing.size_ml if listed.packing else 750
    name = clean_title(title, has_vintage=True, size_ml=size_ml)
    facts = WineProfile(name, producer, colour, "", region)
    wine = KnownWine("wn_1", facts, listed.vintage.year, False, size_ml)
    wine.descriptions.append(describe_facts(facts, wine))
    return wine


@pytest.mark.parametrize(("wine", "other", "expected"), list(read_pairs()))
def test_a_name_is_the_wine_or_probably_or_not(wine, other, expected):
    finding = find(product(other), known_wine(wine))
    assert ("same" if finding.wine else "probably" if finding.doubtful else "different") == expected


TRICKY = "Château de L Y e à R.D. Jean Lestage Lestagge Barolo Margaux Rosé Blanc Brut Reserva 1er Cru 10 ans Syrah -"
WORDS = st.lists(st.sampled_from(TRICKY.split()), max_size=6).map(" ".join)


@pytest.mark.slow
@given(st.text(max_size=40) | WORDS, st.text(max_size=40) | WORDS, WORDS, WORDS)
@example("7", "Reserva 7", "", "")
def test_any_texts_can_be_compared_in_either_order(one, other, producer, category):
    first, second = read_wine(one, producer=producer), read_wine(other, category=category)
    assert compare(first, second) is compare(second, first)
