"""Joining, leaving, exporting and erasing lose nobody else's data, and reveal nothing beyond the cellar."""

import json
import re
from typing import Any

import pytest
from allauth.account.models import EmailAddress
from django.contrib.admin.models import ADDITION, LogEntry
from django.db import IntegrityError, connection, transaction
from django.test import Client

from tests.helpers.accounts import PASSWORD, exported, mail_to, mails, with_password
from tests.helpers.cast import person, with_app
from tests.helpers.cellars.cast import bottle, cellar, value
from tests.helpers.cellars.household.cast import (
    DETAILS,
    accept,
    browser,
    download,
    get,
    link,
    member,
    opens,
    post,
    upload,
)
from tests.helpers.threads import at_once
from winecellar.accounts.models import User
from winecellar.accounts.personal_data import erase_account
from winecellar.cellars.models import Author, Bottle, Cellar, Consumption, Departure, Invitation, Membership, Valuation

pytestmark = pytest.mark.usefixtures("alice")


@pytest.mark.slow
@pytest.mark.parametrize("how", ["leaves", "is removed"])
def test_a_members_own_cellar_stays_private_and_comes_back(alice: Client, how: str) -> None:
    shared, private = bottle(name="Pommard", quantity=2), bottle(name="Rayas", inside=cellar("bob"))
    assert "Bring your 1 bottle?" in get(browser("bob"), link()).replace("\u00a0", " ")
    bob = member()
    opens(bob, shared, "Lovely")
    assert "Rayas" not in get(alice, "/cellar")
    assert alice.get(f"/cellar/wines/bottle/{private.pk}").status_code == 404
    if how == "leaves":
        post(bob, "/cellar/household/leave")
    else:
        remove_bob(alice)
    assert "Rayas" in get(bob, "/cellar")
    opens(alice, shared, "Firm")
    assert "Lovely" in get(bob, "/cellar/diary")
    assert "Firm" not in get(bob, "/cellar/diary")
    assert bob.post(f"/cellar/bottles/{shared.pk}/remove").status_code == 404
    assert "· Bobby Lovely" in get(alice, "/cellar/diary")
    assert "Bobby" not in get(alice, "/cellar/household")


def remove_bob(alice: Client) -> None:
    post(alice, f"/cellar/household/members/{Author.objects.get(name='Bobby').pk}/remove")


def path_of_copy() -> str:
    return f"/cellar/household/former/{Departure.objects.get().pk}/export"


@pytest.mark.slow
def test_a_removed_member_is_told_once_by_email_and_until_they_dismiss_it_on_their_page(alice: Client) -> None:
    bob = member()
    for _ in range(2):
        remove_bob(alice)
    email = mail_to(person("bob").email)
    assert email.subject == "You were removed from a shared cellar"
    for words in (email.body, get(bob, "/cellar/household")):
        assert "has a copy of your notes, under “Notes”" in words
    dismiss, notice = path_of_copy().replace("export", "dismiss"), "The owner removed you"
    assert notice not in post(alice, dismiss)
    assert notice in get(bob, "/cellar")
    assert notice not in post(bob, dismiss)
    assert notice in get(bob, "/cellar/household")


