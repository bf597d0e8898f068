"""Each member writes their own notes, with or without a bottle, and nobody else changes them."""

import pytest

from tests.helpers.cast import person
from tests.helpers.cellars.cast import NIGHT, SLOT, bottle, cellar
from tests.helpers.cellars.household.cast import DETAILS, browser, get, member, post
from tests.helpers.cellars.my_wines.cast import MORGON, note, page_of
from winecellar.cellars.bottles import services
from winecellar.cellars.bottles.cells import parse_stars_or_points
from winecellar.cellars.models import Author, Bottle, Consumption


def notes():
    return set(Consumption.objects.values_list("author__name", "rating", "note"))


@pytest.mark.parametrize(
    ("typed", "rating"),
    [("4,5", (90, True)), ("5", (100, True)), ("★★", (40, True)), ("92", (92, False)), ("4/100", (4, False)),
     ("17.5/20", (88, False)), ("", (None, False)), ("0", (None, False))],
)  # fmt: skip
def test_a_number_up_to_five_is_stars(typed, rating):
    assert parse_stars_or_points(typed) == rating


@pytest.mark.slow
def test_a_rating_that_may_be_out_of_ten_or_twenty_needs_its_scale(alice):
    for unclear in ("7", "17.5"):
        assert "Add the scale of your rating" in post(alice, "/cellar/diary/new", name="Fleurie", rating=unclear)
    post(alice, "/cellar/diary/new", name="Fleurie", rating="7/10")
    assert Consumption.objects.get().rating == 70


@pytest.mark.slow
def test_a_wine_from_a_restaurant_needs_no_bottle(alice):
    assert "Enter the name of the wine." in post(alice, "/cellar/diary/new", note="Cherries")
    page = post(alice, "/cellar/diary/new", **MORGON, vintage="2020", note="Cherries")
    assert "No date 2020 Cherries" in page
    assert "Jean Foillard Morgon Côte du Py 2020 No date Cherries" in get(alice, "/cellar/diary?q=cherr")
    assert not Bottle.objects.exists()


@pytest.mark.expensive
@pytest.mark.parametrize(("rating", "in_stars"), [(86, True), (86, False), (4, False), (20, False)])
def test_saving_a_note_again_keeps_its_rating(alice, rating, in_stars):
    path = f"/cellar/diary/{note('Cherries', rating=rating, in_stars=in_stars).pk}"
    shown = {field.name: field.value() or "" for field in alice.get(path).context["form"]}
    post(alice, path, **shown | {"note": "Plums", "name": "Fleurie"})
    assert Consumption.objects.values_list("name", "rating", "in_stars", "note").get() == (
        ("Fleurie", rating, in_stars, "Plums")
    )


@pytest.mark.expensive
def test_a_partners_rating_stands_beside_mine(alice):
    held = bottle(name="Pommard", vintage=2015, quantity=2)
    post(alice, f"/cellar/bottles/{held.pk}/open", on="2024-03-01", rating="93", note="Firm")
    bob, entry = member(), Consumption.objects.get()
    assert "Ali wrote: 93/100 Firm" in get(bob, f"/cellar/diary/{entry.pk}")
    page = post(bob, f"/cellar/diary/{entry.pk}", on="2024-03-01", rating="70")
    assert "Bobby 2015 · 70/100" in page
    assert "Ali 2015 · 93/100 Firm" in page
    assert "Bobby 2015 · 70/100" in get(alice, f"/cellar/wines/bottle/{held.pk}")
    assert Bottle.objects.get().quantity == 1
    as_bob = services.get_or_create_cellar(user_id=person("bob").pk, now=SLOT)
    with pytest.raises(services.CellarRefusedError, match="Only Ali"):
        services.update_entry(cellar=as_bob, entry_id=entry.pk, on=NIGHT, rating=70, note="Firm", now=SLOT)


