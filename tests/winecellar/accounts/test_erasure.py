"""Erasing an account deletes everything that belongs to it in one transaction, and no email follows."""

import io
import threading
from decimal import Decimal
from typing import Any
from unittest import mock

import pytest
import structlog
from allauth.account.models import EmailAddress
from django.contrib.admin.models import ADDITION, LogEntry
from django.contrib.contenttypes.models import ContentType
from django.core.mail.backends import locmem
from django.core.management import CommandError, call_command
from django.db import connection, connections
from django.db.models import Value
from django.db.models.functions import Concat
from django.test import Client

from alerts.models import Alert, Decision, Notification
from jobs.models import DeadLetter, Delivery
from jobs.worker.process.draining import drain
from tests.helpers.accounts import PASSWORD, mails
from tests.helpers.cast import ADDRESS, alert, merchant, person, price, wine, with_app
from tests.helpers.pages.html import Page
from tests.helpers.purchases.cast import buyer, stock
from tests.helpers.time_limits import WAIT_TIMEOUT
from winecellar.accounts import personal_data
from winecellar.accounts.models import AccountMail, Session, User
from winecellar.accounts.personal_data.tables import exported_relations
from winecellar.config import payments_url
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.purchases.forms import new_form
from winecellar.purchases.models import Purchase, StockItem
from winecellar.purchases.selectors import get_card, get_checkout

pytestmark = pytest.mark.django_db(transaction=True)


def page(response: Any) -> Page:
    return Page(response.content.decode())


def rows_of(user_id: int) -> dict[str, int]:
    person = User(pk=user_id)
    found = {relation.name: relation.rows_of(person).count() for relation in exported_relations()}
    return {name: count for name, count in found.items() if count}


def everything_of(user: User) -> None:
    """Creates a row in each table with personal data, except the tables of allauth that we do not use."""
    with_app(user)
    one = alert("160.00", state="armed")
    Decision.objects.create(alert=one, event_id="evt_1", outcome="armed", reason="r", price=Decimal("171.10"))
    price("150.00")
    drain(["alert-matching"])
    Client().post("/new-password", {"email": user.email})
    assert AccountMail.objects.filter(user=user).exists()


@pytest.mark.slow
@pytest.mark.parametrize("form_name", ["an alert", "a purchase"])
def test_a_form_sent_while_the_account_is_erased_writes_nothing_and_redirects_to_sign_in(
    form_name: str, alice: User, as_alice: Client, settings: Any
) -> None:
    with PaymentServer() as payments:  # only has to exist
        settings.PAYMENTS = payments_url.read(payments.url)
        item = stock(5)
        buyer(payments)
    checkout = get_checkout(item.pk, quantity="1", address=ADDRESS)
    order = new_form(checkout, card=get_card(alice.pk), after="").initial
    forms: dict[str, tuple[str, dict[str, Any], str]] = {
        "an alert": (f"/wines/{item.wine_id}", {"target": "100.00"}, "FOR NO KEY UPDATE"),
        "a purchase": (f"/buy/{item.pk}", {**order, "is_adult": "on"}, "INSERT INTO purchases_purchase"),
    }
    path, form, statement = forms[form_name]
    erased: list[threading.Thread] = []

    def erase_first(execute: Any, sql: str, *given: Any) -> Any:
        if statement in sql and not erased:
            erased.append(threading.Thread(target=erase_elsewhere, args=(alice,)))
            erased[0].start()
            erased[0].join(WAIT_TIMEOUT)
        return execute(sql, *given)

    with connection.execute_wrapper(erase_first):
        response = as_alice.post(path, form)
    assert not User.objects.filter(pk=alice.pk).exists()
    assert (response.status_code, response["Location"]) == (302, f"/sign-in?next={path}")
    assert rows_of(alice.pk) == {}
    assert not Purchase.objects.exists()
    assert StockItem.objects.get().reserved == 0


def erase_elsewhere(user: User) -> None:
    try:
        personal_data.erase_account(user=user)
    finally:
        connection.close()


@pytest.mark.slow
def test_erasing_deletes_everything_of_the_account_and_signs_out(alice: User, as_alice: Client) -> None:
    elsewhere = Client()
    elsewhere.force_login(alice)
    everything_of(alice)
    bobs = alert("150.00", owner="bob")
    assert set(rows_of(alice.pk)) >= {"alerts", "decisions", "notifications", "sessions", "account mails"}
    response = as_alice.post("/account/delete", {"password": PASSWORD}, follow=True)
    assert "Your account was deleted." in page(response).words
    assert not User.objects.filter(pk=alice.pk).exists()
    assert rows_of(alice.pk) == {}
    assert list(Alert.objects.all()) == [bobs]
    for client in (as_alice, elsewhere):
        assert client.get("/account")["Location"].startswith("/sign-in")
    assert not Session.objects.filter(user=alice.pk).exists()
    assert mails() == []  # neither the alert's nor the reset link's, although both were queued
    assert not Delivery.objects.exists()
    assert not DeadLetter.objects.exists()


