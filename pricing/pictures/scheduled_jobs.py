"""Queues the pictures that are due to be fetched, and deletes unused ones. Both are scheduled jobs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from typing import Any

from django.conf import settings
from django.db.models import Exists, OuterRef
from django.db.models.functions import Now

from jobs.lib.database import fetch_all, fetch_value
from jobs.messages import NewMessage
from jobs.models import JobRun
from jobs.outbox import publish
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from pricing.events import FETCH_PICTURE, NO_ATTRIBUTES
from pricing.models import FetchHost, Picture, WinePicture

WINES_AT_ONCE = 5_000  # wines checked per transaction
CHUNKS = 20  # a run takes a second or two, and a million wines are all checked within an hour
RESUME_AFTER = "resume after"  # the key under which a run stores the last wine that it checked
PICTURES_AT_ONCE, ROWS_AT_ONCE = 500, 5_000  # a picture has some ten thousand bytes

END_OF_CHUNK = """
SELECT max(id) FROM (SELECT id FROM pricing_wine WHERE id > %s ORDER BY id LIMIT %s) AS chunk
"""
# Hosts for which requests wait already, or which have a pause after a failure.
BUSY_HOSTS = "SELECT host FROM pricing_fetchhost WHERE greatest(free_at, next_start_at) > now() + %s"
# A wine is due if merchants have a picture of it, and it was never tried, its `due_at` is past, or none of them has the
# picture that it shows. Of several merchants the cheapest counts, but a picture stays while it is offered, and after a
# failure another merchant has its turn. Each table is limited to the chunk, or Postgres would read the whole of it.
QUEUE_DUE = """
INSERT INTO pricing_winepicture AS stored (wine_id, url, due_at, failures, etag, last_modified)
SELECT wine_id, url, now() + %(timeout)s, failures, etag, last_modified
FROM (
    SELECT due.wine_id, chosen.url, lower(split_part(chosen.url, '/', 3)) AS host,
           row_number() OVER (PARTITION BY lower(split_part(chosen.url, '/', 3)) ORDER BY due.wine_id) AS place,
           CASE WHEN due.has_last THEN p.failures ELSE 0 END AS failures,
           CASE WHEN chosen.url = p.url THEN p.etag ELSE '' END AS etag,
           CASE WHEN chosen.url = p.url THEN p.last_modified ELSE '' END AS last_modified
    FROM (
        SELECT o.wine_id, bool_or(o.image_url = p.url) AS has_last
        FROM pricing_anyoffer o LEFT JOIN (
            SELECT wine_id, url, due_at FROM pricing_winepicture WHERE wine_id > %(after)s AND wine_id <= %(last)s
        ) p ON p.wine_id = o.wine_id
        WHERE o.wine_id > %(after)s AND o.wine_id <= %(last)s AND o.withdrawn_at IS NULL AND o.image_url <> ''
        GROUP BY o.wine_id
        HAVING count(p.url) = 0 OR bool_or(p.due_at <= now()) OR NOT bool_or(o.image_url = p.url)
    ) due
    JOIN pricing_wine w ON w.id = due.wine_id AND w.id > %(after)s AND w.id <= %(last)s AND w.retired_at IS NULL
    LEFT JOIN pricing_winepicture p ON p.wine_id = due.wine_id AND p.wine_id > %(after)s AND p.wine_id <= %(last)s
    CROSS JOIN LATERAL (
        SELECT o.image_url AS url FROM pricing_anyoffer o
        WHERE o.wine_id = due.wine_id AND o.withdrawn_at IS NULL AND o.image_url <> ''
        ORDER BY (o.image_url = p.url) = (p.failures > 0), o.price_usd, o.merchant_id LIMIT 1
    ) chosen
    WHERE lower(split_part(chosen.url, '/', 3)) <> ALL(%(busy)s)
) numbered
WHERE place <= %(per_host)s
ORDER BY wine_id
ON CONFLICT (wine_id) DO UPDATE SET
    url = excluded.url, due_at = excluded.due_at, failures = excluded.failures, etag = excluded.etag,
    last_modified = excluded.last_modified
RETURNING wine_id, url, lower(split_part(url, '/', 3)) AS host
"""
IS_USED = Exists(WinePicture.objects.filter(picture=OuterRef("pk")))


def queue_due_pictures(run: Run) -> None:
    """Publishes a `fetch_picture` command for each wine whose picture is due, with a limit for each host.

    Looks at a part of the wines, and begins where the last run ended.
    """
    per_host: Counter[str] = Counter()
    busy = {row.host for row in fetch_all(BUSY_HOSTS, [settings.FETCH_PAUSE * settings.PICTURES_PER_HOST])}
    last_run = JobRun.objects.filter(job=run.job, outcome=JobRun.Outcome.RAN).order_by("-scheduled_for").first()
    after = last_run.counts.get(RESUME_AFTER, "") if last_run else ""
    for _ in range(CHUNKS):
        last = fetch_value(END_OF_CHUNK, [after, WINES_AT_ONCE])
        if last is None:  # the next run begins with the first wine
            after = ""
            break
        with run.fenced():
            parameters = {
                "after": after,
                "last": last,
                "busy": [*busy, *(host for host, count in per_host.items() if count >= settings.PICTURES_PER_HOST)],
                "per_host": settings.PICTURES_PER_HOST,
                "timeout": settings.PICTURE_QUEUE_TIMEOUT,
            }
            rows = fetch_all(QUEUE_DUE, parameters)
            publish([fetch_command(row.wine_id, row.url) for row in rows])
        per_host.update(row.host for row in rows)
        after = last
    counts: dict[str, Any] = {RESUME_AFTER: after}
    run.progress(per_host.total(), None, **counts)


def fetch_command(wine_id: str, url: str, attributes: Mapping[str, str] = NO_ATTRIBUTES) -> NewMessage:
    return NewMessage(FETCH_PICTURE, wine_id, {"wine_id": wine_id, "url": url}, attributes=attributes)


def delete_unused_pictures(run: Run) -> None:
    """Deletes pictures that no wine has had for PICTURE_RETENTION, and hosts that we no longer contact."""
    chunks = Chunks(run)
    chunks.repeat(_mark_unused, of="pictures found unused")
    chunks.repeat(_delete_old, of="pictures removed")
    idle_hosts = FetchHost.objects.filter(free_at__lt=Now() - settings.PICTURE_RETENTION)
    chunks.delete(idle_hosts.select_for_update(skip_locked=True), of="hosts removed", at_once=ROWS_AT_ONCE)


def _mark_unused() -> int:
    unused = Picture.objects.filter(~IS_USED, unused_since=None)
    return Picture.objects.filter(pk__in=unused.values("pk")[:ROWS_AT_ONCE]).update(unused_since=Now())


def _delete_old() -> int:
    old = Picture.objects.filter(unused_since__lt=Now() - settings.PICTURE_RETENTION).order_by("unused_since")
    # The locks keep wines from getting these pictures now. A wine may have got one since it was marked, so the next
    # statements look again.
    hashes = list(old.select_for_update(skip_locked=True).values_list("pk", flat=True)[:PICTURES_AT_ONCE])
    locked = Picture.objects.filter(pk__in=hashes)
    locked.filter(IS_USED).update(unused_since=None)
    locked.exclude(unused_since=None).only("pk").delete()  # Django would load the files too
    return len(hashes)
