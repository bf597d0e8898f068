"""The wine that I chose outlasts a correction of my name for it, and an edit names each match that it ends."""

import pytest

from tests.helpers.cellars.household.cast import get
from tests.helpers.cellars.my_wines.cast import page_of
from tests.helpers.cellars.my_wines.editing import add, choose, edit
from tests.helpers.cellars.my_wines.facts import HOLLIN, row, sell, stored
from winecellar.cellars.my_wines.edit_labels import describe_copies
from winecellar.cellars.my_wines.name_changes import NameChange, compare_names
from winecellar.cellars.my_wines.shared_facts import Copy

BUSSIA = "Hollin Barolo Bussia"
slow, expensive = pytest.mark.slow, pytest.mark.expensive


@pytest.mark.parametrize(
    ("one", "other", "change"),
    [
        ("Caymus Cabarnet", "Caymus Cabernet", NameChange.SPELLING),
        ("Caymus Cab", "Cabernet, Caymus 2018", NameChange.SPELLING),
        ("Ch. Lynchbages", "Château Lynch-Bages", NameChange.SPELLING),
        ("Chateua Musar", "Château Musar", NameChange.SPELLING),
        ("Ch?teau Musar", "Château Musar", NameChange.SPELLING),
        ("Caymos, Caymos Merlot", "Caymos, Caymus Merlot", NameChange.SPELLING),
        ("Kurg", "Krug", NameChange.SPELLING),
        ("Veuve Cliquot Brut", "Veuve Clicquot Ponsardin Brut (Costco)", NameChange.MORE_OR_FEWER_WORDS),
        ("Pape Clément", "Clémentin de Pape Clément", NameChange.MORE_OR_FEWER_WORDS),
        ("Penfolds Bin 28", "Penfolds Bin 128", NameChange.OTHER_NAME),
        ("Musar Red", "Musar Rosé", NameChange.OTHER_NAME),
        ("Vietti Barbera", "Vietti Barbaresco", NameChange.OTHER_NAME),
        ("Château Lafite", "Château Latour", NameChange.OTHER_NAME),
        ("Wine", "Krug", NameChange.OTHER_NAME),
    ],
)
def test_how_two_names_differ(one, other, change):
    rows = row(1, name=one), row(2, name=other)
    assert compare_names(*rows) is compare_names(*reversed(rows)) is change


@pytest.mark.parametrize(
    ("one", "other", "change"),
    [
        (("Ornellaia", "Ornellaia"), ("Ornellaia", "Le Volte"), NameChange.OTHER_NAME),
        (("Ornellaia", "Ornellaia"), ("Ornellaia", "Le Volte dell’Ornellaia"), NameChange.OTHER_NAME),
        (("", "Ornellaia"), ("Ornellaia", "Le Volte"), NameChange.OTHER_NAME),
        (("Château Margaux", "Ch. Margaux"), ("Château Margaux", "Pavillon Rouge"), NameChange.OTHER_NAME),
        (("Ornellaia", "Ornelaia"), ("Ornellaia", "Ornellaia"), NameChange.SPELLING),
        (("Ornelaia", "Ornelaia"), ("Tenuta dell’Ornellaia", "Ornellaia"), NameChange.SPELLING),
        (("Ornellaia", "Ornellaia"), ("Ornellaia", "Ornellaia (gift)"), NameChange.SPELLING),
        (("Ornellaia", "Le Volte"), ("Ornellaia", "Le Volte Toscana"), NameChange.MORE_OR_FEWER_WORDS),
        (("", "Sassicaia"), ("Tenuta San Guido", "Sassicaia"), NameChange.MORE_OR_FEWER_WORDS),
        (("Sassicaia", "Sassicaia"), ("Tenuta San Guido", "Sassicaia"), NameChange.MORE_OR_FEWER_WORDS),
    ],
)
def test_how_the_names_of_an_estates_wines_differ(one, other, change):
    rows = [row(1, producer=producer, name=name) for producer, name in (one, other)]
    assert compare_names(*rows) is compare_names(*reversed(rows)) is change


@pytest.mark.parametrize(
    ("one", "other", "change"),
    [
        ("Talbot", "Talbot (wedding)", NameChange.MORE_OR_FEWER_WORDS),
        ("Château Talbot", "Talbot [from Dad] (via Costco)", NameChange.MORE_OR_FEWER_WORDS),
        ("Talbot (wedding)", "Talbot (birthday)", NameChange.MORE_OR_FEWER_WORDS),
        ("Talbot (wedding)", "Connétable Talbot (wedding)", NameChange.OTHER_NAME),
        ("Talbot", "Talbot (Connétable)", NameChange.OTHER_NAME),
        ("Talbot", "Talbot (Caillou Blanc)", NameChange.OTHER_NAME),
        ("Talbot", "Talbot (Réserve)", NameChange.OTHER_NAME),
        ("Talbot", "Talbot (bought at auction)", NameChange.MORE_OR_FEWER_WORDS),
        ("Talbot", "Talbot (from my dad)", NameChange.MORE_OR_FEWER_WORDS),
        ("Talbot", "Talbot (vv)", NameChange.OTHER_NAME),
        ("Talbot", "Talbot (bin 28)", NameChange.OTHER_NAME),
    ],
)
def test_a_remark_in_brackets_makes_no_other_name(one, other, change):
    rows = [row(1, producer="Château Talbot", name=name) for name in (one, other)]
    assert compare_names(*rows) is compare_names(*reversed(rows)) is change


