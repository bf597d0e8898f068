"""A person who joins a household can bring their bottles and notes, and nothing is doubled."""

import pytest

from tests.helpers.cast import person
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import accept, browser, get, link, member, opens, post
from tests.helpers.cellars.my_wines.cast import note
from tests.helpers.pages.forms import read_forms_and_links
from winecellar.accounts.personal_data import erase_account
from winecellar.cellars.models import Import, Membership

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("alice")]


def joins(brings="yes"):
    return post(browser("bob"), link(), name="Bobby", brings=brings)


def texts(owner="alice"):
    return sorted(cellar(owner).entries.values_list("note", flat=True))


def test_a_cellar_stays_private_unless_its_owner_chooses_to_share_it():
    note("Thin", by="bob")
    [form] = [each for each in read_forms_and_links(browser("bob").get(link()))[0] if "brings" in each.values]
    assert form.values["brings"] == ["no"]


@pytest.mark.expensive
def test_a_person_with_only_notes_is_asked_and_can_bring_them_later():
    bob = browser("bob")
    assert "Bring your" not in get(bob, link())
    note("Thin", by="bob")
    assert "Bring your 1 note?" in get(bob, link())
    joins("no")
    assert texts() == []
    assert "Preview copy" in get(bob, "/cellar/household")
    accept(bob, bob.post("/cellar/household/copy")["Location"])
    assert texts() == ["Thin"]


@pytest.mark.expensive
def test_bringing_leaving_and_bringing_again_doubles_nothing():
    bob, own = browser("bob"), bottle(name="Pommard", quantity=6, inside=cellar("bob"))
    bottle(name="Pommard", quantity=2)
    opens(bob, own, "Firm,\r\nthen  soft")
    for _ in range(2):
        note("Thin", by="bob")
    assert "Bring your 5 bottles and 3 notes?" in get(bob, link())
    joins()
    accept(bob, bob.post("/cellar/household/copy")["Location"])
    opens(bob, cellar().bottles.get(quantity=5), "Together")
    post(bob, "/cellar/household/leave")
    opens(bob, own, "Alone")
    for _ in range(2):
        joins()
        post(bob, "/cellar/household/leave")
        assert texts() == texts("bob") == ["Alone", "Firm,\r\nthen  soft", "Thin", "Thin", "Together"]
    assert set(cellar().entries.values_list("author__name", flat=True)) == {"Bobby"}
    assert sorted(cellar().bottles.values_list("quantity", flat=True)) == [2, 4]


@pytest.mark.expensive
def test_notes_on_bottles_that_both_have_imported_are_brought_and_undone():
    bottle(keys=["ct:1"])
    opens(browser("bob"), bottle(keys=["ct:1"], inside=cellar("bob")), "Firm")
    joins()
    assert (texts(), cellar().bottles.get().quantity) == (["Firm"], 1)
    post(browser("bob"), f"/cellar/imports/{Import.objects.get().pk}/undo")
    assert texts() == []


def test_the_notes_of_an_earlier_household_stay_behind():
    own = bottle(quantity=3, inside=cellar("bob"))
    opens(member("charlie", of="bob"), own, "Not Bob’s")
    note("Nor this", by="charlie")
    note("Thin", by="bob")
    erase_account(user=person("charlie"))
    joins()
    assert (texts(), cellar().bottles.get().quantity) == (["Thin"], 2)


def test_a_full_cellar_is_joined_without_a_copy(settings):
    settings.CELLAR_MAX_BOTTLES = 5
    for owner in ("alice", "bob"):
        bottle(quantity=3, inside=cellar(owner))
    assert "we couldn’t copy your own" in joins()
    assert (Membership.objects.count(), cellar().bottles.count(), Import.objects.count()) == (1, 1, 0)


def test_the_last_member_keeps_their_notes_when_the_cellar_is_deleted():
    note("Thin", by="bob")
    joins()
    note("Later", by="bob")
    erase_account(user=person())
    post(browser("bob"), "/cellar/household/leave", delete="1")
    assert texts("bob") == ["Later", "Thin"]
