"""Signs and reads unsubscribe links, and turns emails off and on.

A link is signed, so that nobody has to sign in. The same request always gives the same link, so that every attempt to
send an email has the same bytes. A link contains no address, and works until the account's address changes:
it counts the changes before it, if there were any.

After a restore, another account or alert can get the numbers in a link. So it also has a stamp of its own rows.
Links without one work too; a migration of accounts keeps their numbers from being used again.
"""

from __future__ import annotations

import hashlib
import re
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Any

import structlog
from django.conf import settings
from django.contrib.auth import get_user_model
from django.urls import reverse

from alerts import services
from alerts.models import Alert, EmailPreference, UnsubscribeKey
from jobs.lib.unique_names import unique_name
from security.encryption import UnreadableError, reseal, seal, unseal
from security.signed_links import LinkSigner, fallback_keys

log = structlog.get_logger(__name__)
TOKEN = re.compile(
    r"(?:(alert)-(\d{1,18})-(\d{1,18})|(alerts|digest)-(\d{1,18}))(?:_([0-9a-f]+))?(?:_n(\d{1,9}))?", re.ASCII
)


class Scope(StrEnum):
    ALERT = "alert"  # one alert, which is paused
    ALERTS = "alerts"  # all emails about alerts
    DIGEST = "digest"  # the weekly email


COLUMNS = {Scope.ALERTS: "alerts_off_at", Scope.DIGEST: "digest_off_at"}


@dataclass(frozen=True)
class UnsubscribeRequest:
    """Which emails a person unsubscribes from. Only Scope.ALERT has an `alert_id`.

    `stamp` is empty if the link has none. None stands for the rows that have these numbers now.
    """

    scope: Scope
    user_id: int
    alert_id: int | None = None
    stamp: str | None = field(default=None, compare=False)
    address_changes: int = field(default=0, compare=False)

    def __post_init__(self) -> None:
        assert (self.alert_id is not None) is (self.scope is Scope.ALERT)


@dataclass(frozen=True)
class EmailPreferenceStatus:
    """Whether the emails of an UnsubscribeRequest are off, and the alert that it names."""

    stopped: bool
    alert: Alert | None = None


def request_for(scope: Scope, user: Any, alert: Alert | None = None) -> UnsubscribeRequest:
    """Returns the request for a link, whose token then needs no query."""
    if alert is not None:
        return UnsubscribeRequest(
            scope,
            user.pk,
            alert.pk,
            stamp=unique_name(alert.pk, alert.created_at),
            address_changes=user.address_changes,
        )
    return UnsubscribeRequest(
        scope, user.pk, stamp=user.random_id.hex if user.random_id else "", address_changes=user.address_changes
    )


def make_token(request: UnsubscribeRequest) -> str:
    """Returns a signed token such as `alert-12-345_STAMP.…`. It never expires, since emails are kept for years."""
    parts = [request.scope.value, request.user_id] + ([] if request.alert_id is None else [request.alert_id])
    if request.stamp is None:
        request = _current_request(request) or request
    text = "-".join(map(str, parts))
    if request.stamp:
        text += f"_{request.stamp}"
    if request.address_changes:
        text += f"_n{request.address_changes}"
    return SIGNER.sign(text)


def read_token(token: str) -> UnsubscribeRequest | None:
    """Returns the request in a token, or None if we did not sign it. Check it with `is_outdated`."""
    found = TOKEN.fullmatch(SIGNER.read(token) or "")
    if found is None:
        return None
    stamp, address_changes = found[6] or "", int(found[7] or 0)
    if found[1]:
        return UnsubscribeRequest(Scope.ALERT, int(found[2]), int(found[3]), stamp, address_changes)
    return UnsubscribeRequest(Scope(found[4]), int(found[5]), None, stamp, address_changes)


def is_outdated(request: UnsubscribeRequest) -> bool:
    """Returns whether a link's stamp shows that the account or alert that it was made for is gone."""
    current = _current_request(request)
    return bool(request.stamp) and (current is None or request.stamp != current.stamp)