@pytest.mark.cases(1)
@pytest.mark.expensive
@pytest.mark.parametrize("how", ["leaves", "is removed"])
def test_a_former_member_imports_what_they_entered_even_when_the_cellar_is_gone(alice: Client, how: str) -> None:
    bottle(name="Rayas")
    bob = member()
    post(bob, "/cellar/add/other", **DETAILS | {"quantity": "4"}, paid="31", note="A present")
    accept(bob, upload(bob, "Wine,Vintage,Quantity\nVolnay,2016,1\n"))
    pommard, volnay = Bottle.objects.get(name="Pommard"), Bottle.objects.get(name="Volnay")
    opens(bob, pommard, "Lovely")
    opens(alice, pommard, "Firm")
    post(alice, f"/cellar/bottles/{volnay.pk}/edit", **DETAILS | {"name": "Volnay", "quantity": "1"}, note="Hers")
    if how == "leaves":
        post(bob, "/cellar/household/leave")
    else:
        remove_bob(alice)
    assert alice.get(path_of_copy()).status_code == 404
    erase_account(user=person())
    assert path_of_copy() in bob.get("/cellar/household").text
    accept(bob, upload(bob, download(bob, path_of_copy())))
    assert list(cellar("bob").bottles.values_list("name", "quantity", "paid", "note")) == [
        ("Pommard", 2, 31, "A present"),
        ("Volnay", 1, None, ""),
    ]
    assert Consumption.objects.get().note == "Lovely"


@pytest.mark.slow
def test_a_members_data_has_their_bottles_and_nothing_that_happened_after_they_left(alice: Client) -> None:
    bottle(name="Rayas")
    post(member(), "/cellar/add/other", **DETAILS, location="Flat")
    (row,) = exported(person("bob"))["bottles in shared cellars"]
    assert (row["name"], row["quantity"], row["location"]) == ("Pommard", 2, "Flat")
    remove_bob(alice)
    Bottle.objects.update(location="New house")
    document = json.dumps(exported(person("bob")))
    assert [word for word in ("Pommard", "Flat", "Rayas", "New house") if word in document] == ["Pommard", "Flat"]
    member()
    assert [row["name"] for row in exported(person("bob"))["bottles in shared cellars"]] == ["Pommard"]


@pytest.mark.slow
def test_an_erased_members_name_is_not_on_their_copied_bottles(alice: Client) -> None:
    bottle(name="Rayas", inside=cellar("bob"))
    bob = member()
    copy = accept(bob, bob.post("/cellar/household/copy")["Location"])
    assert [path for path in ("/cellar/import", copy) if "Bobby" not in get(alice, path)] == []
    erase_account(user=person("bob"))
    assert [path for path in ("/cellar/import", copy) if "Bobby" in get(alice, path)] == []


@pytest.mark.slow
@pytest.mark.parametrize("is_shared", [True, False])
def test_the_admin_lists_a_cellar_for_deletion_only_if_it_will_be_deleted(*, is_shared: bool) -> None:
    shared = bottle(name="Pommard").cellar
    if is_shared:
        member()
    operator = Client()
    operator.force_login(with_app(User.objects.create_superuser("operator@winecellar.example")))
    page = operator.get(f"/admin/accounts/user/{person().pk}/delete/")
    assert (page.status_code, "Pommard" in page.text) == (200, not is_shared)
    assert (cellar(), Membership.objects.exists()) == (shared, is_shared)


def test_the_owner_cannot_leave(alice: Client) -> None:
    member()
    assert "you can’t leave it" in post(alice, "/cellar/household/leave", delete="1")
    assert Membership.objects.get().cellar == cellar()


@pytest.mark.slow
def test_an_erased_members_notes_stay_without_their_name(alice: Client) -> None:
    bottle(name="Rayas", inside=cellar("bob"))
    bob = member()
    post(bob, "/cellar/add/other", **DETAILS, note="A present")
    cellar().bottles.update(rating=85)
    opens(bob, cellar().bottles.get(), "Lovely")
    erase_account(user=person("bob"))
    assert "Former member 85/100 A present" in get(alice, f"/cellar/wines/bottle/{Bottle.objects.get().pk}")
    assert list(Bottle.objects.values_list("name", "note", "author")) == [("Pommard", "A present", None)]
    assert list(Consumption.objects.values_list("note", "author")) == [("Lovely", None)]
    assert [author.name for author in Author.objects.all()] == ["Ali"]


