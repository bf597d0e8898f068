"""A link lets one person join, with or without an account."""

import re
from datetime import timedelta
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone

from tests.helpers.accounts import PASSWORD, mail_to, mails, with_password
from tests.helpers.cast import person
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import browser, get, link, member, post, read
from tests.helpers.threads import at_once
from winecellar.accounts import services as accounts
from winecellar.accounts.models import User
from winecellar.cellars.models import Author, Invitation, Membership
from winecellar.config.log_config import mask_link_keys

pytestmark = pytest.mark.usefixtures("alice")
NORA = {"name": "Nora", "email": "Nora@winecellar.example", "password1": PASSWORD}
ENDED = "This invitation no longer works"


@pytest.mark.slow
def test_the_link_is_shown_once_and_neither_stored_nor_logged(alice: Client) -> None:
    (path,) = re.findall(r"/cellar/join/\S+", post(alice, "/cellar/household/invite", name="Ali"))
    key = path.rpartition("/")[2]
    assert key not in get(alice, "/cellar/household")
    assert key not in str(list(Invitation.objects.values()))
    assert mask_link_keys(path) == "/cellar/join/…"
    assert "Ali invites you" in get(Client(), path)


@pytest.mark.slow
def test_opening_the_link_changes_nothing_and_shows_only_the_chosen_name() -> None:
    bottle(name="Secret Cuvée")
    path = link()
    for client in (Client(), browser("bob")):
        assert client.head(path).status_code == 200
        assert not re.search("alice|Secret", client.get(path).text, re.IGNORECASE)
    assert (Invitation.objects.count(), Membership.objects.count()) == (1, 0)


@pytest.mark.slow
def test_a_link_works_once_and_its_creator_is_notified() -> None:
    bottle(name="Pommard")
    path = link()
    assert "Pommard" in post(browser("bob"), path, name="Bobby")
    assert ENDED in post(browser("charlie"), path, name="Charlie")
    assert "Pommard" not in get(browser("charlie"), "/cellar")
    body = mail_to(person().email).body
    assert "“Bobby” used your invitation" in body
    assert "bob@" not in body


@pytest.mark.slow
def test_of_four_people_who_use_a_link_at_once_one_joins_and_no_other_account_is_left(settings: Any) -> None:
    settings.EMAIL_URL = ""
    path = link()
    at_once(4, lambda number: Client().post(path, NORA | {"email": f"nora{number}@winecellar.example"}))
    assert User.objects.get(email__startswith="nora").pk == Membership.objects.get().user_id


@pytest.mark.parametrize("ending", ["expired", "revoked", "new password", "account closed"])
def test_a_link_ends(alice: Client, ending: str) -> None:
    path = link()
    if ending == "expired":
        Invitation.objects.update(expires_at=timezone.now() - timedelta(seconds=1))
    elif ending == "revoked":
        assert "was revoked" in post(alice, f"/cellar/household/invitations/{Invitation.objects.get().pk}/revoke")
    elif ending == "new password":
        accounts.set_password(user=person(), password=PASSWORD)
    else:
        User.objects.update(is_active=False)
    assert ENDED in post(browser("bob"), path, name="Bobby")
    assert not Membership.objects.exists()


@pytest.mark.slow
def test_a_visitor_creates_an_account_and_joins_without_any_email(settings: Any) -> None:
    settings.EMAIL_URL = ""
    bottle(name="Pommard")
    nora = Client()
    assert "You have joined the cellar." in post(nora, link(), **NORA)
    assert "Pommard" in get(nora, "/cellar")
    account = User.objects.get(email="nora@winecellar.example")
    assert account.check_password(PASSWORD)
    assert not account.address_is_confirmed


@pytest.mark.slow
def test_a_new_account_confirms_its_address_and_comes_back_to_join() -> None:
    path, nora = link(), Client()
    assert "open the invitation again" in post(nora, path, **NORA)
    assert "Sign in to join" in post(nora, path, name="Nora")
    assert not Membership.objects.exists()
    assert path not in str(dict(nora.session)), "only the key's hash is stored"
    (confirmation,) = re.findall(r"/confirm-address/\S+", str(mail_to("nora@winecellar.example").body))
    assert nora.post(confirmation)["Location"] == path
    assert "You have joined the cellar." in post(nora, path, name="Nora")


@pytest.mark.slow
def test_an_unconfirmed_account_confirms_its_address_before_it_joins() -> None:
    person("nora", confirmed=False)
    assert "Confirm your email address first." in post(browser("nora"), link(), name="Nora")
    assert not Membership.objects.exists()


@pytest.mark.slow
def test_the_form_of_a_link_does_not_tell_who_has_an_account() -> None:
    answers = []
    for email in (with_password(person("bob")).email, "nora@winecellar.example"):
        path, visitor = link(), Client()
        signed_up = post(visitor, path, email=email, password1=f"not {PASSWORD}")
        signed_in = post(visitor, "/sign-in", login=email, password=f"not {PASSWORD}")
        answers.append([words.replace(email, "") for words in (signed_up, get(visitor, path), signed_in)])
    assert answers[0] == answers[1]


