"""After a restore, access that had ended stays ended, and nothing else ends."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta

import pytest
from allauth.account.models import EmailAddress
from allauth.mfa.models import Authenticator
from django.contrib.auth.models import Group, Permission
from django.db import transaction
from django.db.migrations.recorder import MigrationRecorder
from django.test import Client
from django.utils import timezone

from alerts.deliver.channels import services as channels
from alerts.deliver.email.unsubscribe import Scope, request_for, unsubscribe
from alerts.models import Alert, Channel, EmailPreference, Suppression
from alerts.services import resume
from pricing.feeds import credentials
from pricing.models import FeedKey, SigningSecret
from tests.helpers.accounts import PASSWORD, with_password
from tests.helpers.cast import alert, merchant, person, with_app
from tests.helpers.deployment.restores import Site, one_restore_at_a_time, site
from winecellar.accounts import services as accounts
from winecellar.accounts.models import BlockedMailbox, User
from winecellar.cellars.household import invitations, members
from winecellar.cellars.json_link import services as json_links
from winecellar.cellars.models import Cellar, Departure, Invitation, Membership
from winecellar.deployment.backups import ended_access

__all__ = ["one_restore_at_a_time", "site"]
pytestmark = [pytest.mark.django_db, pytest.mark.slow]
NOTHING = ["The replaced database knew of no access that had ended since the backup."]
ALICE = "alice@winecellar.example"


@contextmanager
def lost_in_a_restore() -> Iterator[list[str]]:
    """Undoes what the block writes, and then ends access as `restore` does. The list gets its report."""
    report: list[str] = []
    saved_at = timezone.now()
    with transaction.atomic():
        yield report
        replaced = ended_access.read_replaced(saved_at)
        transaction.set_rollback(True)
    report += ended_access.end_again(replaced, saved_at=saved_at, now=timezone.now())


def alices_cellar() -> Cellar:
    return Cellar.objects.get_or_create(owner=person())[0]


def invite() -> Invitation:
    invitations.invite(cellar=alices_cellar(), user_id=person().pk, name="Alice", now=timezone.now())
    return Invitation.objects.latest("pk")


def join(name: str) -> None:
    members.join(invitation=invite(), user_id=person(name).pk, name=name, now=timezone.now())


def leave(name: str) -> None:
    members.leave(cellar=alices_cellar(), user_id=person(name).pk, now=timezone.now())


def json_link(name: str = "alice") -> str:
    return "/cellar/json/" + json_links.create_link(cellar=alices_cellar(), user=person(name), now=timezone.now())


def feed_link(name: str) -> str:
    return "/alerts/feed/" + channels.open_feed(user_id=person(name).pk, now=timezone.now())


def opens(path: str, client: Client | None = None) -> bool:
    return (client or Client()).get(path).status_code == 200


def channel(name: str) -> Channel:
    return Channel.objects.create(user=person(), kind="apprise", shown=name, sealed_address="x")


def set_staff(name: str, is_staff: bool) -> None:
    User.objects.filter(pk=person(name).pk).update(is_staff=is_staff)


@pytest.mark.promise
def test_former_members_stay_out_and_the_others_stay_in() -> None:
    for name in ("bob", "carol", "dave"):
        join(name)
    bobs_link = json_link("bob")
    with lost_in_a_restore() as report:
        leave("bob")
        leave("carol")
        join("carol")
    assert [each.user for each in Membership.objects.all()] == [person("carol"), person("dave")]
    assert Departure.objects.get().reason == Departure.Reason.LEFT
    assert not opens(bobs_link)
    assert f"  Members of households: bob@winecellar.example in the cellar of {ALICE}" in report


def test_links_that_were_revoked_replaced_or_paused_stay_so() -> None:
    links = [json_link(), feed_link("alice"), feed_link("bob"), feed_link("carol")]
    revoked, kept = invite(), invite()
    with lost_in_a_restore():
        json_links.revoke_link(user_id=person().pk)
        feed_link("alice")
        channels.pause_all(user_id=person("bob").pk, now=timezone.now())
        Invitation.objects.filter(pk=revoked.pk).delete()
    assert [opens(link) for link in links] == [False, False, False, True]
    assert list(Invitation.objects.all()) == [kept]


def test_revoked_keys_stay_revoked_and_keys_that_were_lost_come_back() -> None:
    now = timezone.now()
    revoked, lost = (credentials.create_key(merchant=merchant(), note="", now=now)[0] for _ in range(2))
    secret, _ = credentials.create_secret(merchant=merchant(), note="", now=now)
    with lost_in_a_restore():
        credentials.revoke(revoked, now=now)
        credentials.revoke(secret, now=now)
        FeedKey.objects.filter(pk=lost.pk).delete()
    assert list(FeedKey.objects.filter(revoked_at=None)) == [lost]
    assert SigningSecret.objects.get().revoked_at == now


def test_the_later_password_address_and_second_factor_are_the_ones_that_work() -> None:
    alice = with_app(with_password(person()))
    with_password(person("bob"))
    accounts.request_address_change(user=person("bob"), email="intruder@example.com")
    with lost_in_a_restore():
        accounts.set_password(user=alice, password="a-later-password")
        accounts.set_address(user=alice, email="later@example.com")
        accounts.reset_second_factor(user=alice, by="dora")
        later_factor = with_app(alice).authenticator_set.get().data
        EmailAddress.objects.filter(primary=False).delete()
    alice.refresh_from_db()
    assert alice.check_password("a-later-password") and person("bob").check_password(PASSWORD)
    assert (alice.email, alice.address_changes, alice.address_is_confirmed) == ("later@example.com", 1, False)
    assert {each.email for each in EmailAddress.objects.all()} == {"later@example.com", "bob@winecellar.example"}
    assert Authenticator.objects.get().data == later_factor


def test_an_account_is_deactivated_if_its_later_address_is_taken_in_the_backup() -> None:
    alice, bob = person(), person("bob")
    with lost_in_a_restore() as report:
        User.objects.filter(pk=bob.pk).delete()
        accounts.set_address(user=alice, email=bob.email)
    assert list(User.objects.filter(is_active=True)) == [bob]
    assert "another account has their new address" in report[1]


def test_only_the_browsers_that_were_signed_out_stay_signed_out() -> None:
    lost_phone, laptop = Client(), Client()
    lost_phone.force_login(person())
    laptop.force_login(person())
    with lost_in_a_restore():
        lost_phone.session.delete()
    assert (opens("/account", lost_phone), opens("/account", laptop)) == (False, True)


def test_rights_that_were_taken_away_stay_away_and_none_is_granted() -> None:
    User.objects.filter(pk=person().pk).update(is_staff=True, is_superuser=True)
    bob, group = person("bob"), Group.objects.create(name="Support")
    view, change = (Permission.objects.get(codename=f"{verb}_wine") for verb in ("view", "change"))
    group.permissions.set([view, change])
    bob.groups.add(group)
    bob.user_permissions.set([view, change])
    with lost_in_a_restore() as report:
        User.objects.filter(pk=person().pk).update(is_staff=False, is_superuser=False, is_active=False)
        set_staff("bob", True)
        bob.groups.clear()
        bob.user_permissions.remove(change)
        group.permissions.remove(change)
    assert (person().is_staff, person().is_superuser, person().is_active, person("bob").is_staff) == (False,) * 4
    assert (list(bob.groups.all()), list(bob.user_permissions.all()), list(group.permissions.all())) == (
        [],
        [view],
        [view],
    )
    assert "createsuperuser" in report[-1]


def test_unsubscribes_stay() -> None:
    now = timezone.now()
    unwanted, wanted = (Alert.objects.get(pk=alert(target).pk) for target in ("160.00", "150.00"))
    removed, off, kept = map(channel, ("removed", "off", "kept"))
    bob = person("bob")
    with lost_in_a_restore():
        unsubscribe(request_for(Scope.ALERT, person(), unwanted), now=now)
        unsubscribe(request_for(Scope.DIGEST, person()), now=now)
        unsubscribe(request_for(Scope.ALERTS, bob), now=now)
        Suppression.objects.create(user=bob, address=bob.email, why="complained", since=now)
        BlockedMailbox.objects.create(sha256="0" * 64, since=now)
        channels.remove(channel=removed)
        channels.switch_off(channel=off, now=now)
    assert dict(Alert.objects.values_list("pk", "state")) == {unwanted.pk: "paused", wanted.pk: "armed"}
    preferences = EmailPreference.objects.order_by("pk").values_list("alerts_off_at", "digest_off_at")
    assert list(preferences) == [(None, now), (now, None)]
    assert (Suppression.objects.get().user, BlockedMailbox.objects.count()) == (bob, 1)
    assert dict(Channel.objects.values_list("pk", "off_at")) == {off.pk: now, kept.pk: None}


def test_an_account_with_the_number_of_another_keeps_its_password() -> None:
    alice = with_password(person())
    with lost_in_a_restore() as report:
        User.objects.filter(pk=alice.pk).update(joined_at=timezone.now(), password="another's")
    assert person().check_password(PASSWORD) and report == NOTHING


def test_another_sites_database_ends_nothing() -> None:
    link = json_link()
    with lost_in_a_restore() as report:
        MigrationRecorder.Migration.objects.update(applied=timezone.now())
        json_links.revoke_link(user_id=person().pk)
    assert opens(link) and "works again" in report[0]


def test_an_older_copy_does_not_bring_back_its_password() -> None:
    with_password(person())
    saved_at = timezone.now() + timedelta(hours=1)
    replaced = ended_access.read_replaced(saved_at)
    accounts.set_password(user=person(), password="a-later-password")
    link = json_link()
    report = ended_access.end_again(replaced, saved_at=saved_at, now=timezone.now())
    assert person().check_password("a-later-password") and opens(link) and "works again" in report[0]


def test_undoing_a_restore_brings_back_what_it_had_lost_and_keeps_what_has_ended_since() -> None:
    paused = Alert.objects.get(pk=alert(state="paused").pk)
    EmailPreference.objects.create(user=person(), digest_off_at=timezone.now())
    old_link = feed_link("alice")

    def change_on_tuesday() -> None:
        set_staff("alice", True)
        resume(alert=paused, now=timezone.now())
        EmailPreference.objects.update(digest_off_at=None)

    with lost_in_a_restore():
        change_on_tuesday()
        tuesday = timezone.now()
    assert not person().is_staff
    with transaction.atomic():
        feed_link("alice")
        replaced = ended_access.read_replaced(tuesday)
        transaction.set_rollback(True)
    change_on_tuesday()  # the safety copy is loaded
    new_link = "/cellar/json/" + json_links.create_link(cellar=alices_cellar(), user=person(), now=tuesday)
    report = ended_access.end_again(replaced, saved_at=tuesday, now=timezone.now())

    assert report[1:-1] == [f"  Feed links: {ALICE}"] and "An earlier restore" in report[-1]
    assert person().is_staff and opens(new_link) and not opens(old_link)
    assert (Alert.objects.get().state, EmailPreference.objects.get().digest_off_at) == ("pending", None)


BEFORE_BACKUP = """
for name in "ab": User.objects.create_user(f"{name}@cellar.example", "an-old-password")
"""
AFTER_BACKUP = """
from django.utils import timezone
from winecellar.accounts.personal_data import erase_account
erase_account(user=User.objects.get(email="a@cellar.example"))
User.objects.update(password="later")
FeedKey.objects.update(revoked_at=timezone.now())
"""


@pytest.mark.expensive
def test_the_command_ends_access_again_and_leaves_an_erased_account_to_the_operator(site: Site) -> None:
    people = "SELECT email, is_active, password = 'later' FROM accounts_user ORDER BY id"
    site.make_roles()
    site.run("shell", "-c", BEFORE_BACKUP)
    site.back_up()
    site.run("shell", "-c", AFTER_BACKUP)

    report = site.run("restore", "--no-input", role="owner")
    assert re.search(r"now deactivated:\n  \d+: a@cellar.example\n", report)
    assert "  Former passwords: b@cellar.example\n  Feed keys: wck_" in report
    assert site.ask(people) == [("a@cellar.example", False, False), ("b@cellar.example", True, True)]
    assert site.ask("SELECT count(*) FROM pricing_feedkey WHERE revoked_at IS NULL") == [(0,)]

    site.ask("UPDATE accounts_user SET is_active = true")  # the operator keeps the account
    report = site.run("restore", "--no-input", role="owner")
    assert "There are no erasures to repeat." in report
    assert site.ask(people) == [("a@cellar.example", True, False), ("b@cellar.example", True, True)]