@pytest.mark.slow
@pytest.mark.parametrize("was_staff", [False, True])
def test_the_first_member_inherits_the_cellar_of_an_erased_owner(*, was_staff: bool) -> None:
    shared = bottle(name="Pommard", note="From my father", own_value="40").cellar
    bob, charlie = member("bob"), member("charlie")
    post(bob, "/cellar/settings", drink_reminder="on")
    link()
    value()
    if was_staff:  # such an account stays as a number
        LogEntry.objects.create(user=person(), action_flag=ADDITION)
    erase_account(user=person())
    assert (cellar("bob"), cellar("bob").drink_reminder) == (shared, True)
    assert Valuation.objects.get(cellar=shared).value == 40
    assert "Former member From my father" in get(charlie, f"/cellar/wines/bottle/{Bottle.objects.get().pk}")
    assert "Bobby · Owner Charlieby (you)" in get(charlie, "/cellar/household")
    assert not Invitation.objects.exists()


@pytest.mark.expensive
def test_an_heir_with_bottles_of_their_own_keeps_them_private_and_manages_the_shared_cellar() -> None:
    bottle(name="Pommard")
    bottle(name="Rayas", inside=cellar("bob"))
    bob, charlie = member("bob"), member("charlie")
    erase_account(user=person())
    value()
    assert "Pommard" in get(charlie, "/cellar")
    assert "Rayas" not in get(charlie, "/cellar")
    assert "/cellar/join/" in post(bob, "/cellar/household/invite", name="Bobby")
    assert "Rayas" in post(bob, "/cellar/household/leave")
    assert not Invitation.objects.exists()
    assert "Nothing was changed." in post(charlie, "/cellar/household/leave")
    assert "this deletes the cellar" in get(charlie, "/cellar/household")
    post(charlie, "/cellar/household/leave", delete="1")
    assert Bottle.objects.get().name == "Rayas"


@pytest.mark.slow
@pytest.mark.parametrize("has_own_bottles", [False, True])
def test_people_who_erase_their_accounts_at_once_leave_the_cellar_to_the_last(*, has_own_bottles: bool) -> None:
    bottle(name="Pommard")
    for name in ("bob", "charlie") if has_own_bottles else ():
        bottle(inside=cellar(name))
    member("bob")
    charlie, people = member("charlie"), [person("alice"), person("bob")]
    at_once(2, lambda number: erase_account(user=people[number]))
    assert "Pommard" in get(charlie, "/cellar")
    erase_account(user=person("charlie"))
    assert not Cellar.objects.exists()


@pytest.mark.slow
def test_an_export_has_the_persons_own_notes_and_nothing_about_the_others(alice: Client) -> None:
    shared = bottle(name="Pommard", quantity=3, location="Garage")
    bob = member()
    opens(alice, shared, "Firm")
    opens(bob, shared, "Lovely")
    link()
    post(bob, "/cellar/household/leave")
    bobs, alices = exported(person("bob")), exported(person())
    assert bobs["notes in shared cellars"] == [
        {"wine": "Pommard", "on": "2024-03-01", "rating": None, "note": "Lovely", "liked": None, "is_flawed": False}
    ]
    assert [word for word in ("alice", "Ali", "Firm", "Garage") if word in json.dumps(bobs)] == []
    assert {entry["note"] for entry in alices["consumptions"]} == {"Firm", "Lovely"}
    assert [word for word in ("bob", Invitation.objects.get().token_sha256) if word in json.dumps(alices)] == []


@pytest.mark.slow
@pytest.mark.parametrize(("email_url", "members"), [("smtp://localhost", 0), ("", 1)])
def test_somebody_who_takes_back_their_address_is_not_in_the_strangers_household(
    settings: Any, email_url: str, members: int
) -> None:
    """Anybody can join with another person's address. Without a provider, only operators see the link."""
    nora = person("nora", confirmed=False)
    member("nora")
    visitor = Client()
    visitor.post("/new-password", {"email": nora.email})
    form = visitor.get(link_in_reset(nora))["Location"]
    settings.EMAIL_URL = email_url
    visitor.post(form, {"password1": PASSWORD})
    assert User.objects.get(pk=nora.pk).check_password(PASSWORD)
    assert Membership.objects.count() == members


