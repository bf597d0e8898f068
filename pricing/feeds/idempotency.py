"""Makes retries safe: a repeated request gets the answer that the first one got, and has no second effect.

Guarantee: stored answers are committed together with the effects that they report. A refused request stores nothing, so
its id can be used again with a corrected body.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass
from typing import Any

from django.conf import settings

from jobs.downtime.running_time import read_downtimes
from jobs.lib import database
from jobs.messages import dumps
from jobs.outbox import Write
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from pricing.feeds.errors import FeedError, unavailable
from pricing.feeds.observations import ObservationBatch
from pricing.feeds.raw_requests import FeedRequest
from pricing.models import FeedAnswer

Answer = dict[str, Any]
ROWS_AT_ONCE = 5_000
RETRY_SECONDS = 1

# opening.py has inserted the rows, with their digests. Unlike an UPDATE, this finds them by the index even if it was
# planned while the table was empty.
SAVE_ANSWERS = """
INSERT INTO pricing_feedanswer (merchant_id, key, body_sha256, answer)
SELECT %(merchant)s::text, key, '', answer FROM jsonb_each(%(answers)s::jsonb) AS new (key, answer)
ON CONFLICT (merchant_id, key) DO UPDATE SET answer = excluded.answer
"""


@dataclass(frozen=True, slots=True)
class Reservation:
    """Says which batches of a request are new. A batch without a key always is.

    `new` has them by their places in `batches`, and `stored` the earlier answers by key.
    """

    merchant_id: str
    batches: Sequence[ObservationBatch]
    new: dict[int, ObservationBatch]
    stored: dict[str, Answer]

    def answer_writes(self, new_answers: Sequence[Answer]) -> list[Write]:
        """Returns what has to be written to store the answers of the new batches: nothing if they have no keys."""
        answers = self._by_key(new_answers)
        if not answers:
            return []
        return [Write(SAVE_ANSWERS, {"merchant": self.merchant_id, "answers": dumps(answers)})]

    def all_answers(self, new_answers: Sequence[Answer]) -> list[Answer]:
        """Returns an answer for each batch, given those of the new ones."""
        answers = dict(zip(self.new, new_answers, strict=True))
        earlier = self.stored | self._by_key(new_answers)  # a request may bring an event twice
        for index, batch in enumerate(self.batches):
            if batch.key is not None and index not in self.new:
                answers[index] = {**earlier[batch.key], "duplicate": True}
        return [answers[index] for index in range(len(self.batches))]

    def _by_key(self, new_answers: Sequence[Answer]) -> dict[str, Answer]:
        pairs = zip(self.new.values(), new_answers, strict=True)
        return {batch.key: answer for batch, answer in pairs if batch.key is not None}


def digests_by_key(request: FeedRequest, batches: Sequence[ObservationBatch]) -> dict[str, str]:
    """Returns what has to be reserved. A request may bring an event twice, but not two events with one id."""
    digests: dict[str, str] = {}
    for batch in batches:
        if batch.key is not None:
            digest = batch.digest(request.body)
            if digests.setdefault(batch.key, digest) != digest:
                raise _conflict(batch)
    return digests


def read_reservation(
    request: FeedRequest, batches: Sequence[ObservationBatch], digests: Mapping[str, str], reserved_keys: Set[str]
) -> Reservation:
    """Finds the new batches: the first of each reserved key. Raises FeedError 409 if a key had another content."""
    new: dict[int, ObservationBatch] = {}
    unseen_keys = set(reserved_keys)
    for index, batch in enumerate(batches):
        if batch.key is None:
            new[index] = batch
        elif batch.key in unseen_keys:
            new[index] = batch
            unseen_keys.remove(batch.key)
    stored = _stored_answers(request, batches, digests, digests.keys() - reserved_keys)
    return Reservation(request.merchant.pk, batches, new, stored)


def _stored_answers(
    request: FeedRequest, batches: Sequence[ObservationBatch], digests: Mapping[str, str], used_keys: Set[str]
) -> dict[str, Answer]:
    """Reads the answers for keys that were used before, and checks that they were used for the same thing."""
    if not used_keys:
        return {}
    rows = {row.key: row for row in FeedAnswer.objects.filter(merchant=request.merchant, key__in=used_keys)}
    answers: dict[str, Answer] = {}
    for batch in batches:
        if batch.key is None or batch.key not in used_keys:
            continue
        row = rows.get(batch.key)
        if row is None or row.answer is None:  # deleted by delete_old_answers between the two statements
            raise unavailable(retry_after=RETRY_SECONDS)
        if row.body_sha256 != digests[batch.key]:
            raise _conflict(batch)
        answers[batch.key] = row.answer
    return answers


def _conflict(batch: ObservationBatch) -> FeedError:
    message = "This ID was already used for a different request. Use a new ID."
    return FeedError(409, "id_conflict", message, field=batch.key_field)


def delete_old_answers(run: Run) -> None:
    """Deletes the answers older than FEED_ANSWER_RETENTION, when retries are no longer expected. A scheduled job."""
    before = read_downtimes().before(database.now(), settings.FEED_ANSWER_RETENTION)
    old = FeedAnswer.objects.filter(created_at__lt=before).order_by("created_at")
    Chunks(run).delete(old, of="answers removed", at_once=ROWS_AT_ONCE)