@pytest.mark.parametrize("password", ["", "wrong", PASSWORD + " "])
def test_without_the_password_nothing_is_erased(alice: User, as_alice: Client, password: str) -> None:
    response = as_alice.post("/account/delete", {"password": password})
    assert response.status_code == 200
    (field,) = [tag for tag in page(response).all("input") if tag["name"] == "password"]
    assert field["aria-describedby"] == "id_password_error"
    assert User.objects.filter(pk=alice.pk).exists()


def test_wrong_passwords_count_as_failed_sign_ins(as_alice: Client) -> None:
    for _ in range(6):
        response = as_alice.post("/account/delete", {"password": "wrong"})
    assert "Too many failed attempts." in page(response).words
    assert "Too many failed attempts." in page(as_alice.post("/account/delete", {"password": PASSWORD})).words
    assert User.objects.exists()


@pytest.mark.slow
def test_a_failed_erasure_changes_nothing(alice: User, monkeypatch: pytest.MonkeyPatch) -> None:
    everything_of(alice)
    before = rows_of(alice.pk)

    def fail(self: User, *_: Any, **__: Any) -> None:
        Alert.objects.filter(user=self).delete()
        raise RuntimeError("in the middle")

    monkeypatch.setattr(User, "delete", fail)
    with pytest.raises(RuntimeError):
        personal_data.erase_account(user=alice)
    assert rows_of(alice.pk) == before


@pytest.mark.slow
def test_administrators_cannot_erase_their_account(alice: User, as_alice: Client) -> None:
    User.objects.update(is_staff=True)
    response = as_alice.post("/account/delete", {"password": PASSWORD})
    assert "You’re an administrator. Ask another administrator to remove your access first." in page(response).words
    assert User.objects.exists()


@pytest.mark.slow
def test_a_former_administrator_stays_in_the_admin_log_as_a_number(alice: User) -> None:
    everything_of(alice)
    kind = ContentType.objects.get_for_model(User)
    LogEntry.objects.create(user=alice, content_type=kind, object_id="7", object_repr="x", action_flag=ADDITION)
    User.objects.update(time_zone="Europe/Berlin", currency="EUR", is_superuser=True)
    alice.refresh_from_db()
    personal_data.erase_account(user=alice)
    assert LogEntry.objects.get().user_id == alice.pk
    assert rows_of(alice.pk) == {}
    left = User.objects.get(pk=alice.pk)
    assert (left.name, left.email, left.is_active) == ("", f"erased-{alice.pk}@invalid", False)
    assert (left.time_zone, left.currency, left.is_superuser) == ("", "", False)
    assert not left.has_usable_password()
    assert mails() == []


@pytest.mark.slow
def test_the_address_can_be_used_for_a_new_account(alice: User) -> None:
    personal_data.erase_account(user=alice)
    Client().post("/sign-up", {"email": alice.email, "password1": "claret-and-port"})
    assert [message.subject for message in mails()] == ["Confirm your email address"]


@pytest.mark.slow
def test_the_admin_erases_everything_too(alice: User) -> None:
    everything_of(alice)
    charlie = Client()
    charlie.force_login(with_app(User.objects.create_superuser("charlie@winecellar.example")))
    kind = ContentType.objects.get_for_model(User)
    LogEntry.objects.create(user=alice, content_type=kind, object_id="7", object_repr="x", action_flag=ADDITION)
    charlie.post(f"/admin/accounts/user/{alice.pk}/delete/", {"post": "yes"})
    assert LogEntry.objects.filter(user=alice).exists()
    assert not User.objects.filter(email=alice.email).exists()
    assert rows_of(alice.pk) == {}


@pytest.mark.slow
def test_no_address_stays_in_the_admins_log(alice: User) -> None:
    """Covers entries about the erasure itself and earlier ones, with what operators typed."""
    charlie = Client()
    charlie.force_login(with_app(User.objects.create_superuser("charlie@winecellar.example")))
    form = {"email": alice.email, "name": "Alice B", "is_active": "on"}
    assert charlie.post(f"/admin/accounts/user/{alice.pk}/change/", form).status_code == 302
    kind = ContentType.objects.get_for_model(EmailAddress)
    LogEntry.objects.create(
        user=User.objects.get(is_staff=True),
        content_type=kind,
        object_repr=alice.email,
        action_flag=ADDITION,
        change_message=f"Asked by phone; writes from {alice.email.upper()}",
    )
    EmailAddress.objects.create(user=alice, email="alice-new@winecellar.example", primary=False)
    LogEntry.objects.update(change_message=Concat("change_message", Value(" alice-new@winecellar.example")))
    assert charlie.post(f"/admin/accounts/user/{alice.pk}/delete/", {"post": "yes"}).status_code == 302
    entries = list(LogEntry.objects.values_list("object_repr", "change_message"))
    assert len(entries) == 3
    assert f"person {alice.pk}" in {about for about, _ in entries}
    assert not any("alice" in text.lower() for entry in entries for text in entry)
    assert any("Asked by phone" in text for _, text in entries), "what was done stays"


