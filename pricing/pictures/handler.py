"""Handles the `fetch_picture` command: downloads a merchant's picture of a wine, resizes it and stores it.

A broken picture or an unreachable merchant is not a handler failure: the reason is stored with the wine, and the
scheduled job queues the next attempt. So neither creates a dead letter.
"""

from __future__ import annotations

import random
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from datetime import datetime, timedelta

from django.conf import settings
from django.db import connection
from django.utils import timezone

from jobs.errors import PermanentError
from jobs.messages import Message
from jobs.outbox import follow_up, publish
from pricing.fetching.client import FetchError, fetch
from pricing.fetching.hosts import HostBusyError
from pricing.models import AnyOffer, Picture, PriceSource, WinePicture
from pricing.pictures.convert import ConvertedPicture, UnusablePictureError, convert_capped
from pricing.pictures.scheduled_jobs import fetch_command

ACCEPT = "image/webp,image/jpeg,image/png,image/gif"


@dataclass(frozen=True, slots=True)
class PictureTask:
    """A picture to download. `obeys_robots` is set if we found the URL ourselves, by following the shop."""

    url: str
    etag: str
    last_modified: str
    obeys_robots: bool = False


@dataclass(frozen=True, slots=True)
class PictureResult:
    """The result of an attempt. With neither `picture` nor `error`, the picture is unchanged."""

    picture: ConvertedPicture | None = None
    etag: str = ""
    last_modified: str = ""
    error: str = ""
    wait: timedelta = timedelta(0)  # before the next attempt, as requested by the host
    is_postponed: bool = False  # nothing was tried, since other requests to the host come first


def check(message: Message) -> None:
    """Raises PermanentError for a message that `prepare` would refuse."""
    if not all(isinstance(message.body.get(name), str) for name in ("wine_id", "url")):
        raise PermanentError("wine_id and url required")


def prepare(messages: Sequence[Message]) -> list[PictureTask | None]:
    """Returns what to fetch for each command, or None if the wine has another URL by now."""
    for message in messages:
        check(message)
    wines = WinePicture.objects.in_bulk([message.body["wine_id"] for message in messages])
    followed = PriceSource.objects.filter(merchant__isnull=False).values("merchant")
    offers = AnyOffer.objects.filter(wine__in=wines, merchant__in=followed)
    found_by_us = set(offers.values_list("wine_id", "image_url"))
    tasks: list[PictureTask | None] = []
    for message in messages:
        wine = wines.get(message.body["wine_id"])
        if wine is None or wine.url != message.body["url"]:
            tasks.append(None)
            continue
        obeys_robots = (wine.pk, wine.url) in found_by_us
        tasks.append(PictureTask(wine.url, wine.etag, wine.last_modified, obeys_robots))
    return tasks


def perform(task: PictureTask) -> PictureResult:
    """Downloads and resizes one picture. Takes its turn at the host on this thread's own database connection."""
    try:
        download = fetch(
            task.url,
            accept=ACCEPT,
            max_bytes=settings.PICTURE_MAX_BYTES,
            etag=task.etag,
            last_modified=task.last_modified,
            obeys_robots=task.obeys_robots,
        )
        if download.body is None:
            return PictureResult()
        return PictureResult(convert_capped(download.body), download.etag, download.last_modified)
    except HostBusyError as busy:
        return PictureResult(wait=busy.wait, is_postponed=True)
    except FetchError as error:
        return PictureResult(error=str(error), wait=timedelta(seconds=error.retry_after))
    except UnusablePictureError as error:
        return PictureResult(error=str(error))
    finally:
        connection.close()


def record(results: Sequence[tuple[Message, PictureResult | None]]) -> None:
    """Stores the pictures, or why there are none, and when to try again."""
    now = timezone.now()
    # In this order all workers lock the same pictures, and then the same wines.
    _save_pictures([result.picture for _, result in results if result and result.picture])
    for message, result in sorted(results, key=lambda pair: str(pair[0].body["wine_id"])):
        if result is None:
            continue
        if result.is_postponed:
            _postpone(message, result.wait)
        else:
            _record(message, result, now)


def _save_pictures(pictures: Sequence[ConvertedPicture]) -> None:
    by_hash = {picture.hash: picture for picture in pictures}
    Picture.objects.bulk_create(
        [Picture(**asdict(by_hash[picture_hash]), unused_since=None) for picture_hash in sorted(by_hash)],
        update_conflicts=True,
        unique_fields=["hash"],
        update_fields=["unused_since"],
    )


def _postpone(message: Message, wait: timedelta) -> None:
    cause = message.attributes.get("caused_by", message.event_id)
    command = fetch_command(
        message.body["wine_id"], message.body["url"], follow_up(message.attributes, caused_by=cause)
    )
    publish([command], delay=wait)


def _record(message: Message, result: PictureResult, now: datetime) -> None:
    wine = WinePicture.objects.select_for_update(no_key=True).filter(pk=message.body["wine_id"]).first()
    if wine is None or wine.url != message.body["url"]:
        return  # the merchant has another picture by now, which has a command of its own
    wine.tried_at, wine.error = now, result.error
    if result.error:
        wine.failures += 1
        delays = settings.PICTURE_RETRY_DELAYS
        delay = delays[min(wine.failures, len(delays)) - 1]
    else:
        wine.failures, delay = 0, settings.PICTURE_REFRESH
    if result.picture:
        wine.picture_id = result.picture.hash
        wine.etag, wine.last_modified = result.etag, result.last_modified
    # Spread, so that the pictures of a whole catalogue are not due again together.
    wine.due_at = now + max(delay * random.uniform(1.0, 1.5), result.wait)  # noqa: S311
    wine.save()
