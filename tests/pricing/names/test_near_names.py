"""A suggestion has a collector's name with more or fewer words, and not just one word in common."""

import pytest

from pricing.names.near_names import has_same_producer, is_near
from pricing.names.wine_names import read_wine


@pytest.mark.parametrize(
    ("own", "listed", "producer", "expected"),
    [
        ("Lafitte", "Château Lafite Rothschild", "", True),
        ("Bin 95 Grange", "Penfolds Grange", "Penfolds", True),
        ("Flaccianello della Pieve", "Fontodi Flaccianello", "Fontodi", True),
        ("Pichon Longueville Comtesse de Lalande", "Château Pichon Lalande", "", True),
        ("Caley Shiraz", "Yalumba The Caley Cabernet Shiraz", "Yalumba", True),
        ("Hollin Bin 28", "Hollin Bin 389", "Hollin", False),
        ("Hollin Merlot", "Hollin Chardonnay", "Hollin", False),
        ("Hollin Malbec", "Hollin Gullfeather Malbec", "Hollin", False),
        ("Hollin Gullfeather", "Hollin Zwirbel", "Hollin", False),
        ("Hollin Gullfeather", "Hollin Riesling", "Hollin", False),
        ("Damilano Barolo Cannubi", "Brezza Barolo Cannubi", "Brezza", False),
    ],
)
def test_only_a_longer_or_shorter_name_is_near(own, listed, producer, expected):
    assert is_near(read_wine(own), read_wine(listed, producer=producer)) is expected


@pytest.mark.parametrize(
    ("own", "own_producer", "listed", "producer", "expected"),
    [
        ("hollin barolo gullfeather", "", "Hollin Langhe Nebbiolo", "Hollin", True),
        ("Barolo Gullfeather Hollin", "", "Hollin Barolo", "", True),
        ("Quilfeather Chablis", "", "Chablis Les Clos", "Domaine Quillfeather", True),
        ("Gullfeather", "", "Hollin Gullfeather Riserva", "Hollin", True),
        ("Chambolle-Musigny", "Jacques Hollin", "Domaine J.-F. Hollin Musigny", "", True),
        ("hollin barolo gullfeather", "", "Zwirbel Riesling Gullfeather", "Zwirbel", False),
        ("Barolo Cannubi", "Hollin", "Zwirbel Barolo Cannubi", "Zwirbel", False),
        ("Hollin Cabernet Sauvignon Margaus", "Hollin", "Château Margaux", "Château Margaux", False),
        ("Hollin Gullfeather Pinot Noir", "Hollin Gullfeather", "Hollin Pinot Noir Zwirbel", "", False),
        ("Bruno Hollin Barbaresco", "Bruno Hollin", "Barbaresco Franco Hollin", "", False),
        ("Gullfeather Merlot", "Hollin Zwirbel", "Merlot Riserva", "Zwirbel", True),
        ("Hollin Napa Valley Merlot", "Hollin", "Château Hollin Saint-Julien", "", False),
        ("Bosca Brut", "", "Bosco Brut", "", False),
    ],
)
def test_a_suggestion_has_the_same_producer(own, own_producer, listed, producer, expected):
    assert has_same_producer(read_wine(own, producer=own_producer), read_wine(listed, producer=producer)) is expected
