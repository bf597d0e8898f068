"""Who makes a wine, where shops give only titles."""

import pytest

from pricing.names.producers import find_producer
from pricing.search.my_producers import MyProducers


@pytest.mark.parametrize(
    ("name", "producer", "own", "foreign"),
    [
        ("Les Clos", "Domaine François Raveneau", "Chablis Valmur Raveneau", "Chablis Les Clos Dauvissat"),
        ("Volnay Caillerets Jadot", "", "Louis Jadot Chablis", "Volnay Caillerets Bouchard"),
        ("Chambertin Armand Rousseau (Low Fill)", "", "Ruchottes Chambertin A. Rousseau", "Santenay Clos Rousseau"),
        ("Barolo Bartolo Mascarello", "", "Bartolo Mascarello Dolcetto", "Barolo Monprivato Giuseppe Mascarello"),
        ("Latour", "", "Les Forts de Latour", "Corton Louis Latour"),
        ("Pavie", "Château Pavie", "Arômes de Pavie", "Pavie Macquin"),
        ("Léoville Barton", "", "La Réserve de Léoville Barton", "Léoville Poyferré"),
        ("Penfolds Grange", "", "Penfolds Bin 707", "La Grange des Pères"),
        ("Andrew Will Sorella", "", "Andrew Will Two Blondes", "Andrew Murray Syrah"),
        ("Torbreck The Pict", "", "Torbreck RunRig", "The Pict Shiraz"),
        ("La Tâche", "Domaine de la Romanée-Conti", "Richebourg DRC", "Vosne-Romanée Leroy"),
        ("Champagne Krug Grande Cuvée", "", "Krug Clos du Mesnil", "Champagne Laurent-Perrier Grande Cuvée"),
    ],
)
def test_a_producer_is_recognised_in_other_titles(name, producer, own, foreign):
    found = find_producer(name, producer)
    assert found.makes(own)
    assert not found.makes(foreign)


def test_the_field_for_the_producer_counts_if_it_begins_with_the_name():
    ridge = find_producer("Monte Bello", "Ridge Vineyards")
    assert ridge.makes("Geyserville", "Ridge")
    assert not ridge.makes("Spring Ridge Chardonnay", "Spring Ridge")


@pytest.mark.parametrize("name", ["Barolo Riserva", "Chablis Vieilles Vignes", "Pinot Noir", "", "(2019)"])
def test_a_place_or_grape_has_no_producer(name):
    assert find_producer(name) is None


@pytest.mark.parametrize(
    ("search", "counts"),
    [
        ("cathiard", True),
        ("best Cathiard 2019 magnum under £500", True),
        ("vosne romanee", False),
        ("pinot noir under £50", False),
        ("red burgundy 2019", False),
    ],
)
def test_a_saved_search_counts_if_it_names_a_producer(search, counts):
    producers = MyProducers([7])
    producers.add_search(7, search)
    assert producers.find_people("Vosne Romanee Pinot Noir Sylvain Cathiard", "", None) == ({7} if counts else set())
    assert bool(producers.search_words) is counts
