"""Ends the former passwords, addresses, second factors and sessions that a restore has brought back."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from allauth.account.models import EmailAddress
from allauth.mfa.models import Authenticator
from django.db.models import F

from winecellar.accounts.models import Session, User
from winecellar.accounts.sessions import hash_key
from winecellar.deployment.backups.ended_access.comparison import Comparison, Ended

Factors = dict[int, list[dict[str, Any]]]


@dataclass(frozen=True)
class SignIns:
    """The ways into each account. `addresses` has each one's address, and how often it has changed."""

    passwords: dict[int, str]
    addresses: dict[int, tuple[str, int]]
    confirmed: set[int]
    requested_addresses: set[tuple[int, str]]
    factors: Factors
    sessions: set[str]


def read() -> SignIns:
    addresses = User.objects.values_list("pk", "email", "address_changes")
    return SignIns(
        passwords=dict(User.objects.values_list("pk", "password")),
        addresses={number: (email, changes) for number, email, changes in addresses},
        confirmed=set(EmailAddress.objects.filter(primary=True, verified=True).values_list("user", flat=True)),
        requested_addresses=set(EmailAddress.objects.filter(primary=False).values_list("user", "email")),
        factors=_read_factors(),
        sessions=set(Session.objects.exclude(user=None).values_list("pk", flat=True)),
    )


def _read_factors() -> Factors:
    factors: Factors = defaultdict(list)
    for factor in Authenticator.objects.order_by("created_at", "type").values("user_id", "type", "data", "created_at"):
        factors[factor["user_id"]].append(factor)
    return factors


def end_again(replaced: SignIns, comparison: Comparison, *, now: datetime) -> Iterator[Ended]:
    restored = read()
    for number, email in comparison.addresses.items():
        if restored.passwords[number] != replaced.passwords[number]:
            User.objects.filter(pk=number).update(password=replaced.passwords[number])
            yield Ended("Former passwords", email)
        if restored.factors[number] != replaced.factors[number]:  # also if a recovery code was used
            Authenticator.objects.filter(user=number).delete()
            Authenticator.objects.bulk_create(Authenticator(**factor) for factor in replaced.factors[number])
            yield Ended("Former second factors and recovery codes", email)

    for number, requested in restored.requested_addresses - replaced.requested_addresses:
        if number in comparison.addresses:
            EmailAddress.objects.filter(user=number, email=requested, primary=False).delete()
            yield Ended("Links that change an address", comparison.addresses[number])

    for number in comparison.addresses:
        if restored.addresses[number] != replaced.addresses[number]:
            yield _end_former_address(number, replaced, former=comparison.addresses[number])

    yield from _end_sessions(replaced, comparison, now=now)


def _end_former_address(number: int, replaced: SignIns, *, former: str) -> Ended:
    """Gives an account its later address, since the former one could get a link that sets a new password."""
    email, changes = replaced.addresses[number]
    account = User.objects.filter(pk=number)
    if User.objects.filter(email=email).exclude(pk=number).exists():
        account.update(is_active=False, address_changes=F("address_changes") + 1)
        return Ended("Deactivated, since another account has their new address", f"{former} (now {email})")
    account.update(email=email, address_changes=changes)
    EmailAddress.objects.filter(user=number).delete()
    EmailAddress.objects.create(user_id=number, email=email, primary=True, verified=number in replaced.confirmed)
    return Ended("Former addresses", f"{former} (now {email})")


def _end_sessions(replaced: SignIns, comparison: Comparison, *, now: datetime) -> Iterator[Ended]:
    """Ends also those that the replaced database has never had, since a session has no time of its creation."""
    ended = []
    for key, number in Session.objects.filter(expire_date__gt=now).values_list("pk", "user"):
        is_kept = key in replaced.sessions or hash_key(key) in replaced.sessions  # an old backup has the key itself
        if number in comparison.addresses and not is_kept:
            ended.append(key)
            yield Ended("Signed-in browsers", comparison.addresses[number])
    Session.objects.filter(pk__in=ended).delete()
