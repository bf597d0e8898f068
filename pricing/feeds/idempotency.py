"""Makes retries safe: a repeated request gets the answer that the first one got, and has no second effect.

Guarantee: stored answers are committed together with the effects that they report. A refused request stores nothing, so
its id can be used again with a corrected body.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import nullcontext
from typing import Any

from django.conf import settings
from django.db import transaction

from jobs.lib import database
from jobs.lib.database import pipelined, run, wait_for_standby
from jobs.messages import dumps
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from pricing.feeds.errors import FeedError, unavailable
from pricing.feeds.observations import ObservationBatch
from pricing.feeds.raw_requests import FeedRequest
from pricing.models import FeedAnswer

Answer = dict[str, Any]
ROWS_AT_ONCE = 5_000
RETRY_SECONDS = 1

# The first statement of the transaction. It limits how long every statement waits for a lock, itself included: the
# WHERE in RESERVE sets the limit before a row is inserted, which saves a round trip.
SET_LOCK_TIMEOUT = "SELECT set_config('lock_timeout', (1000 * %(lock_seconds)s::float8)::int::text, true) AS is_set"
# Waits while another request with the same key is in progress; the first to commit has the row. Requests that share
# several keys insert them in one order, so that they cannot wait for each other.
RESERVE = f"""
WITH lock_timeout AS MATERIALIZED ({SET_LOCK_TIMEOUT})
INSERT INTO pricing_feedanswer (merchant_id, key, body_sha256)
SELECT %(merchant)s, key, digest
FROM lock_timeout, unnest(%(keys)s::text[], %(digests)s::text[]) AS batch (key, digest)
WHERE is_set IS NOT NULL ORDER BY key
ON CONFLICT (merchant_id, key) DO NOTHING
RETURNING key
"""  # noqa: S608 (our own constants)
# The rows exist. Unlike an UPDATE, this finds them by the index even if it was planned while the table was empty.
SAVE_ANSWERS = """
INSERT INTO pricing_feedanswer (merchant_id, key, body_sha256, answer)
SELECT %s, key, digest, answer FROM jsonb_to_recordset(%s::jsonb) AS new (key text, digest text, answer jsonb)
ON CONFLICT (merchant_id, key) DO UPDATE SET answer = excluded.answer
"""


def once(
    request: FeedRequest,
    batches: Sequence[ObservationBatch],
    work: Callable[[Sequence[int], Any], Sequence[Answer]],
    prepare: Callable[[], Any] | None = None,
) -> list[Answer]:
    """Returns an answer for each batch: from `work` if it is new, otherwise the stored one. Without a key it is new.

    `work` gets the indexes of the new batches and the result of `prepare`, and is called at most once. `prepare` is
    called before it is known which batches are new, so that its statements share a round trip with ours; if none is
    new, which is rare, they are rolled back. `work` then runs in a pipeline too (see jobs.lib.database).

    Raises FeedError 409 if a key was used for something else, and a database error if another request holds a key or a
    wine for longer than FEED_LOCK_TIMEOUT.
    """
    digests = [batch.digest(request.body) if batch.key is not None else "" for batch in batches]
    first = _first_index_by_key(batches, digests)
    with transaction.atomic():
        with pipelined():
            parameters = {
                "lock_seconds": settings.FEED_LOCK_TIMEOUT.total_seconds(),
                "merchant": request.merchant.pk,
                "keys": list(first),
                "digests": [digests[index] for index in first.values()],
            }
            reserving = run(RESERVE if first else SET_LOCK_TIMEOUT, parameters)
            prepared = prepare() if prepare else None
        reserved = {key: first[key] for (key,) in reserving.fetchall()} if first else {}
        new = [index for index, batch in enumerate(batches) if batch.key is None or reserved.get(batch.key) == index]
        stored = _stored_answers(request, batches, digests, [key for key in first if key not in reserved])
        answers: dict[int, Answer] = {}
        if new:
            with pipelined() if prepare else nullcontext():
                answers = dict(zip(new, work(new, prepared), strict=True))
                rows = [{"key": key, "digest": digests[at], "answer": answers[at]} for key, at in reserved.items()]
                if rows:
                    run(SAVE_ANSWERS, [request.merchant.pk, dumps(rows)])
        else:
            transaction.set_rollback(True)
    if not new:
        wait_for_standby()  # the first request may have got no answer because its commit never reached the standby
    for index, batch in enumerate(batches):
        if index not in answers:
            assert batch.key is not None  # without a key it is new
            answers[index] = {**(stored.get(batch.key) or answers[first[batch.key]]), "duplicate": True}
    return [answers[index] for index in range(len(batches))]


def _first_index_by_key(batches: Sequence[ObservationBatch], digests: Sequence[str]) -> dict[str, int]:
    """Finds the first batch of each key. A request may bring an event twice, but not two events with one id."""
    first: dict[str, int] = {}
    for index, batch in enumerate(batches):
        if batch.key is not None and digests[first.setdefault(batch.key, index)] != digests[index]:
            raise _conflict(batch)
    return first


def _stored_answers(
    request: FeedRequest, batches: Sequence[ObservationBatch], digests: Sequence[str], used_keys: list[str]
) -> dict[str, Answer]:
    """Reads the answers for keys that were used before, and checks that they were used for the same thing."""
    if not used_keys:
        return {}
    rows = {row.key: row for row in FeedAnswer.objects.filter(merchant=request.merchant, key__in=used_keys)}
    answers: dict[str, Answer] = {}
    for batch, batch_digest in zip(batches, digests, strict=True):
        if batch.key is None or batch.key not in used_keys:
            continue
        row = rows.get(batch.key)
        if row is None or row.answer is None:  # deleted by delete_old_answers between the two statements
            raise unavailable(retry_after=RETRY_SECONDS)
        if row.body_sha256 != batch_digest:
            raise _conflict(batch)
        answers[batch.key] = row.answer
    return answers


def _conflict(batch: ObservationBatch) -> FeedError:
    message = "This ID was already used for a different request. Use a new ID."
    return FeedError(409, "id_conflict", message, field=batch.key_field)


def delete_old_answers(run: Run) -> None:
    """Deletes the answers older than FEED_ANSWER_RETENTION, when retries are no longer expected. A scheduled job."""
    before = database.now() - settings.FEED_ANSWER_RETENTION
    old = FeedAnswer.objects.filter(created_at__lt=before).order_by("created_at")
    Chunks(run).delete(old, of="answers removed", at_once=ROWS_AT_ONCE)
