"""Opens the transaction of a request to the feed or a shop's webhook, with one statement for all that it needs first.

That statement reserves the idempotency keys, stores the body, locks the wines and reads their offers.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from django.conf import settings
from django.db import transaction

from jobs.lib.database import run, wait_for_standby
from jobs.messages import dumps
from pricing.feeds import arrivals, idempotency, raw_requests
from pricing.feeds.idempotency import Reservation
from pricing.feeds.observations import ObservationBatch
from pricing.feeds.raw_requests import FeedRequest
from pricing.offers import store
from pricing.offers.store import LockedOffers

# Each part takes its input from the one that has to run before it: the time limit, then the keys, then the wines.
# `lock_timeout` limits how long every statement of the transaction waits for a lock.
# `reserved` waits while another request with the same key is in progress; the first to commit has the row. Requests
# that share several keys insert them in one order, so that they cannot wait for each other.
# The result has the function's rows, or one with NULLs. Only the first has the keys, which may be many.
OPEN = f"""
WITH lock_timeout AS MATERIALIZED (
    SELECT set_config('lock_timeout', (1000 * %(lock_seconds)s::float8)::int::text, true), %(digests)s::jsonb AS digests
),
reserved AS (
    INSERT INTO pricing_feedanswer (merchant_id, key, body_sha256)
    SELECT %(merchant)s::text, key, digest FROM lock_timeout, jsonb_each_text(digests) AS batch (key, digest)
    ORDER BY key
    ON CONFLICT (merchant_id, key) DO NOTHING
    RETURNING key
),
body AS ({raw_requests.INSERT}),
opened AS MATERIALIZED (
    SELECT ARRAY(SELECT key FROM reserved) AS keys, (SELECT id FROM body) AS body_id,
           {arrivals.IS_API_ARRIVAL_DUE} AS is_api_arrival_due, %(wines)s::text[] AS wines
)
SELECT CASE WHEN coalesce(ordinality, 1) = 1 THEN keys END, body_id, is_api_arrival_due, {store.LOCKED_COLUMNS}
FROM opened LEFT JOIN pricing_lock_offers(%(merchant)s::text, opened.wines, false) WITH ORDINALITY ON true
ORDER BY ordinality
"""  # noqa: S608 (our own constants)


@dataclass(frozen=True, slots=True)
class OpenRequest:
    """What the first statement has found. `attributes` go with every event, and link it to the stored body."""

    reservation: Reservation
    locked: LockedOffers
    attributes: dict[str, str]
    is_api_arrival_due: bool


@contextmanager
def open_request(
    request: FeedRequest, batches: Sequence[ObservationBatch], *, wine_ids: Collection[str] = ()
) -> Iterator[OpenRequest]:
    """Runs the block in the request's transaction. It has to record the new batches, and to store their answers.

    If no batch is new, nothing is committed. Raises FeedError 409 if a key was used for something else, and a database
    error if another request holds a key or a wine for longer than FEED_LOCK_TIMEOUT.
    """
    with transaction.atomic():
        opened = _open(request, batches, wine_ids)
        yield opened
        if not opened.reservation.new:
            transaction.set_rollback(True)
    if not opened.reservation.new:
        wait_for_standby()  # the first request may have got no answer because its commit never reached the standby


def _open(request: FeedRequest, batches: Sequence[ObservationBatch], wine_ids: Collection[str]) -> OpenRequest:
    digests = idempotency.digests_by_key(request, batches)
    parameters = {
        **raw_requests.insert_parameters(request),
        "lock_seconds": settings.FEED_LOCK_TIMEOUT.total_seconds(),
        "digests": dumps(digests),
        "wines": list(wine_ids),
    }
    rows = run(OPEN, parameters).fetchall()
    reserved_keys, body_id, is_api_arrival_due = rows[0][:3]
    return OpenRequest(
        reservation=idempotency.read_reservation(request, batches, digests, set(reserved_keys)),
        locked=store.read_locked(row[3:] for row in rows),
        attributes={**request.attributes, raw_requests.ATTRIBUTE: str(body_id)},
        is_api_arrival_due=is_api_arrival_due,
    )
