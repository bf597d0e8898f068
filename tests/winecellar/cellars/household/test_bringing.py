"""A person who joins a household can bring their bottles and notes, and nothing is doubled."""

import pytest

from tests.helpers.cast import person
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import accept, browser, download, get, link, member, opens, post, upload
from tests.helpers.cellars.my_wines.cast import note
from tests.helpers.pages.forms import find_form, read_forms_and_links
from winecellar.accounts.personal_data import erase_account
from winecellar.cellars.models import Departure, Import, Membership

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("alice")]


def joins(brings="yes"):
    return post(browser("bob"), link(), name="Bobby", brings=brings)


def answers(button):
    """Answers the question of Bob's copy, and returns the path of the next preview."""
    bob = browser("bob")
    page = bob.get(f"/cellar/imports/{Import.objects.get(state='preview').pk}")
    assert "/apply" not in page.text
    return find_form(page, button).send(bob)["Location"]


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
    accept(bob, answers("Add mine as other bottles"))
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


@pytest.mark.parametrize(("answer", "stock"), [("Compare bottles", [3, 6]), ("Add mine", [3, 3, 5, 6])])
def test_a_couple_with_the_same_spreadsheet_is_asked_before_anything_is_copied(alice, answer, stock):
    bob = browser("bob")
    for client in (alice, bob):
        accept(client, upload(client, "Wine,Bottles\nMusar,6\nRayas,3\n"))
    opens(bob, cellar("bob").bottles.get(name="Musar"), "Firm")
    assert "Ali also added 2 of these wines. Are yours the same bottles" in joins()
    assert cellar().bottles.count() == 2
    accept(bob, answers(answer))
    assert (sorted(cellar().bottles.values_list("quantity", flat=True)), texts()) == (stock, ["Firm"])


def test_the_file_of_a_former_member_brings_their_whole_diary_home_and_ends_the_notice():
    def diary():
        return sorted(
            (each.note, each.quantity, each.how, bool(each.bottle_id)) for each in cellar("bob").entries.all()
        )

    bob = browser("bob")
    opens(bob, bottle(quantity=6, inside=cellar("bob")), "Firm")
    joins()
    path = f"/cellar/bottles/{cellar().bottles.get().pk}/open"
    post(bob, path, on="2024-04-01", quantity=2)
    post(bob, path, on="2024-04-01", how="given", note="To Mum")
    assert "import that file" in post(bob, "/cellar/household/leave")
    before, departure = diary(), Departure.objects.get()
    file = download(bob, f"/cellar/household/former/{departure.pk}/export")
    imported = accept(bob, upload(bob, file, f"my-bottles-{departure.left_at:%Y-%m-%d} (1).csv"))
    assert diary() == [("", 2, "drunk", True), ("Firm", 1, "drunk", True), ("To Mum", 1, "given", True)]
    assert "import that file" not in get(bob, "/cellar")
    assert "The import was undone." in post(bob, f"{imported}/undo")
    assert diary() == before