def is_of_former_address(request: UnsubscribeRequest) -> bool:
    """Returns whether the account's address has changed since a link was sent."""
    return get_user_model().objects.filter(pk=request.user_id, address_changes__gt=request.address_changes).exists()


def _current_request(request: UnsubscribeRequest) -> UnsubscribeRequest | None:
    user = get_user_model().objects.filter(pk=request.user_id).only("random_id", "address_changes").first()
    alert = None if request.alert_id is None else Alert.objects.filter(pk=request.alert_id).first()
    if user is None or (request.scope is Scope.ALERT and alert is None):
        return None
    return request_for(request.scope, user, alert)


def _load_old_keys() -> list[bytes]:
    keys = [SIGNER.derive_key(secret_key) for secret_key in settings.UNSUBSCRIBE_ONLY_KEYS]
    for sealed_key in UnsubscribeKey.objects.order_by("-pk").values_list("sealed_key", flat=True):
        with suppress(UnreadableError):
            keys.append(unseal(sealed_key))
    return keys


SIGNER: LinkSigner = LinkSigner("alerts.unsubscribe", separator=".", old_keys=_load_old_keys)


def keep_old_keys() -> None:
    """Saves the keys of SECRET_KEY_FALLBACKS for links in old emails, encrypted with the current SECRET_KEY.

    A saved key can only unsubscribe people, so the old SECRET_KEY itself can be forgotten.
    """
    for key in fallback_keys(SIGNER):
        UnsubscribeKey.objects.get_or_create(sha256=hashlib.sha256(key).hexdigest(), defaults={"sealed_key": seal(key)})
    for row in UnsubscribeKey.objects.all():
        with suppress(UnreadableError):
            UnsubscribeKey.objects.filter(pk=row.pk).update(sealed_key=reseal(row.sealed_key))


def unsubscribe_url(request: UnsubscribeRequest) -> str:
    return str(settings.SITE_URL) + reverse("unsubscribe", args=[make_token(request)])


def get_status(request: UnsubscribeRequest) -> EmailPreferenceStatus | None:
    """Returns whether these emails are off, or None if the alert or the account is gone."""
    if request.scope is Scope.ALERT:
        alert = _find_alert(request)
        return EmailPreferenceStatus(alert.state == Alert.State.PAUSED, alert) if alert else None
    if not get_user_model().objects.filter(pk=request.user_id, is_active=True).exists():
        return None
    is_off = {f"{COLUMNS[request.scope]}__isnull": False}
    return EmailPreferenceStatus(EmailPreference.objects.filter(pk=request.user_id, **is_off).exists())


def unsubscribe(request: UnsubscribeRequest, *, now: datetime) -> None:
    """Turns these emails off. Does nothing the second time, or if the alert or the account is gone."""
    if request.scope is Scope.ALERT:
        if alert := _find_alert(request):
            services.pause(alert=alert, now=now)
    elif get_user_model().objects.filter(pk=request.user_id).exists():
        EmailPreference.objects.get_or_create(pk=request.user_id)
        column = COLUMNS[request.scope]
        EmailPreference.objects.filter(pk=request.user_id, **{f"{column}__isnull": True}).update(**{column: now})
    log.info("email.unsubscribed", scope=request.scope.value, user_id=request.user_id, alert_id=request.alert_id)


def resubscribe(request: UnsubscribeRequest, *, now: datetime) -> None:
    """Sends these emails again. An alert is resumed, and so compared with the current price."""
    if request.scope is Scope.ALERT:
        if alert := _find_alert(request):
            services.resume(alert=alert, now=now)
    else:
        EmailPreference.objects.filter(pk=request.user_id).update(**{COLUMNS[request.scope]: None})
    log.info("email.resubscribed", scope=request.scope.value, user_id=request.user_id, alert_id=request.alert_id)


def _find_alert(request: UnsubscribeRequest) -> Alert | None:
    assert request.alert_id is not None
    return Alert.live.filter(pk=request.alert_id, user_id=request.user_id).select_related("wine").first()