# --- Erasing again after a restore -------------------------------------------------------------------------------


def erase_again(*numbers: object, restored_to: str = "2100-01-01 00:00+00", typed: str = "") -> str:
    out = io.StringIO()
    with mock.patch("sys.stdin", io.StringIO(typed)):
        call_command("erase_accounts", *map(str, numbers), f"--restored-to={restored_to}", stdout=out, stderr=out)
    return out.getvalue()


def test_each_erasure_is_logged_by_number_and_only_if_it_happened(alice: User) -> None:
    with structlog.testing.capture_logs() as lines:
        personal_data.erase_account(user=alice)
    assert [line["user"] for line in lines if line["event"] == "account.erased"] == [alice.pk]
    assert alice.email not in str(lines)
    User.objects.create_user("bob@winecellar.example", is_staff=True)
    with structlog.testing.capture_logs() as lines, pytest.raises(personal_data.EraseRefusedError):
        personal_data.erase_account(user=User.objects.get())
    assert lines == []


@pytest.mark.slow
def test_a_list_of_numbers_is_erased_again(alice: User) -> None:
    bob, dora = person("bob"), person("dora")
    output = erase_again(alice.pk, 999_999, alice.pk)
    assert output.splitlines() == [f"{alice.pk}: erased", "999999: already erased"]
    assert erase_again(typed=f"{alice.pk}\n{bob.pk}\n").splitlines() == [
        f"{alice.pk}: already erased",
        f"{bob.pk}: erased",
    ]
    assert list(User.objects.all()) == [dora]


def test_a_new_person_who_got_the_number_of_an_erased_one_is_kept(alice: User) -> None:
    output = erase_again(alice.pk, restored_to="2020-03-14 09:12:04+00")
    assert "kept, since this account was created after the restored data" in output
    assert User.objects.exists()


@pytest.mark.parametrize(
    ("numbers", "until", "expected"),
    [
        (["7", "x"], "2100-01-01", "'x' is not an account number. Nothing was erased."),
        (["٣"], "2100-01-01", "is not an account number"),
        (["9" * 30], "2100-01-01", "is not an account number"),
        ([], "2100-01-01 00:00", "Give at least one account number."),
        (["7"], "yesterday", "'yesterday' is not a time"),
        (["7"], "2026-13-45 00:00", "is not a time"),
    ],
)
def test_an_invalid_list_erases_nobody(alice: User, numbers: list[str], until: str, expected: str) -> None:
    chosen = [alice.pk, *numbers] if numbers else []
    with pytest.raises(CommandError, match=expected):
        erase_again(*chosen, restored_to=until)
    assert User.objects.exists()


def test_an_administrator_is_named_and_the_others_are_erased(alice: User) -> None:
    bob = person("bob")
    User.objects.filter(pk=alice.pk).update(is_staff=True)
    with pytest.raises(CommandError, match=f"Not erased: {alice.pk}"):
        erase_again(alice.pk, bob.pk)
    assert list(User.objects.values_list("pk", flat=True)) == [alice.pk]


def test_the_admin_erases_no_operator_and_not_many_at_once(alice: User) -> None:
    User.objects.update(is_staff=True)
    charlie = Client()
    charlie.force_login(with_app(User.objects.create_superuser("charlie@winecellar.example")))
    assert charlie.post(f"/admin/accounts/user/{alice.pk}/delete/", {"post": "yes"}).status_code == 403
    chosen = {"action": "delete_selected", "_selected_action": [alice.pk], "post": "yes"}
    charlie.post("/admin/accounts/user/", chosen)
    assert User.objects.filter(pk=alice.pk).exists()


# --- While workers run -------------------------------------------------------------------------------------------


class Provider:
    """A mail server that answers only after `go` is set."""

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        self.began, self.go = threading.Event(), threading.Event()
        self.log: list[str] = []
        real = locmem.EmailBackend.send_messages

        def send(backend: Any, messages: Any) -> int:
            self.began.set()
            assert self.go.wait(WAIT_TIMEOUT)
            self.log.extend(message.subject for message in messages)
            return int(real(backend, messages))

        patch.setattr(locmem.EmailBackend, "send_messages", send)


def in_thread(work: Any) -> tuple[threading.Thread, list[BaseException]]:
    failed: list[BaseException] = []

    def run() -> None:
        try:
            work()
        except BaseException as error:
            failed.append(error)
        finally:
            connections.close_all()

    thread = threading.Thread(target=run)
    thread.start()
    return thread, failed


