"""Slips in the forms for bottles and entries are refused, or can be corrected."""

from datetime import timedelta

import pytest
from django.utils import timezone

from tests.helpers.cellars.cast import bottle
from tests.helpers.cellars.household.cast import DETAILS, get, opens, post, version_on
from tests.helpers.pages.forms import find_form, open_form
from winecellar.cellars.bottle_fields import STORED_DETAILS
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
def test_after_a_conflict_saving_again_writes_only_what_was_changed(alice):
    row = bottle(name="Pommard", quantity=6, location="Attic", paid="31.50", note="One\ntwo")
    path = f"/cellar/bottles/{row.pk}/edit"
    form = open_form(alice, path, "Save changes")
    opens(alice, row)
    theirs = {"paid": "40", "paid_currency": "EUR", "colour": "red", "size_ml": "1.5 l", "note": "Three"}
    open_form(alice, path, "Save changes").send(alice, **theirs, purchased_on="2020-03-14")
    expected = Bottle.objects.values(*STORED_DETAILS, "quantity").get() | {"location": "Cave"}
    page = form.send(alice, location="Cave", note="One\r\ntwo")
    assert "Saving would replace this: Location: Attic." in page.text
    find_form(page, "Save changes").send(alice)
    assert Bottle.objects.values(*STORED_DETAILS, "quantity").get() == expected


@pytest.mark.slow
def test_an_edit_keeps_what_an_import_has_filled_in_without_a_conflict(alice):
    form = open_form(alice, f"/cellar/bottles/{bottle().pk}/edit", "Save changes")
    Bottle.objects.update(grapes="Cinsault")
    form.send(alice, location="Cave")
    assert Bottle.objects.values_list("grapes", "location").get() == ("Cinsault", "Cave")


@pytest.mark.slow
def test_after_a_conflict_an_entry_keeps_the_other_change_even_past_a_slip(alice):
    opens(alice, bottle(quantity=6), "Firm")
    path = f"/cellar/diary/{Consumption.objects.get().pk}"
    form = open_form(alice, path, "Save")
    open_form(alice, path, "Save").send(alice, quantity=2, rating="4.5", how="given")
    page = form.send(alice, note="Soft", on="0026-03-01")
    assert "Enter a date between" in page.text
    page = find_form(page, "Save").send(alice, on="2024-03-01")
    assert "changed while you were editing" in page.text
    find_form(page, "Save").send(alice)
    assert Consumption.objects.values_list("note", "quantity", "rating", "how").get() == ("Soft", 2, 90, "given")
    assert Bottle.objects.get().quantity == 4


@pytest.mark.slow
def test_a_name_that_is_set_back_on_an_old_page_is_not_called_saved(alice):
    post(alice, "/cellar/diary/new", name="Krug", note="Fine")
    form = open_form(alice, f"/cellar/diary/{Consumption.objects.get().pk}", "Save")
    form.send(alice, name="Salon")
    assert "changed while you were editing" in form.send(alice, name="Krug").text
