"""Ends the memberships, secret links and keys of merchants that a restore has brought back."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime

from alerts.models import AtomFeed
from pricing.feeds import credentials
from pricing.models import FeedKey, SigningSecret
from winecellar.cellars.household.departures import end_membership
from winecellar.cellars.household.selectors import list_user_ids
from winecellar.cellars.models import Departure, Invitation, JsonLink, Membership
from winecellar.deployment.backups.ended_access.comparison import Comparison, Ended

# Each link is deleted or gets another token when it ends. With its name in the report, and the field of its owner.
LINKS = ((JsonLink, "JSON links", "user"), (AtomFeed, "Feed links", "user"), (Invitation, "Invitations", "created_by"))
CREDENTIALS = ((FeedKey, "Feed keys"), (SigningSecret, "Signing secrets"))


@dataclass(frozen=True)
class SharedAccess:
    """`departures` has each user's last one, with its reason. Keys go by their prefix, and links by their token."""

    members: set[tuple[int, int]]
    departures: dict[int, tuple[datetime, str]]
    links: set[str]
    paused_feeds: dict[str, datetime]
    revoked: dict[tuple[str, str], datetime]


def read() -> SharedAccess:
    departures = Departure.objects.order_by("left_at").values_list("user", "left_at", "reason")
    links: set[str] = set()
    for link_model, _, _ in LINKS:
        links.update(link_model.objects.values_list("token_sha256", flat=True))
    revoked = {}
    for key_model, kind in CREDENTIALS:
        for prefix, revoked_at in key_model.objects.values_list("prefix", "revoked_at"):
            if revoked_at:
                revoked[kind, prefix] = revoked_at
    feeds = AtomFeed.objects.values_list("token_sha256", "paused_at")
    return SharedAccess(
        members=set(Membership.objects.values_list("user", "cellar")),
        departures={number: (left_at, reason) for number, left_at, reason in departures},
        links=links,
        paused_feeds={token: paused_at for token, paused_at in feeds if paused_at},
        revoked=revoked,
    )


def end_again(replaced: SharedAccess, comparison: Comparison) -> Iterator[Ended]:
    yield from _end_links(replaced, comparison)
    yield from _pause_feeds(replaced, comparison)
    yield from _end_memberships(replaced, comparison)
    yield from _revoke_credentials(replaced)


def _end_links(replaced: SharedAccess, comparison: Comparison) -> Iterator[Ended]:
    for model, kind, owner in LINKS:
        for token, number, created_at in model.objects.values_list("token_sha256", owner, "created_at"):
            if number in comparison.addresses and comparison.is_known(created_at) and token not in replaced.links:
                model.objects.filter(token_sha256=token).delete()
                yield Ended(kind, comparison.addresses[number])


def _pause_feeds(replaced: SharedAccess, comparison: Comparison) -> Iterator[Ended]:
    for feed in AtomFeed.objects.filter(token_sha256__in=replaced.paused_feeds, paused_at=None).select_related("user"):
        feed.paused_at = replaced.paused_feeds[feed.token_sha256]
        if comparison.is_current(feed.paused_at):
            feed.save(update_fields=["paused_at"])
            yield Ended("Feed links", feed.user.email)


def _end_memberships(replaced: SharedAccess, comparison: Comparison) -> Iterator[Ended]:
    """Goes by departures, since a membership is also gone once its member has inherited the cellar."""
    for membership in Membership.objects.filter(user__in=replaced.departures).select_related("cellar__owner"):
        number, cellar = membership.user_id, membership.cellar
        left_at, reason = replaced.departures[number]
        has_left = left_at > membership.joined_at and (number, cellar.pk) not in replaced.members
        is_last = list_user_ids(cellar) == [number]  # then the cellar is nobody else's
        if number in comparison.addresses and has_left and not is_last:
            end_membership(author=cellar.authors.get(user=number), reason=Departure.Reason(reason), now=left_at)
            place = f"the cellar of {cellar.owner}" if cellar.owner else f"cellar {cellar.pk}"
            yield Ended("Members of households", f"{comparison.addresses[number]} in {place}")


def _revoke_credentials(replaced: SharedAccess) -> Iterator[Ended]:
    for model, kind in CREDENTIALS:
        for credential in model.objects.filter(revoked_at=None).select_related("merchant"):
            if revoked_at := replaced.revoked.get((kind, credential.prefix)):
                credentials.revoke(credential, now=revoked_at)
                yield Ended(kind, f"{credential} of {credential.merchant}")
