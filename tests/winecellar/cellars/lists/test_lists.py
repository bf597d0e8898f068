"""The cellar is a table that sorts by each column, the lists filter by rating, and the breakdown leads to bottles."""

import random
from datetime import date
from uuid import uuid4

import pytest

from pricing.models import Wine
from tests.helpers.cast import person, wine
from tests.helpers.cellars.cast import bottle
from tests.helpers.cellars.household.cast import get, member
from tests.helpers.cellars.my_wines.cast import note
from tests.helpers.pages.html import Page
from winecellar.cellars.lists import ratings
from winecellar.cellars.models import Consumption
from winecellar.cellars.my_wines.cellar_names import CellarNames
from winecellar.cellars.my_wines.selectors import load_records
from winecellar.cellars.user_cellars import find_cellar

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


@pytest.mark.expensive
@pytest.mark.usefixtures("rated")
def test_bottles_have_my_last_rating_of_their_wine(alice):
    def rows(query):
        [(headings, *cells)] = Page(alice.get(f"/cellar?{query}").text).tables
        return [(row[1], dict(zip(headings, row, strict=True)).get("Rating", "")) for row in cells]

    cara, dora, bona, anna = ("Cara", "4.5 stars for the 2010"), ("Dora", "85/100"), ("Bona", "70/100"), ("Anna", "")
    assert rows("sort=rating") == [cara, dora, bona, anna]
    assert rows("sort=-rating") == [bona, dora, cara, anna]
    assert rows("rating=90") == [cara]
    assert rows("rating=under-80") == [bona]
    assert rows("rating=none") == [anna]
    assert rows("rating=nonsense") == [anna, bona, cara, dora]
    assert [row.name for row in alice.get("/cellar/move?rating=85").context["rows"]] == ["Cara", "Dora"]


@pytest.mark.expensive
def test_each_row_has_the_rating_of_its_wines_page_in_a_cellar_of_namesakes(alice, monkeypatch):
    chance = random.Random(1)
    wines = [wine(str(number), name=f"Listed {number}") for number in range(8)]
    Wine.objects.filter(pk__in=[each.pk for each in wines[:3]]).update(family_id=uuid4())
    member()
    mine = find_cellar(person().pk)

    def label():
        name = chance.choice(["Anna", "Bona", "Cara", "Dora", "Erna", "Fina", "Gina", "Hera", "Ilka", "Listed 5"])
        return {"name": name, "colour": chance.choice(["", "red", "white"]), "vintage": chance.choice([2016, None])}

    def day():
        return date(chance.randint(2010, 2020), 1, 1)

    rows = []
    for _ in range(70):
        rating = {"rating": chance.choice([None, 88, 88]), "author_id": mine.author_id, "purchased_on": day()}
        rows.append(bottle(chance.choice([*wines, *[None] * 60]), **label(), **rating))
    for row in chance.sample(rows, 20):
        rating = {"rating": chance.randint(60, 80), "author_id": mine.author_id}
        Consumption.objects.create(cellar=mine, bottle=row, quantity=1, on=day(), **rating)
    for points in range(81, 100):
        note("", by=chance.choice(["alice", "alice", "bob"]), producer="", rating=points, on=day(), **label())

    my_wines = CellarNames(mine.pk).find_by_rows([("bottle", row.pk) for row in rows])
    records = load_records(mine, [my_wines["bottle", row.pk] for row in rows])
    on_pages = {row.pk: record.last_rating_of(row.vintage_label) for row, record in zip(rows, records, strict=True)}
    expected = {pk: (last.points, last.vintage_label) for pk, last in on_pages.items() if last}

    def found(rows):
        last = ratings.find_last_ratings(mine, {row.pk: row.vintage_label for row in rows})
        return {pk: (rating.points, rating.vintage_label) for pk, rating in last.items()}

    assert len(set(expected.values())) > 10
    assert found(rows[::10]) == {row.pk: expected[row.pk] for row in rows[::10] if row.pk in expected}
    monkeypatch.setattr(ratings, "MAX_LOOKED_UP", 0)
    assert found(rows) == expected


def test_a_heading_sorts_by_its_column_and_then_reverses_it_and_keeps_the_filters(alice):
    row = bottle(name="Anna", vintage=2016, quantity=2, size_ml=1500, location="Attic", paid="10", drink_until=2020)
    note("", name="Anna", producer="", vintage=2016, rating=90)

    def read(query):
        page = Page(alice.get(f"/cellar?{query}").text)
        assert page.faults == []
        sorted_by = [(th["class"], th["aria-sort"]) for th in page.all("th") if "aria-sort" in th]
        return page, sorted_by, {link["href"] for link in page.all("a")}

    page, sorted_by, links = read("location=Attic&page=2")
    assert page.table("Rating")[0][1:-1] == [
        *("Anna", "2016", "2 × 1.5 l", "Attic", "by 2020 overdue", "90/100", "$20.00 $10.00 each")
    ]
    assert sorted_by == [("col-name", "ascending")]
    assert f"/cellar/wines/bottle/{row.pk}" in links
    for sort in ("-name", "vintage", "quantity", "location", "drink", "rating", "value"):
        assert f"?location=Attic&sort={sort}" in links
    for sort, direction, next_sort in (("value", "descending", "-value"), ("-value", "ascending", "value")):
        _, sorted_by, links = read(f"sort={sort}")
        assert sorted_by == [("col-value", direction)]
        assert f"?sort={next_sort}" in links


@pytest.mark.usefixtures("rated")
def test_each_entry_of_the_diary_has_its_own_rating(alice):
    def points(query):
        return [line.note.points for line, _ in alice.get(f"/cellar/diary?{query}").context["entries"]]

    assert points("vintage=2016&q=bona") == [None, 70, 99]
    assert points("sort=rating") == [100, 99, 90, 85, 70, None]
    assert points("rating=90") == [90, 99, 100]
    assert points("rating=80&sort=name") == [100, 99, 90, 85]
    assert points("rating=none") == [None]


@pytest.mark.expensive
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


def test_the_table_has_no_empty_column_and_the_count_names_the_bottles_on_order(alice):
    bottle(name="Anna", quantity=5, on_order=6)
    assert "5 bottles 6 on order Bottles in stock Select Wine Bottles Action" in get(alice, "/cellar")
    bottle(name="Bona", quantity=5, vintage=2016, location="Hall", paid="17")
    page = get(alice, "/cellar")
    assert "Wine Vintage Bottles Location Value Action" in page
    assert "$85.00 $17.00 each" in page