def reset_password(client: Client, user: User) -> str:
    """Returns the words of the form."""
    mails()  # the earlier ones
    client.post("/new-password", {"email": user.email})
    form = client.get(link_in_reset(user))["Location"]
    words = get(client, form)
    client.post(form, {"password1": f"new-{PASSWORD}"})
    assert User.objects.get(pk=user.pk).check_password(f"new-{PASSWORD}")
    return words


@pytest.mark.slow
@pytest.mark.parametrize("name", ["alice", "bob"])
@pytest.mark.parametrize("is_confirmed", [True, False])
def test_a_reset_keeps_the_household_of_a_confirmed_address_or_a_known_browser(
    name: str, *, is_confirmed: bool
) -> None:
    member()
    user, client = with_password(person(name)), Client()
    if not is_confirmed:
        EmailAddress.objects.filter(user=user).update(verified=False)
        assert "resetting your password can end" in get(browser(name), "/cellar/household")
        client.post("/sign-in", {"login": user.email, "password": PASSWORD})
        client.post("/sign-out")
    assert "household" not in reset_password(client, user)
    assert Membership.objects.exists()


@pytest.mark.slow
@pytest.mark.parametrize(("name", "shown", "other"), [("alice", "Ali", "bob"), ("bob", "Bobby", "alice")])
def test_a_reset_that_ends_a_household_warns_before_and_tells_both_sides(name: str, shown: str, other: str) -> None:
    post(member(), "/cellar/add/other", **DETAILS)
    EmailAddress.objects.filter(user=person(name)).update(verified=False)
    assert "ends the sharing of your cellar" in reset_password(Client(), person(name))
    assert {(email.to[0], email.subject) for email in mails()} >= {
        (person(name).email, "You no longer share a cellar"),
        (person(other).email, f"You no longer share a cellar with “{shown}”"),
    }
    assert "You lost access to a shared cellar" in get(browser("bob"), "/cellar")
    assert "Pommard" in download(browser("bob"), path_of_copy())


def link_in_reset(user: User) -> str:
    return re.findall(r"/new-password/\S+", str(mail_to(user.email).body))[0]


def erase_by_sql(user: User) -> None:
    """Leaves the tables of households to the constraints."""
    with transaction.atomic(), connection.cursor() as cursor:
        cursor.execute(
            "DELETE FROM cellars_bottle USING cellars_cellar c WHERE cellar_id = c.id AND owner_id = %s", [user.pk]
        )
        cursor.execute("DELETE FROM cellars_cellar WHERE owner_id = %s", [user.pk])
        for table in ("account_emailaddress", "accounts_session", "accounts_accountmail"):
            cursor.execute(f"DELETE FROM {table} WHERE user_id = %s", [user.pk])
        cursor.execute("DELETE FROM accounts_user WHERE id = %s", [user.pk])


@pytest.mark.slow
def test_postgres_deletes_the_household_rows_of_a_user_and_their_notes_stay_readable(alice: Client) -> None:
    post(member(), "/cellar/add/other", **DETAILS, note="A present")
    post(browser("bob"), "/cellar/household/leave")
    member()
    link()
    erase_by_sql(person("bob"))
    assert "Former member A present" in get(alice, f"/cellar/wines/bottle/{Bottle.objects.get().pk}")
    erase_by_sql(person())
    assert [model for model in (User, Author, Departure, Invitation, Membership) if model.objects.exists()] == []


@pytest.mark.slow
def test_postgres_refuses_to_delete_a_cellar_that_has_members() -> None:
    bottle(name="Pommard")
    bob = member()
    with pytest.raises(IntegrityError):
        erase_by_sql(person())
    assert "Pommard" in get(bob, "/cellar")
