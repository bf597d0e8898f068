"""Addresses that take no mail, other sides that are away, and people's channels, as the staff see them."""

from typing import Any

import pytest
from django.contrib.admin.models import LogEntry
from django.contrib.auth.models import Permission
from django.test import Client
from django.utils import timezone

from alerts.deliver.channels import services
from alerts.deliver.email import suppressions
from alerts.models import Channel, Suppression
from jobs.models import AuditEntry, Breaker
from tests.helpers.cast import NOW, person, with_app
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
LOOK = ("view_suppression", "view_breaker", "view_channel", "view_channeldelivery")


def staff(*may: str) -> Client:
    name = f"{'-'.join(may) or 'dora'}@winecellar.example"
    someone = User.objects.create_user(name, "claret-and-port", is_staff=True)
    someone.user_permissions.set(Permission.objects.filter(codename__in=[*LOOK, *may]))
    client = Client()
    client.force_login(with_app(someone))
    return client


def page(client: Client, address: str) -> str:
    answer = client.get(address)
    assert answer.status_code == 200, address
    return answer.content.decode()


@pytest.fixture
def bounced(db: None) -> Suppression:
    suppressions.suppress(address=person("alice").email, why=Suppression.Reason.BOUNCED, at=timezone.now())
    return Suppression.objects.get()


def is_suppressed(known: Suppression) -> bool:
    return Suppression.objects.filter(pk=known.pk, lifted_at=None).exists()


def lift(client: Client, known: Suppression, **given: str) -> Any:
    return client.post(f"/admin/alerts/suppression/{known.pk}/lift/", given, follow=True)


def test_staff_lift_a_suppression_with_a_reason_that_is_kept(bounced: Suppression) -> None:
    client = staff("change_suppression")
    assert bounced.address in page(client, "/admin/alerts/suppression/?state=holds")
    assert "Please give a reason" in lift(client, bounced, reason=" ").content.decode()
    assert is_suppressed(bounced)
    answer = lift(client, bounced, reason="she mended her mailbox").content.decode()
    assert f"Emails to {bounced.address} are allowed again." in answer
    assert 'value="Allow emails again"' not in answer
    assert not is_suppressed(bounced)
    assert "she mended her mailbox" in LogEntry.objects.get().change_message
    assert "she mended her mailbox" in page(client, f"/admin/alerts/suppression/{bounced.pk}/history/")
    assert "already allowed again" in lift(client, bounced, reason="again").content.decode()
    assert LogEntry.objects.count() == 1
    assert bounced.address not in page(client, "/admin/alerts/suppression/?state=holds")


def test_staff_without_the_permission_cannot_lift_a_suppression(bounced: Suppression) -> None:
    dora = staff()
    assert 'value="Allow emails again"' not in page(dora, f"/admin/alerts/suppression/{bounced.pk}/change/")
    assert lift(dora, bounced, reason="forged").status_code == 403
    assert is_suppressed(bounced)
    client = staff("change_suppression")
    assert client.get(f"/admin/alerts/suppression/{bounced.pk}/lift/").status_code == 403, "by a button only"
    assert client.post("/admin/alerts/suppression/999999/lift/", {"reason": "x"}).status_code == 404


def test_a_bounce_after_lifting_suppresses_the_address_again(bounced: Suppression) -> None:
    lift(staff("change_suppression"), bounced, reason="she mended her mailbox")
    assert suppressions.suppress(address=bounced.address, why=Suppression.Reason.BOUNCED, at=timezone.now())
    assert is_suppressed(bounced)


def test_staff_with_the_permission_retry_an_unavailable_provider() -> None:
    now = timezone.now()
    Breaker.objects.create(name="mail", failed=5, opened_at=now, probe_at=now, last_failed_at=now, reason="401 no key")
    retry = {"action": "retry", "_selected_action": "mail"}
    dora, client = staff(), staff("change_breaker")
    shown = page(dora, "/admin/jobs/breaker/")
    assert "open: nothing is sent until the next test" in shown
    assert "401 no key" in shown
    assert "Close and retry now" not in shown
    dora.post("/admin/jobs/breaker/", retry)
    assert Breaker.objects.get().opened_at is not None
    answer = client.post("/admin/jobs/breaker/", retry, follow=True).content.decode()
    assert "The circuit breaker mail is closed." in answer
    assert Breaker.objects.get().opened_at is None
    assert AuditEntry.objects.filter(action="breaker-close", selection="circuit breaker mail").exists()
    assert (
        "The circuit breaker mail is already closed."
        in client.post("/admin/jobs/breaker/", retry, follow=True).content.decode()
    )


def test_the_admin_shows_no_address_or_secret_of_a_channel() -> None:
    url = "https://hooks.example.com/services/T0/B1/unguessable"
    channel, secret = services.add_webhook(user_id=person("alice").pk, url=url, now=NOW)
    services.rotate_secret(channel=channel, now=NOW)
    stored = Channel.objects.get()
    dora = staff()
    shown = page(dora, "/admin/alerts/channel/") + page(dora, f"/admin/alerts/channel/{channel.pk}/change/")
    assert "hooks.example.com" in shown
    assert "signed with the owner&#x27;s secret" in shown
    for kept in ("unguessable", secret, stored.sealed_address, stored.sealed_secret, stored.sealed_old_secret):
        assert kept not in shown
    assert dora.post(f"/admin/alerts/channel/{channel.pk}/change/", {"shown": "x"}).status_code == 403
    assert dora.post(f"/admin/alerts/channel/{channel.pk}/delete/", {"post": "yes"}).status_code == 403
