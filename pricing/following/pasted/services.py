"""Adds a pasted page, and follows the bottle that its user has confirmed."""

from __future__ import annotations

from contextlib import suppress
from datetime import datetime, timedelta

from django.db import transaction

from jobs.failed_work import Work, find_failure
from jobs.outbox import publish
from pricing import labels
from pricing.following.pasted import hosts, prices, publishing, shop_lists, stored
from pricing.following.pasted.bottles import PageBottle
from pricing.following.pasted.pins import MissingError, Pin, find_variant
from pricing.following.pasted.shown_pins import can_find_again
from pricing.following.sources import services as sources
from pricing.following.sources.services import SourceRefusedError
from pricing.models import FollowedBottle, Merchant, PageHost, PastedPage, PriceSource, Wine

FRESH = timedelta(minutes=10)  # a reading of this age is shown to the next user too


def add_page(*, address: str, now: datetime) -> tuple[PastedPage, Wine | None]:
    """Returns a page, and its wine if the shop's whole list tells which it is. Otherwise has the page read.

    Raises SourceRefusedError.
    """
    address = sources.read_address(address)
    if len(sources.host_of(address)) > sources.MAX_NAME_LENGTH:
        raise SourceRefusedError(labels.HOST_TOO_LONG)
    wine = shop_lists.find_wine(address)
    if wine is None:
        _refuse_page(address)
    with transaction.atomic():
        # Finds and locks it in one statement, since the clean-up may delete it.
        locking = PriceSource.objects.select_for_update(no_key=True).defer("cached_pages")
        source = locking.filter(address=address).first() or _create_page(address)
        if not isinstance(source, PastedPage):
            raise SourceRefusedError(labels.SHOP_ADDRESS)
        if wine:
            source.wine = wine  # corrections move the alert with it
        else:
            hosts.count_request(address, now=now)
            if source.stopped_at or source.error or not (source.product and is_read(source, since=now)):
                source.stopped_at, source.checked_at, source.error = None, None, ""
                publish([sources.check_command(source)])
        source.save(update_fields=["wine", "stopped_at", "checked_at", "error"])
    return source, wine


def _create_page(address: str) -> PastedPage:
    """Returns the page of another user who has pasted the same address at the same time, if there is one."""
    locking = PastedPage.objects.select_for_update(no_key=True)
    page, _ = locking.get_or_create(address=address, defaults={"kind": PriceSource.Kind.PAGE})
    return page


def has_reading_failed(source: PriceSource) -> bool:
    """Returns whether no worker will read a page that a user waits for."""
    unchanged = PriceSource.objects.filter(pk=source.pk, checked_at=source.checked_at)
    return find_failure(Work.of_command(sources.check_command(source)), waiting=unchanged) is not None


def is_read(source: PriceSource, *, since: datetime) -> bool:
    """Returns whether the page's product or error is recent enough for a user who pasted it at that time."""
    return source.checked_at is not None and source.checked_at > since - FRESH


def follow_bottle(
    *, user_id: int, source: PriceSource, pin: Pin, bottle: PageBottle, wants_other_shops: bool, now: datetime
) -> FollowedBottle:
    """Follows a variant for one user, in place of their earlier choice of that bottle. Raises SourceRefusedError."""
    _refuse_page(source.address)
    if not can_find_again(pin.reading.product, pin.variant):
        raise SourceRefusedError(labels.AMOUNT_NOT_DISTINCT)
    if not prices.is_storable(pin.variant, bottle, now=now):
        raise SourceRefusedError(labels.PRICE_OUT_OF_RANGE)
    with transaction.atomic():
        source = lock_page(source.pk)
        host = find_host(source, now=now)
        source.merchant = source.merchant or _find_merchant(host)
        if source.stopped_at or not source.followed_at:
            source.followed_at, source.stopped_at, source.due_at = now, None, sources.next_check_at(source, now)
        source.save(update_fields=["merchant", "followed_at", "stopped_at", "due_at"])
        earlier = [each for each in source.bottles.filter(user=user_id) if _is_replaced(each, pin, bottle)]
        for each in earlier:
            if stored.load_bottle(each.details) == bottle and _finds(each, pin) and not each.missing_since:
                return each
        followed = FollowedBottle(
            user_id=user_id,
            source=source,
            host=host,
            pin=stored.dump(pin),
            details=stored.dump(bottle),
            wants_other_shops=wants_other_shops,
            created_at=now,
        )
        wine = publishing.publish(followed, pin.variant, now=now)
        if wine is None:
            wine = publishing.make_private(followed, now=now)
            prices.record_price(followed, pin.variant, now=now)
        for each in earlier:
            publishing.end(each, successor=wine, now=now)
    return followed


def find_host(source: PriceSource, *, now: datetime) -> PageHost:
    """Locks the page's host, so that it gets only one merchant."""
    host = PageHost.objects.select_for_update(no_key=True).filter(host=sources.host_of(source.address)).first()
    return host or hosts.count_request(source.address, now=now)


def lock_page(source_id: int) -> PastedPage:
    """Locks a page, which guards its bottles too. Take it before any listing or wine."""
    return PastedPage.objects.select_for_update(of=("self",), no_key=True).defer("cached_pages").get(pk=source_id)


def _refuse_page(address: str) -> None:
    if hosts.is_blocked(address):
        raise SourceRefusedError(labels.PAGE_BLOCKED)
    sender = next(filter(hosts.sends_prices, sources.merchants_at(address)), None)
    if sender and not shop_lists.find_wines(address):
        raise SourceRefusedError(labels.NOT_IN_SHOP_LIST.format(shop=sender))


def _find_merchant(host: PageHost) -> Merchant:
    """Returns the host's merchant, and creates it if there is none. Nothing of a new merchant comes from the page."""
    known = sources.merchants_at(host.website)
    return known[0] if known else sources.create_merchant(website=host.website, name="", currency="")


def _is_replaced(followed: FollowedBottle, pin: Pin, bottle: PageBottle) -> bool:
    """Returns whether a newly confirmed bottle replaces this followed one.

    A user confirms a page again to correct their bottle, or to point to it when we have lost it.
    """
    old = stored.load_bottle(followed.details)
    is_same_wine = (old.name, old.vintage, old.size_ml) == (bottle.name, bottle.vintage, bottle.size_ml)
    return _finds(followed, pin) or (is_same_wine and (followed.missing_since is not None or old.terms == bottle.terms))


def _finds(followed: FollowedBottle, pin: Pin) -> bool:
    with suppress(MissingError):
        return find_variant(stored.load_pin(followed.pin), pin.reading) == pin.variant
    return False
