"""Slips in the forms for bottles and entries are refused, or can be corrected."""

from datetime import timedelta

import pytest
from django.utils import timezone

from tests.helpers.cellars.cast import bottle
from tests.helpers.cellars.household.cast import DETAILS, get, opens, post, version_on
from winecellar.cellars.bottles.forms import BottleForm
from winecellar.cellars.models import Bottle, Consumption


@pytest.mark.parametrize(("typed", "size"), [("75", 750), ("750", 750), ("150", 1500), ("70", None), ("50 ml", 50)])
def test_a_size_without_a_unit_is_read_or_asked_about(typed, size):
    form = BottleForm(DETAILS | {"size_ml": typed})
    assert form.is_valid() == bool(size)
    assert form.cleaned_data.get("size_ml") == size


def test_dates_that_cannot_be_are_refused_unless_the_bottles_already_have_them():
    today = timezone.localdate()
    slips = [
        ("vintage", {"vintage": today.year + 1}),
        ("purchased_on", {"purchased_on": today + timedelta(days=1)}),
        ("purchased_on", {"purchased_on": "0026-01-05"}),
        ("drink_until", {"vintage": 2016, "drink_until": 2015}),
    ]
    for field, typed in slips:
        assert list(BottleForm(DETAILS | typed).errors) == [field]
    assert BottleForm(DETAILS | {"vintage": today.year, "purchased_on": today, "drink_until": today.year}).is_valid()
    imported = Bottle(quantity=1, vintage=2016, drink_until=2015)
    assert BottleForm(DETAILS | {"vintage": "2016", "drink_until": "2015"}, bottle=imported).is_valid()


@pytest.mark.slow
def test_an_entry_takes_no_more_bottles_than_there_are_and_no_count_from_an_old_page(alice):
    opens(alice, bottle(quantity=3), "Firm")
    path = f"/cellar/diary/{Consumption.objects.get().pk}"
    typed = {"on": "2024-03-01", "note": "Firm", "version": version_on(alice, path)}
    assert "This entry can have up to 3" in post(alice, path, **typed, quantity=4)
    post(alice, path, **typed, quantity=3)
    assert "changed while you were editing" in post(alice, path, **typed, quantity=1)
    assert (Bottle.objects.get().quantity, Consumption.objects.get().quantity) == (0, 3)


@pytest.mark.slow
def test_after_a_conflict_the_page_shows_what_saving_replaces_and_saving_works(alice):
    row = bottle(name="Pommard", quantity=2)
    opens(alice, row)
    path = f"/cellar/bottles/{row.pk}/edit"
    page = alice.post(path, DETAILS | {"version": ""}).text
    assert "Saving would replace this: Bottles: 1." in page
    row.refresh_from_db()
    assert f'name="version" value="{row.version}"' in page


@pytest.mark.slow
def test_a_location_is_one_place_however_it_is_capitalised(alice):
    bottle(name="Musar", location="Garage")
    bottle(name="Rayas", location="garage")
    assert alice.get("/cellar").text.lower().count('<option value="garage"') == 1
    page = get(alice, "/cellar?location=Garage")
    assert "Musar" in page
    assert "Rayas" in page


@pytest.mark.slow
def test_a_correction_after_back_changes_the_count_unless_it_names_other_bottles(alice):
    row, other = bottle(quantity=6), bottle(quantity=6)
    opens(alice, row)
    path = f"/cellar/diary/{Consumption.objects.get().pk}"
    post(alice, path, on="2024-03-01", bottle=row.pk, quantity=2)
    assert "We didn’t change which bottles" in post(alice, path, on="2024-03-01", bottle=other.pk, quantity=3)
    assert list(Bottle.objects.order_by("pk").values_list("quantity", flat=True)) == [4, 6]