@pytest.mark.slow
def test_a_link_creates_one_account_also_before_anybody_has_joined() -> None:
    path = link()
    at_once(4, lambda number: Client().post(path, NORA | {"email": f"nora{number}@winecellar.example"}))
    assert "Someone has already signed up with this link." in post(Client(), path, **NORA)
    assert "or you mistyped your address, ask for a new link." in get(Client(), path)
    assert User.objects.filter(email__startswith="nora").count() == 1


@pytest.mark.parametrize(("email_url", "links"), [("smtp://localhost", 0), ("", 1)])
def test_where_emails_are_sent_only_a_confirmed_address_invites(settings: Any, email_url: str, links: int) -> None:
    settings.EMAIL_URL = email_url
    person("nora", confirmed=False)
    words = post(browser("nora"), "/cellar/household/invite", name="Nora")
    assert (Invitation.objects.count(), "Confirm your email address before" in words) == (links, not links)


@pytest.mark.parametrize("email_url", ["smtp://localhost", ""])
def test_a_visitor_with_an_account_signs_in_and_comes_back(settings: Any, email_url: str) -> None:
    settings.EMAIL_URL = email_url
    path, visitor = link(), Client()
    bob = with_password(person("bob"))
    words = post(visitor, path, **NORA | {"email": bob.email.upper()})
    assert ("open the invitation again" if email_url else "Sign in to join.") in words
    assert f'href="/sign-in?next={path}"' in visitor.get(path).text
    assert "Join cellar" in post(visitor, "/sign-in", login=bob.email, password=PASSWORD, next=path)


@pytest.mark.parametrize(
    ("fields", "error"),
    [
        ({"name": " \u200b\u202e "}, "Enter the name that your household will see."),
        ({"name": "x" * 41}, "at most 40 characters"),
        ({"name": "a\x00"}, "Null characters are not allowed."),
        ({"name": "ALI"}, "This name is already used in this cellar."),
        ({"password1": "short"}, "10 characters"),
        ({"email": "nora"}, "email address"),
    ],
)
def test_a_wrong_form_keeps_the_link_and_creates_no_account(settings: Any, fields: dict[str, str], error: str) -> None:
    settings.EMAIL_URL = ""
    response = Client().post(link(), NORA | fields)
    assert error in read(response)
    assert list(response.context["form"].errors) == list(fields)
    assert (User.objects.count(), Invitation.objects.count(), mails()) == (1, 1, [])


@pytest.mark.parametrize(
    ("is_staff", "is_superuser", "accounts"), [(False, False, 1), (True, False, 1), (True, True, 2)]
)
def test_where_sign_up_is_closed_only_the_link_of_somebody_who_may_add_people_creates_an_account(
    settings: Any, *, is_staff: bool, is_superuser: bool, accounts: int
) -> None:
    settings.SIGN_UP_OPEN = False
    User.objects.update(is_staff=is_staff, is_superuser=is_superuser)
    words = post(Client(), link(), **NORA)
    assert User.objects.count() == accounts
    assert ("Ask the administrator" in words) == (accounts == 1)


@pytest.mark.slow
def test_nobody_takes_the_name_that_is_on_the_notes_of_a_former_member() -> None:
    bob = member("bob")
    post(bob, "/cellar/household/leave")
    path = link()
    assert "This name is already used in this cellar." in post(browser("charlie"), path, name="Bobby")
    assert "You have joined the cellar." in post(bob, path, name="Bobby")


@pytest.mark.slow
def test_a_person_is_in_one_household(alice: Client) -> None:
    bob = member("bob")
    to_alice, to_dora = link(), link("dora")
    assert "You already use this cellar." in post(alice, to_alice, name="Me")
    assert "You already use this cellar." in post(bob, to_alice, name="Me")
    assert "Leave it before you join this one." in post(bob, to_dora, name="Me")
    assert "Remove its members before you join this one." in post(alice, to_dora, name="Me")
    assert (Invitation.objects.count(), Membership.objects.count()) == (2, 1)


@pytest.mark.slow
def test_of_two_people_who_accept_each_others_links_at_once_one_joins() -> None:
    visits = [(browser("bob"), link("alice")), (browser("alice"), link("bob"))]
    at_once(2, lambda number: visits[number][0].post(visits[number][1], {"name": "Guest"}))
    assert (Membership.objects.count(), Invitation.objects.count()) == (1, 0)


@pytest.mark.slow
def test_a_member_cannot_invite_revoke_or_remove() -> None:
    bob = member("bob")
    member("charlie")
    link()
    refused = "Only the owner of this cellar can invite and remove members."
    assert refused in post(bob, "/cellar/household/invite", name="Bobby")
    for author in Author.objects.filter(cellar=cellar()):
        assert refused in post(bob, f"/cellar/household/members/{author.pk}/remove")
    post(bob, f"/cellar/household/invitations/{Invitation.objects.get().pk}/revoke")
    assert (Invitation.objects.count(), Membership.objects.count()) == (1, 2)


@pytest.mark.slow
def test_an_owner_cannot_remove_the_members_of_another_cellar() -> None:
    member("bob")
    bobby = Author.objects.get(name="Bobby")
    assert browser("dora").post(f"/cellar/household/members/{bobby.pk}/remove").status_code == 404
    assert Membership.objects.exists()
