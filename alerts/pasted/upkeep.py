"""Keeps a followed bottle's alerts with it when it becomes public or private, after each reading of its page.

An alert hears of one wine. So a user whose bottle is private has two: one for the page, one for all other shops.
alerts/cover/twins.py shows them as one.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta

from django.contrib.auth import get_user_model
from django.db import transaction
from django.utils import timezone

from alerts import services
from alerts.models import Alert, PageRequest
from jobs.messages import Message
from pricing.following import handler
from pricing.following.pasted import checks, prices, publishing, shop_lists
from pricing.following.pasted.services import lock_page
from pricing.models import FollowedBottle, Merchant, PastedPage, Wine

# Where the alert for other shops differs: a percentage would give it another target, and they may have stock.
TWIN_KINDS: dict[str, Alert.Kind] = {Alert.Kind.PERCENT: Alert.Kind.THRESHOLD, Alert.Kind.BACK: Alert.Kind.LOW}


def record(pairs: Sequence[tuple[Message, timedelta | None]]) -> None:
    """Ends the reading of pages, and queues those of busy hosts again."""
    handler.record(pairs)
    read = [message.number("source_id") for message, delay in pairs if delay is None]
    for source_id in sorted(set(FollowedBottle.objects.filter(source__in=read).values_list("source", flat=True))):
        settle_page(source_id)


def settle_page(source_id: int) -> None:
    with transaction.atomic():
        page = lock_page(source_id)
        if any(map(publishing.is_personal, page.bottles.exclude(listing_id=""))):
            take_back(page, now=timezone.now())
        listed_wines = shop_lists.find_wines(page.address)
        for followed in page.bottles.order_by("pk"):
            _settle(followed, listed_wines, timezone.now())


def _settle(followed: FollowedBottle, listed_wines: Sequence[Wine], now: datetime) -> None:
    if listed := publishing.find_in_shop_list(followed, listed_wines):
        publishing.end(followed, successor=listed, now=now)
        _join_alerts(followed, listed, now)
        return
    variant = checks.last_variant(followed)
    if followed.listing_id and not publishing.may_be_public(followed):
        alerts = _list_alerts(followed)
        publishing.make_private(followed, now=now)
        prices.record_price(followed, variant, now=now)
        give_alerts(followed, alerts, keeps_originals=True)
    elif followed.private_wine and variant and (public := publishing.publish(followed, variant, now=now)):
        _join_alerts(followed, public, now)
    add_other_shops(followed, now=now)


def take_back(page: PastedPage, *, now: datetime) -> None:
    """Makes private what a page has published from a personal address. Its users keep their alerts."""
    # As they are now: taking a listing from its wine resets the alerts that its price has met.
    alerts = {followed.pk: _list_alerts(followed) for followed in page.bottles.exclude(listing_id="")}
    # The alert of a request would move with the listing, even one for all shops.
    PageRequest.objects.filter(source=page, alert__isnull=False).delete()
    for followed in publishing.take_back(page, now=now):
        prices.record_price(followed, checks.last_variant(followed), now=now)
        give_alerts(followed, alerts[followed.pk], keeps_originals=True)


def _list_alerts(followed: FollowedBottle) -> list[Alert]:
    wine = prices.wine_of(followed)
    return list(Alert.live.filter(user=followed.user_id, wine=wine)) if wine else []


def add_other_shops(followed: FollowedBottle, *, now: datetime) -> None:
    """Notes which public wine a private one is by now, and repeats its alerts there if the user wants that."""
    wine = publishing.find_public_wine(followed) if followed.private_wine else None
    FollowedBottle.objects.filter(pk=followed.pk).update(known_wine_id=wine.pk if wine else "")
    if not followed.wants_other_shops:
        return
    if followed.private_wine:
        if wine is None:
            return
        for alert in Alert.live.filter(wine=followed.private_wine).exclude(state=Alert.State.PAUSED):
            request = _request_for_other_shops(alert)
            with suppress(services.AlertRefusedError):  # the user has it already, or has too many
                services.create_alert(
                    user=get_user_model()(pk=alert.user_id), wine=wine, alert_request=request, now=now
                )
    FollowedBottle.objects.filter(pk=followed.pk).update(wants_other_shops=False)


def _request_for_other_shops(alert: Alert) -> services.AlertRequest:
    """Returns the request for a page's alert, without the options that were chosen for that page."""
    return replace(
        services.AlertRequest.of(alert),
        kind=TWIN_KINDS.get(alert.kind, Alert.Kind(alert.kind)),
        name="",
        merchant=None,
        includes_untaxed=False,
        includes_cases=True,
        any_vintage=False,
        similar_wine_ids=(),
    )


def give_alerts(followed: FollowedBottle, alerts: Sequence[Alert], *, keeps_originals: bool) -> None:
    """Gives a bottle that has become private the alerts that heard of its price, as they were. No email repeats."""
    merchant = prices.merchant_of(followed)
    assert followed.private_wine is not None
    given = []
    for alert in alerts:
        if alert.merchant_id in (None, merchant.pk):
            copy = Alert(**{field.attname: getattr(alert, field.attname) for field in Alert._meta.concrete_fields})
            is_moved = alert.merchant_id == merchant.pk or not keeps_originals
            copy.pk, copy.wine, copy.merchant = alert.pk if is_moved else None, followed.private_wine, merchant
            copy.matched_email_at = None  # its matches are of the public wine
            copy.known_offer_id = ""  # and so is that offer, whose removal must not count as that of a wrong price
            copy.save()
            given.append(copy)
    services.check_again([alert for alert in given if alert.state == Alert.State.PENDING])


def _join_alerts(followed: FollowedBottle, wine: Wine, now: datetime) -> None:
    """Makes one alert of that for the page and that for all other shops, now that both are for one wine."""
    alerts = Alert.live.filter(user=followed.user_id, wine=wine)
    merchant: Merchant = prices.merchant_of(followed)
    for own in alerts.filter(merchant=merchant).exclude(kind=Alert.Kind.BACK):
        same = {name: getattr(own, name) for name in (*services.CONDITION, "currency")}
        twin = alerts.filter(**same | {"merchant": None}).first()
        # The one that has emailed stays, so that the same price is not emailed again.
        if twin and (twin.state == Alert.State.FIRED or own.state != Alert.State.FIRED):
            services.delete_alert(alert=own, now=now)
        elif twin or followed.wants_other_shops:
            alerts.filter(pk=own.pk).update(merchant=None)
            if twin:
                services.delete_alert(alert=twin, now=now)