@pytest.mark.parametrize(
    ("producer", "one", "other", "change"),
    [
        ("Opus One", "Opus One", "Opus One (Overture)", NameChange.OTHER_NAME),
        ("Ornellaia", "Ornellaia (wedding)", "Ornellaia [Le Volte]", NameChange.OTHER_NAME),
        ("Ridge", "Zinfandel (Pagani Ranch)", "Zinfandel (East Bench)", NameChange.OTHER_NAME),
        ("Ridge", "Ridge (Pagani Ranch)", "Pagani Ranch Zinfandel", NameChange.MORE_OR_FEWER_WORDS),
        ("Ridge", "Zinfandel", "Zinfandel (Costco)", NameChange.MORE_OR_FEWER_WORDS),
        ("Opus One", "Opus One", "Opus One (Anna's wedding)", NameChange.MORE_OR_FEWER_WORDS),
        ("Opus One", "Opus One", "Opus One (2024 wedding)", NameChange.MORE_OR_FEWER_WORDS),
        ("Opus One", "Opus One", "Opus One ()", NameChange.SPELLING),
    ],
)
def test_a_name_in_brackets_is_part_of_the_wines_name(producer, one, other, change):
    rows = [row(1, producer=producer, name=name) for name in (one, other)]
    assert compare_names(*rows) is compare_names(*reversed(rows)) is change


@slow
def test_my_choice_outlasts_a_remark_but_not_another_wine_in_brackets(alice):
    first, second = sell("Ornellaia", 2018), sell("Ornellaia Le Volte", 2018)
    mine = add(alice, f"/cellar/add/{first.pk}", name="Ornellaia", producer="Ornellaia")
    choose(alice, mine, first.pk)
    for name in ("Ornellaia (wedding)", "Ornellaia (birthday)"):
        edit(alice, mine, name=name)
        assert stored("wine") == [first.pk]

    edit(alice, mine, name="Ornellaia (Le Volte)")
    assert stored("wine") == [second.pk]

    choose(alice, mine, second.pk)
    edit(alice, mine, name="Ornellaia (Le Serre Nuove)")
    assert stored("wine") == [None]


@slow
def test_another_wine_of_the_estate_does_not_keep_the_price_of_the_first(alice):
    first = sell("Ornellaia", 2018)
    mine = add(alice, f"/cellar/add/{first.pk}", name="Ornellaia", producer="Ornellaia")
    choose(alice, mine, first.pk)
    for spelling in ("Ornelaia", "Ornellaia"):
        edit(alice, mine, name=spelling)
        assert stored("wine") == [first.pk]
    assert "We removed the match to Ornellaia" in edit(alice, mine, name="Le Volte")[1]
    add(alice, f"/cellar/add/{first.pk}", name="Le Serre Nuove", producer="Ornellaia")
    assert stored("wine", "relative") == [(None, None)] * 2


@slow
def test_my_choice_outlasts_corrections_until_the_name_finds_another_wine(alice):
    _, chosen, other = (sell(name, 2018) for name in (HOLLIN, BUSSIA, "Hollin Barolo Cannubi"))
    mine, _ = (add(alice, name="Holin Braolo", vintage=year) for year in (2018, 2019))
    choose(alice, mine, chosen.pk)
    for name in (HOLLIN, f"{HOLLIN} DOCG", f"{HOLLIN} Cannubi Costco"):
        assert "removed" not in edit(alice, mine, name=name)[1]
        assert stored("wine", "relative") == [(chosen.pk, chosen.pk), (None, chosen.pk)]
    _, message = edit(alice, mine, name=other.name)
    assert f"We removed the match to {BUSSIA} from these bottles and 1 other purchase (2019)." in message
    assert f"Matched to {other.name} 2018." in message
    assert stored("wine", "relative") == [(other.pk, None), (None, None)]


@expensive
@slow
def test_a_name_that_differs_in_one_letter_can_be_another_listed_wine(alice):
    wrong, right = sell("Bosco Barolo", 2018), sell("Bosca Barolo", 2018)
    edit(alice, add(alice, f"/cellar/add/{wrong.pk}"), name=right.name, producer="")
    assert stored("wine") == [right.pk]


@expensive
@slow
def test_the_message_names_a_match_that_another_colour_ends(alice):
    sell("Hollin Sancerre Rouge", 2018)
    mine = add(alice, name="Hollin Sancerre", vintage=2018, colour="red")
    assert "We removed the match to Hollin Sancerre Rouge from these bottles." in edit(alice, mine, colour="white")[1]


@slow
def test_a_match_to_other_vintages_can_be_removed_and_stays_so_after_a_correction(alice):
    sell(HOLLIN, 2017)
    mine = add(alice, name=HOLLIN, vintage=2018)
    assert "Remove match" in get(alice, f"/cellar/bottles/{mine.pk}/wine")
    choose(alice, mine, "")
    edit(alice, mine, name=f"{HOLLIN} Piedmont")
    assert "Matched to" not in get(alice, page_of(mine))
    assert "Remove match" not in get(alice, f"/cellar/bottles/{mine.pk}/wine")


@pytest.mark.parametrize(
    ("old", "new", "sentence"),
    [
        ("", "Hollin", "We also set the producer of 1 other purchase (2018) to “Hollin”."),
        ("Hollin", "", "We also removed the producer “Hollin” from 1 other purchase (2018)."),
        ("hollin", "Hollin", "We also changed the producer of 1 other purchase (2018) from “hollin” to “Hollin”."),
    ],
)
def test_the_message_names_the_producer_if_the_name_reads_as_before(old, new, sentence):
    copy = Copy(row(1, producer=old), {"name": HOLLIN, "producer": new})
    assert list(describe_copies([copy])) == [sentence]
