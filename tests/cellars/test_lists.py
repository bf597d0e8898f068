"""The cellar and the diary show, sort and filter by rating, and the breakdown leads to its bottles."""

from datetime import date

import pytest

from tests.cellars.cast import bottle
from tests.cellars.household.cast import get, member
from tests.cellars.my_wines.cast import note
from winecellar.cellars.my_wines import cellar_names

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.fixture
def rated(alice):
    def rate(name, points, year, **fields):
        note("", name=name, producer="", rating=points, on=date(year, 1, 1), **fields)

    for name in ("Anna", "Bona", "Cara"):
        bottle(name=name, vintage=2016)
    bottle(name="Dora", vintage=2016, rating=85)
    rate("Bona", 99, 2020, vintage=2016)
    rate("Bona", 70, 2021, vintage=2016)
    rate("Bona", None, 2022, vintage=2016)
    rate("Cara", 90, 2023, vintage=2010, in_stars=True)
    member()
    rate("Anna", 100, 2019, by="bob")


@pytest.mark.usefixtures("rated")
@pytest.mark.parametrize("max_looked_up", [0, 1_000])
def test_bottles_have_my_last_rating_of_their_wine(alice, monkeypatch, max_looked_up):
    monkeypatch.setattr(cellar_names, "MAX_LOOKED_UP", max_looked_up)

    def rows(query):
        return [(row.bottles.name, row.rating) for row in alice.get(f"/cellar?{query}").context["rows"]]

    cara, dora, bona, anna = ("Cara", "4.5 stars for the 2010"), ("Dora", "85/100"), ("Bona", "70/100"), ("Anna", "")
    assert rows("sort=rating") == [cara, dora, bona, anna]
    assert rows("rating=90") == [cara]
    assert rows("rating=under-80") == [bona]
    assert rows("rating=none") == [anna]
    assert rows("rating=nonsense") == [anna, bona, cara, dora]
    assert "My rating: 70/100" in get(alice, "/cellar")
    assert [row.name for row in alice.get("/cellar/move?rating=85").context["rows"]] == ["Cara", "Dora"]


@pytest.mark.usefixtures("rated")
def test_each_entry_of_the_diary_has_its_own_rating(alice):
    def points(query):
        return [line.note.points for line, _ in alice.get(f"/cellar/diary?{query}").context["entries"]]

    assert points("vintage=2016&q=bona") == [None, 70, 99]
    assert points("sort=rating") == [100, 99, 90, 85, 70, None]
    assert points("rating=90") == [90, 99, 100]
    assert points("rating=80&sort=name") == [100, 99, 90, 85]
    assert points("rating=none") == [None]


def test_each_part_of_the_breakdown_opens_exactly_its_bottles(alice):
    for number in range(9):
        aspects = {"region": f"Hill & Dale {number}", "vintage": 2000 + number, "size_ml": 500 + 250 * number}
        bottle(quantity=2**number, paid="10", colour="red", **aspects)
    bottle(quantity=512, paid="10", non_vintage=True)
    bottle(quantity=1_024, region="Other")
    bottle(quantity=0)
    breakdown = alice.get("/cellar/value").context["breakdown"]
    assert {"Unknown", "Other"} <= {part.label for part in breakdown["region"]}
    for parts in breakdown.values():
        assert sum(part.group.bottles for part in parts) == 2_047
        for part in parts:
            assert alice.get(part.url).context["found"].bottles == part.group.bottles, part.url
    assert "All vintages except NV, 2008" in get(alice, breakdown["vintage"][-1].url)
    assert alice.get("/cellar?not_region=%00").status_code == 400