@pytest.mark.slow
def test_a_partner_who_edits_my_bottles_leaves_my_rating_alone(alice):
    held = bottle(name="Pommard", rating=93)
    bob, path = member(), f"/cellar/bottles/{held.pk}/edit"
    assert "Ali wrote the rating and remark" in get(bob, path)
    post(bob, path, **DETAILS, location="Garage", deletes_rating="on", note="Thin")
    assert Bottle.objects.values_list("location", "rating", "note", "author__name").get() == ("Garage", 93, "", "Ali")
    post(alice, path, **DETAILS)
    assert "Delete the rating of these bottles, 93/100" in get(alice, path)
    post(alice, path, **DETAILS, deletes_rating="on")
    post(bob, path, **DETAILS, note="Top shelf")
    assert Bottle.objects.values_list("rating", "author__name").get() == (None, "Bobby")


@pytest.mark.slow
@pytest.mark.parametrize("action", ["bottles/{bottle}/remove", "consumed/{entry}/undo"])
def test_my_note_stays_when_a_partner_deletes_its_bottle_or_puts_it_back(alice, action):
    held = bottle(name="Pommard", vintage=2015)
    post(alice, f"/cellar/bottles/{held.pk}/open", on="2024-03-01", rating="93", note="Firm")
    post(member(), f"/cellar/{action}".format(bottle=held.pk, entry=Consumption.objects.get().pk))
    kept = Consumption.objects.get()
    assert (kept.bottle, kept.full_name, notes()) == (None, "Pommard 2015", {("Ali", 93, "Firm")})


@pytest.mark.slow
def test_deleting_bottles_deletes_my_notes_and_keeps_the_one_in_their_details_by_a_partner(alice):
    held = bottle(name="Pommard", rating=93, note="A gift")
    bob = member()
    post(bob, f"/cellar/bottles/{held.pk}/open", on="2024-03-01", note="Thin")
    post(bob, f"/cellar/bottles/{held.pk}/remove")
    assert notes() == {("Ali", 93, "A gift")}


@pytest.mark.slow
def test_only_its_author_deletes_a_note_while_they_are_in_the_household(alice):
    bob = member()
    path = f"/cellar/diary/{note('Thin', by='bob').pk}"
    assert "Delete" not in get(alice, path)
    assert "Only Bobby can delete this note." in post(alice, f"{path}/delete")
    assert browser("charlie").post(f"{path}/delete").status_code == 404
    post(bob, f"{path}/delete")
    assert not Consumption.objects.exists()


@pytest.mark.slow
def test_a_member_cannot_delete_a_note_of_the_owner(alice):
    path = f"/cellar/diary/{note('Lovely').pk}"
    bob = member()
    assert "Delete" not in get(bob, path)
    assert "Only Ali can delete this note." in post(bob, f"{path}/delete")
    assert notes() == {("Ali", None, "Lovely")}


@pytest.mark.expensive
@pytest.mark.parametrize("how", ["leaves", "is removed"])
def test_a_member_who_goes_has_a_copy_of_their_own_notes(alice, how):
    held = bottle(name="Pommard", quantity=2)
    note("Lovely")
    for _ in range(2):
        bob = member()
        if not cellar().entries.filter(author__name="Bobby").exists():
            left_behind = note("Thin", by="bob")
            post(bob, f"/cellar/bottles/{held.pk}/open", on="2024-03-01", rating="4")
        if how == "leaves":
            post(bob, "/cellar/household/leave")
        else:
            post(alice, f"/cellar/household/members/{Author.objects.get(name='Bobby').pk}/remove")
    copies = [(entry.full_name, entry.verdict, entry.note) for entry in cellar("bob").entries.all()]
    assert copies == [("Pommard", "4 stars", ""), ("Jean Foillard Morgon Côte du Py", "", "Thin")]
    assert "Bobby Thin" in get(alice, page_of(left_behind))
    assert "The note was deleted." in post(alice, f"/cellar/diary/{left_behind.pk}/delete")
