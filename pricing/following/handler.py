"""Handles the commands `check_source`, `check_products` and `read_page`.

An unreachable shop creates no dead letter: the reason is saved with the source, and the scheduled job queues the next
attempt. An error in our code creates one, since only a release can correct it.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from datetime import timedelta

from django.db import DatabaseError, connection

from jobs.messages import Message, NewMessage
from jobs.outbox import publish
from pricing import labels
from pricing.following.pasted.checks import read_page
from pricing.following.sources.checks import check_source
from pricing.following.sources.product_checks import check_products
from pricing.following.sources.rates import check_rates
from pricing.following.sources.services import save_failure
from pricing.models import PastedPage, PriceSource, RatesFile

# By the source and not by the command, since shops and rates share theirs.
CHECKS = {PriceSource: check_source, PastedPage: read_page, RatesFile: check_rates}


def check(message: Message) -> None:
    """Raises PermanentError for a command without a source."""
    message.number("source_id")


def prepare(messages: Sequence[Message]) -> list[int | None]:
    """Returns the IDs of the sources, with None for one that is deleted."""
    source_ids = [message.number("source_id") for message in messages]
    known = set(PriceSource.objects.filter(pk__in=source_ids).values_list("pk", flat=True))
    return [source_id if source_id in known else None for source_id in source_ids]


def perform(source_id: int) -> timedelta | None:
    """Checks a source on this thread's own database connection. Returns the delay if it has to be tried again."""
    try:
        return check_any(source_id)
    except Exception:
        with suppress(DatabaseError, PriceSource.DoesNotExist):
            save_failure(PriceSource.objects.get(pk=source_id), labels.INTERNAL_ERROR)
        raise
    finally:
        connection.close()


def perform_for_products(source_id: int) -> None:
    """Checks a shop's waiting products on this thread's own database connection."""
    try:
        check_products(source_id)
    finally:
        connection.close()


def check_any(source_id: int) -> timedelta | None:
    """Checks a source of any kind. Returns the delay if it has to wait."""
    source = PriceSource.objects.filter(pk=source_id).only("kind").first()
    return CHECKS[type(source)](source_id) if source else None


def record(pairs: Sequence[tuple[Message, timedelta | None]]) -> None:
    """Queues the sources again whose checks have to wait."""
    for message, delay in pairs:
        if delay is not None:
            publish([NewMessage(message.type, message.key, message.body)], delay=delay)
