"""After a restore, new rows get the numbers of lost ones. No link, cookie or id of a lost row applies to them."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import timedelta
from importlib import import_module
from typing import Any

import pytest
from allauth.account.models import EmailAddress, EmailConfirmationHMAC
from django.core import signing
from django.core.cache import cache
from django.db import connection
from django.test import Client, RequestFactory
from django.utils import timezone

from alerts.deliver.channels import services, telegram
from alerts.deliver.channels.handler import webhook_id
from alerts.deliver.digest.handler import compose
from alerts.deliver.email.unsubscribe import Scope, make_token, request_for
from alerts.models import Alert, Channel, ChannelDelivery, Digest, DigestWeek, EmailPreference, PendingAlert
from jobs.incidents.emails import incident_reference
from jobs.models import Incident
from pricing.models import AnyOffer
from tests.helpers.accounts import PASSWORD, link_in, mail_to, with_password
from tests.helpers.alerts.digests import fell, make, watcher
from tests.helpers.alerts.telegram import TOKEN, sends
from tests.helpers.cast import alert, person, wine
from winecellar.accounts import known_devices
from winecellar.accounts.models import AccountMail, User

pytestmark = pytest.mark.django_db(transaction=True)
NUMBERED = (User, EmailAddress, AccountMail, PendingAlert, Alert, Channel, ChannelDelivery, Digest, Incident)


@pytest.fixture(autouse=True)
def _nothing_counted() -> Iterator[None]:
    yield
    cache.clear()


@contextmanager
def lost_in_a_restore() -> Iterator[None]:
    """Deletes the rows that the block creates, and sets their sequences back, as a restore does."""
    with connection.cursor() as cursor:
        backup = {}
        for model in NUMBERED:
            cursor.execute("SELECT nextval(pg_get_serial_sequence(%s, 'id'))", [model._meta.db_table])
            (backup[model],) = cursor.fetchone()
        yield
        for model, last in backup.items():
            model._base_manager.filter(pk__gt=last).delete()
            cursor.execute("SELECT setval(pg_get_serial_sequence(%s, 'id'), %s)", [model._meta.db_table, last])
    cache.clear()


def emailed(path: str, name: str) -> Any:
    address = f"{name}@winecellar.example"
    Client().post(path, {"email": address, "target": "150", "password1": PASSWORD})
    return mail_to(address)


def activation(name: str) -> tuple[int, Callable[[], Any]]:
    link = link_in(emailed(f"/wines/{wine().pk}/alert", name))
    return PendingAlert.objects.get().pk, lambda: Client().post(link).status_code == 302


def confirmation(name: str) -> tuple[int, Callable[[], Any]]:
    link = link_in(emailed("/sign-up", name))
    return EmailAddress.objects.get().pk, lambda: Client().post(link).status_code == 302


def password_reset(name: str) -> tuple[int, Callable[[], Any]]:
    pk, link = person(name).pk, link_in(emailed("/new-password", name))
    return pk, lambda: Client().get(link).status_code == 302


def unsubscribe_from_all(name: str) -> tuple[int, Callable[[], Any]]:
    link = f"/unsubscribe/{make_token(request_for(Scope.ALERTS, person(name)))}"
    return person(name).pk, lambda: Client().post(link) and EmailPreference.objects.exists()


def unsubscribe_from_one(name: str) -> tuple[int, Callable[[], Any]]:
    made = Alert.objects.get(pk=alert("160.00", owner=name).pk)
    link = f"/unsubscribe/{make_token(request_for(Scope.ALERT, made.user, made))}"
    return made.pk, lambda: Client().post(link) and Alert.objects.filter(state="paused").exists()


def atom_feed(name: str) -> tuple[int, Callable[[], Any]]:
    link = f"/alerts/feed/{services.open_feed(user_id=person(name).pk, now=timezone.now())}"
    return person(name).pk, lambda: Client().get(link).status_code == 200


def telegram_link(name: str) -> tuple[int, Callable[[], Any]]:
    key = telegram.connect_url(person(name)).partition("=")[2]
    return person(name).pk, lambda: sends(f"/start {key}") and Channel.objects.exists()


def known_device(name: str) -> tuple[int, Callable[[], Any]]:
    user, browser, request = with_password(person(name)), Client(), RequestFactory().get("/")
    browser.post("/sign-in", {"login": user.email, "password": PASSWORD})
    request.COOKIES = {key: cookie.value for key, cookie in browser.cookies.items()}
    return user.pk, lambda: known_devices.find_counter(request, User.objects.get().email)


@pytest.mark.slow
@pytest.mark.parametrize(
    "create",
    [
        *(activation, confirmation, password_reset, unsubscribe_from_all, unsubscribe_from_one),
        *(atom_feed, telegram_link, known_device),
    ],
)
def test_a_link_works_for_its_own_row_and_not_for_the_next_one_with_its_number(create: Any, settings: Any) -> None:
    settings.TELEGRAM_BOT = f"cellar_bot:{TOKEN}"
    with lost_in_a_restore():
        lost_number, follow_lost = create("nora")
    number, follow = create("dora")
    assert number == lost_number
    assert not follow_lost()
    assert follow()


def account_email(name: str) -> tuple[int, str]:
    Client().post("/new-password", {"email": f"{name}@winecellar.example"})
    return AccountMail.objects.get().pk, mail_to(f"{name}@winecellar.example").extra_headers["Message-ID"]


def summary(name: str) -> tuple[int, str]:
    if not AnyOffer.objects.exists():
        fell()
    DigestWeek.objects.all().delete()
    watcher(name)
    make()
    digest = Digest.objects.get()
    return digest.user_id, compose(digest).extra_headers["Message-ID"]


def webhook_test(name: str) -> tuple[int, str]:
    channel = services.add_service(user_id=person(name).pk, address="ntfy://wines", now=timezone.now())
    services.send_test(channel=channel, now=timezone.now())
    delivery = ChannelDelivery.objects.get()
    return delivery.pk, webhook_id(delivery)


def incident(name: str) -> tuple[int, str]:
    now = timezone.now()
    made = Incident.objects.create(alarm="no-worker", severity="page", since=now, last_true_at=now, opened_at=now)
    return made.pk, incident_reference(made, "opened")


@pytest.mark.parametrize("create", [account_email, summary, webhook_test, incident])
def test_message_ids_and_webhook_ids_do_not_repeat(create: Any) -> None:
    with lost_in_a_restore():
        lost_number, lost_id = create("nora")
    number, new_id = create("dora")
    assert number == lost_number
    assert new_id != lost_id


@pytest.mark.slow
def test_an_activation_link_of_an_earlier_release_works_for_its_own_row_only() -> None:
    with lost_in_a_restore():
        number, _ = activation("nora")
        PendingAlert.objects.update(nonce="")
        link = f"/alerts/activate/{signing.Signer(salt='alerts.pending').sign(str(number))}"
        assert Client().get(link).status_code == 200
    assert activation("dora")[0] == number
    assert Client().get(link).status_code == 404


@pytest.mark.slow
def test_a_confirmation_link_of_an_earlier_release_works_for_its_own_account_only() -> None:
    with lost_in_a_restore():
        number, _ = confirmation("nora")
        link = f"/confirm-address/{EmailConfirmationHMAC(EmailAddress.objects.get()).key}"
        assert Client().post(link).status_code == 302
    assert confirmation("dora")[0] == number
    User.objects.update(joined_at=timezone.now() + timedelta(minutes=1))  # a restore takes a while
    assert Client().post(link).status_code == 400


def test_an_unsubscribe_link_of_an_earlier_release_meets_no_account_created_after_an_old_backup_is_upgraded() -> None:
    signer = signing.Signer(salt="alerts.unsubscribe", sep=".")
    kept = person()
    with lost_in_a_restore():
        lost = person("nora").pk
    with connection.cursor() as cursor:
        cursor.execute(import_module("winecellar.accounts.migrations.0011_third_release").SKIP_NUMBERS)
    person("dora")
    for number in (kept.pk, lost):
        Client().post(f"/unsubscribe/{signer.sign(f'alerts-{number}')}")
    assert EmailPreference.objects.get().user == kept
