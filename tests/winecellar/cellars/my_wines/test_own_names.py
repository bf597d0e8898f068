"""Which names in a cellar are one wine."""

import pytest

from winecellar.cellars.matching.candidates import BottleLabel
from winecellar.cellars.matching.fact_rules import make_name_tag
from winecellar.cellars.my_wines.own_names import OwnName, group_names


def own(text, *, colour="", family=None, **ids):
    """Reads “producer: name”."""
    producer, _, name = text.rpartition(": ")
    label = BottleLabel(name, producer, None, False, 750, colour, "", "")
    return OwnName(label, make_name_tag(name, producer), family, **(ids or {"bottle_ids": [1]}))


def groups_of(*names):
    return sorted(sorted(map(names.index, group)) for group in group_names(names).values())


@pytest.mark.parametrize(
    "other",
    ["Foillard Morgon Cote du Py", "Domaine Foillard: Morgon “Côte de Py” 2020", "MORGON COTE DU PY FOILLARD Magnum"],
)
def test_order_spelling_vintage_and_size_make_no_other_wine(other):
    assert groups_of(own("Foillard: Morgon Côte du Py"), own(other)) == [[0, 1]]


@pytest.mark.parametrize("other", ["Foillard: Morgon", "Foillard: Fleurie", "Burgaud: Morgon Côte du Py"])
def test_another_cuvee_or_producer_is_another_wine(other):
    assert groups_of(own("Foillard: Morgon Côte du Py"), own(other)) == [[0], [1]]


def test_the_red_and_the_white_of_one_name_are_two_wines():
    red, white = own("Musar", colour="red"), own("Musar", colour="white", bottle_ids=[2])
    assert groups_of(red, white, own("Musar", note_ids=[1])) == [[0, 2], [1]]
    assert groups_of(own("Krug", colour="white"), own("Krug", colour="sparkling")) == [[0, 1]]


def test_the_family_counts_before_the_name():
    names = own("Grand Vin", family="a"), own("Montrose", family="a"), own("Grand Vin", family="b", bottle_ids=[2])
    assert groups_of(*names) == [[0, 1], [2]]


def test_a_bottle_without_a_match_keeps_its_notes_and_stays_apart_from_a_listed_namesake():
    listed = own("Montrose", family="a", bottle_ids=[])
    assert groups_of(own("Montrose"), own("Montrose", family="a", note_ids=[1]), listed) == [[0, 1], [2]]