@pytest.mark.slow
def test_waiting_emails_are_not_sent_after_the_erasure(alice: User, monkeypatch: pytest.MonkeyPatch) -> None:
    """Eight of thirty emails are being sent when the account is erased. Only those may still arrive."""
    for number in range(30):
        alert(f"{160 + number}.00")
    price("150.00")
    drain(["alert-matching"])
    assert Notification.objects.count() == 30
    provider = Provider(monkeypatch)
    worker, failed = in_thread(lambda: drain(["notification-delivery"]))
    assert provider.began.wait(WAIT_TIMEOUT)
    personal_data.erase_account(user=alice)
    at_the_provider = 8
    provider.go.set()
    worker.join(WAIT_TIMEOUT)
    assert not worker.is_alive()
    assert failed == []
    assert len(provider.log) <= at_the_provider
    drain()
    assert len(provider.log) <= at_the_provider
    assert not Delivery.objects.exists()
    assert not DeadLetter.objects.exists()
    assert rows_of(alice.pk) == {}


@pytest.mark.slow
def test_an_email_claimed_before_and_sent_after_the_erasure_leaves_no_rows(
    alice: User, monkeypatch: pytest.MonkeyPatch
) -> None:
    alert("160.00")
    price("150.00")
    drain(["alert-matching"])
    provider = Provider(monkeypatch)
    worker, failed = in_thread(lambda: drain(["notification-delivery"]))
    assert provider.began.wait(WAIT_TIMEOUT)
    personal_data.erase_account(user=alice)
    provider.go.set()
    worker.join(WAIT_TIMEOUT)
    assert failed == []
    assert not Delivery.objects.filter(subscription__name="notification-delivery").exists()
    assert not Notification.objects.exists()
    price("140.00", minutes=1)
    drain()
    assert len(provider.log) == 1


@pytest.mark.slow
def test_erasing_during_matching_leaves_no_orphans_and_no_errors(alice: User, monkeypatch: pytest.MonkeyPatch) -> None:
    """Matching has locked the alert and not written yet. Erasure waits for it, and deletes what it wrote."""
    from alerts.decide.store import DecisionWriter

    alert("160.00")
    price("150.00")
    holds, go = threading.Event(), threading.Event()
    real = DecisionWriter.write

    def write_when_let(decided: DecisionWriter, *arguments):
        holds.set()
        assert go.wait(WAIT_TIMEOUT)
        return real(decided, *arguments)

    monkeypatch.setattr(DecisionWriter, "write", write_when_let)
    worker, worker_failed = in_thread(lambda: drain(["alert-matching"]))
    assert holds.wait(WAIT_TIMEOUT)
    erasing, erasing_failed = in_thread(lambda: personal_data.erase_account(user=alice))
    wait_until_one_waits_for_a_lock()
    go.set()
    worker.join(WAIT_TIMEOUT)
    erasing.join(WAIT_TIMEOUT)
    assert (worker_failed, erasing_failed) == ([], [])
    assert rows_of(alice.pk) == {}
    assert not Decision.objects.exists()
    assert mails() == []
    assert not DeadLetter.objects.exists()


def wait_until_one_waits_for_a_lock() -> None:
    import time

    end = time.monotonic() + WAIT_TIMEOUT
    while time.monotonic() < end:
        with connection.cursor() as cursor:
            cursor.execute(
                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"
            )
            if cursor.fetchone()[0]:
                return
        time.sleep(0.01)
    raise AssertionError("nobody waited for a lock")


@pytest.mark.slow
def test_an_alert_created_during_the_erasure_is_refused_or_erased(alice: User) -> None:
    """Both lock the person, so the second one sees what the first one did."""
    seller, bottles = merchant(), [wine(str(number)) for number in range(6)]
    assert seller
    from alerts.services import AlertRequest, create_alert
    from tests.helpers.cast import NOW

    barrier = threading.Barrier(7)
    errors: list[BaseException] = []

    def add_alert(bottle: Any) -> None:
        barrier.wait(WAIT_TIMEOUT)
        try:
            create_alert(user=alice, wine=bottle, alert_request=AlertRequest(target=Decimal(5)), now=NOW)
        except User.DoesNotExist:
            pass
        except BaseException as error:
            errors.append(error)

    def erase() -> None:
        barrier.wait(WAIT_TIMEOUT)
        personal_data.erase_account(user=alice)

    threads = [in_thread(lambda bottle=bottle: add_alert(bottle)) for bottle in bottles] + [in_thread(erase)]
    for thread, failed in threads:
        thread.join(WAIT_TIMEOUT)
        assert failed == []
    assert errors == []
    assert rows_of(alice.pk) == {}
    drain()

    assert not User.objects.filter(pk=alice.pk).exists()
