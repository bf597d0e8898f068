"""A suggestion has a collector's name with more or fewer words, and not just one word in common."""

import pytest

from pricing.names.near_names import is_near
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
