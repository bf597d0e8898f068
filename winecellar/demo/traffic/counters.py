"""Counts what the feed responds."""

from __future__ import annotations

import threading
from collections import deque
from dataclasses import dataclass, replace
from datetime import datetime

from winecellar.demo.data.market import Quote

MAX_ERRORS = 5


@dataclass(frozen=True, slots=True)
class QueuedQuote:
    """A price that a merchant is about to send.

    `nightly`: part of the refresh of everything that the merchant sells.
    """

    quote: Quote
    occurred_at: datetime
    nightly: bool = False


@dataclass(frozen=True, slots=True)
class AcceptedQuote:
    """A price that the site accepted.

    `event_id` is None and `reason` says why if the price did not change, or was held for review.
    """

    quote: Quote
    event_id: str | None
    reason: str | None


@dataclass(frozen=True, slots=True)
class AcceptedBatch:
    """The prices of one request that got a 202."""

    merchant_id: str
    prices: tuple[AcceptedQuote, ...]
    accepted_at: datetime
    nightly: bool


@dataclass(frozen=True, slots=True)
class Totals:
    """Counts the merchants' requests and prices.

    `retries` are requests repeated after a successful response; `waits` are responses with 429 or 503.
    """

    sent: int = 0
    requests: int = 0
    accepted: int = 0
    unchanged: int = 0
    held: int = 0
    events: int = 0
    retries: int = 0
    duplicates: int = 0
    waits: int = 0
    lost_answers: int = 0
    refused: int = 0


class TrafficCounters:
    """Collects the results of all merchants. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self.totals = Totals()
        self.errors: deque[str] = deque(maxlen=MAX_ERRORS)
        self._new_batches: list[AcceptedBatch] = []
        self._accepted: dict[str, tuple[AcceptedQuote, datetime]] = {}

    def add(self, **counts: int) -> None:
        with self._lock:
            sums = {name: getattr(self.totals, name) + count for name, count in counts.items()}
            self.totals = replace(self.totals, **sums)

    def add_batch(self, batch: AcceptedBatch) -> None:
        events = {price.event_id: (price, batch.accepted_at) for price in batch.prices if price.event_id}
        with self._lock:
            self._accepted.update(events)
            self._new_batches.append(batch)
        self.add(
            requests=1,
            accepted=len(batch.prices),
            events=len(events),
            unchanged=sum(price.reason == "unchanged" for price in batch.prices),
            held=sum(price.reason == "held" for price in batch.prices),
        )

    def take_new_batches(self) -> list[AcceptedBatch]:
        """Returns the batches accepted since the last call."""
        with self._lock:
            batches, self._new_batches = self._new_batches, []
        return batches

    def accepted(self) -> dict[str, tuple[AcceptedQuote, datetime]]:
        """Returns each event id with its price and the time of its 202."""
        with self._lock:
            return dict(self._accepted)

    def accepted_at(self, event_id: str) -> datetime | None:
        _, accepted_at = self._accepted.get(event_id, (None, None))
        return accepted_at
