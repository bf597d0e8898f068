"""Simulates merchants that send prices to the feed, and counts what the feed responds. Imports no Django.

Prices change one by one at random times, and every few seconds a merchant refreshes its whole catalogue.
"""

from __future__ import annotations

import http.client
import itertools
import json
import queue
import random
import secrets
import threading
import time
from collections import deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from winecellar.demo.data.market import Market, Quote

# --- The connection to the feed ---------------------------------------------------------------------------------

PATH = "/feeds/v1/price-changes"
TIMEOUT_SECONDS = 10.0


@dataclass(frozen=True, slots=True)
class SentPrice:
    """A wine's price from `occurred_at` on."""

    wine_id: str
    price_usd: Decimal
    occurred_at: datetime

    def as_json(self) -> dict[str, str]:
        return {
            "wine_id": self.wine_id,
            "price": f"{self.price_usd:.2f}",
            "currency": "USD",
            "occurred_at": self.occurred_at.astimezone(UTC).isoformat().replace("+00:00", "Z"),
        }


@dataclass(frozen=True, slots=True)
class FeedResponse:
    """A complete response. `retry_after` is in seconds."""

    status: int
    body: dict[str, Any]
    received_at: datetime
    retry_after: float

    @property
    def is_accepted(self) -> bool:
        return self.status == 202

    @property
    def is_temporary_error(self) -> bool:
        return self.status in {429, 503}

    @property
    def error(self) -> str:
        error = self.body.get("error", {})
        return f"{self.status} {error.get('code', '')} {error.get('field') or ''}: {error.get('message', '')}"


def write_body(prices: Sequence[SentPrice]) -> bytes:
    """Writes a single price as an object and several as a list of observations."""
    rows = [price.as_json() for price in prices]
    return json.dumps(rows[0] if len(rows) == 1 else {"observations": rows}).encode()


class FeedClient:
    """Keeps one connection with one feed key open. Not thread-safe."""

    def __init__(self, *, host: str, port: int, key: str) -> None:
        self._connection = http.client.HTTPConnection(host, port, timeout=TIMEOUT_SECONDS)
        self._key = key

    def post(self, body: bytes, *, idempotency_key: str) -> FeedResponse:
        """Sends one request without retrying. Raises OSError if the outcome is unknown."""
        headers = {
            "Authorization": f"Bearer {self._key}",
            "Content-Type": "application/json",
            "Idempotency-Key": idempotency_key,
        }
        try:
            self._connection.request("POST", PATH, body, headers)
            response = self._connection.getresponse()
            content = response.read()
        except http.client.HTTPException as error:
            self._connection.close()
            raise ConnectionError(f"no complete response: {error!r}") from error
        except OSError:
            self._connection.close()
            raise
        received_at = datetime.now(UTC)
        retry_after = response.headers.get("Retry-After", "")
        seconds = float(retry_after) if retry_after.isdigit() else 1.0
        return FeedResponse(response.status, _parse_object(content), received_at, seconds)

    def close(self) -> None:
        self._connection.close()


def _parse_object(content: bytes) -> dict[str, Any]:
    try:
        body = json.loads(content)
    except ValueError:
        return {}
    return body if isinstance(body, dict) else {}


# --- Results ----------------------------------------------------------------------------------------------------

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


# --- A merchant: a thread that sends one request at a time ------------------------------------------------------

# It batches the prices that wait. After a lost response, a 429 or a 503 it repeats the request with the same
# idempotency key. It also repeats some requests after a successful response: the feed must recognise the duplicates.
MAX_BATCH = 200
DUPLICATE_EVERY = 12  # requests
RETRY_SECONDS = 0.5  # after a lost response


class SimulatedMerchant(threading.Thread):
    """Sends one merchant's prices. `finish` lets it send what it has; `abandon` ends it after the current request."""

    def __init__(self, *, merchant_id: str, client: FeedClient, counters: TrafficCounters, run_id: str) -> None:
        super().__init__(name=merchant_id, daemon=True)
        self.merchant_id = merchant_id
        self._client = client
        self._counters = counters
        self._run_id = run_id
        self._queue: queue.SimpleQueue[Sequence[QueuedQuote] | None] = queue.SimpleQueue()
        self._abandoned = threading.Event()
        self._requests = 0

    def send(self, quotes: Sequence[QueuedQuote]) -> None:
        self._queue.put(quotes)

    def finish(self) -> None:
        self._queue.put(None)

    def abandon(self) -> None:
        self._abandoned.set()
        self.finish()

    def run(self) -> None:
        finished = False
        while not finished:
            quotes, finished = self._take_queued()
            for start in range(0, len(quotes), MAX_BATCH):
                self._send_batch(quotes[start : start + MAX_BATCH])
        self._client.close()

    def _take_queued(self) -> tuple[list[QueuedQuote], bool]:
        """Waits for quotes and returns all that are queued, and whether these are the last."""
        quotes: list[QueuedQuote] = []
        while True:
            try:
                more = self._queue.get(block=not quotes)
            except queue.Empty:
                return quotes, False
            if more is None:
                return quotes, True
            quotes += more

    def _send_batch(self, batch: Sequence[QueuedQuote]) -> None:
        self._requests += 1
        key = f"{self._run_id}-{self.merchant_id}-{self._requests}"
        body = write_body([SentPrice(queued.quote.wine_id, queued.quote.new, queued.occurred_at) for queued in batch])
        self._counters.add(sent=len(batch))
        response = self._post(body, key)
        if response is None:
            return
        if not response.is_accepted:
            self._counters.errors.append(f"{self.merchant_id}: {response.error}")
            self._counters.add(refused=len(batch))
            return
        self._counters.add_batch(_match_results(self.merchant_id, batch, response))
        if self._requests % DUPLICATE_EVERY == 1 and (again := self._post(body, key)):
            is_same = again.is_accepted and again.body.get("results") == response.body.get("results")
            self._counters.add(retries=1, duplicates=int(is_same and again.body.get("duplicate") is True))

    def _post(self, body: bytes, key: str) -> FeedResponse | None:
        """Sends a request until there is a response; returns None if abandoned before."""
        while not self._abandoned.is_set():
            try:
                response = self._client.post(body, idempotency_key=key)
            except OSError:
                self._counters.add(lost_answers=1)
                self._abandoned.wait(RETRY_SECONDS)
                continue
            if not response.is_temporary_error:
                return response
            self._counters.add(waits=1)
            self._abandoned.wait(response.retry_after)
        return None


def _match_results(merchant_id: str, batch: Sequence[QueuedQuote], response: FeedResponse) -> AcceptedBatch:
    """Pairs the request's prices with the response's results, which have the same order."""
    prices = tuple(
        AcceptedQuote(queued.quote, result.get("event_id") if result["applied"] else None, result.get("reason"))
        for queued, result in zip(batch, response.body["results"], strict=True)
    )
    return AcceptedBatch(merchant_id, prices, response.received_at, nightly=any(queued.nightly for queued in batch))


# --- The market -------------------------------------------------------------------------------------------------

FIRST_NIGHT, SECONDS_BETWEEN_NIGHTS = 5.0, 12.0
MAX_SLEEP = 0.2
# The demo opens with a promotion of the wine and the merchant that the course uses as its example.
FIRST_PROMOTION = ("wn_4417", "mch_082")


class TrafficGenerator(threading.Thread):
    """Generates price changes for the merchants.

    `rate` is the number of single price changes per second, over all merchants.
    """

    def __init__(
        self, *, market: Market, seed: int, rate: float, clients: Mapping[str, FeedClient], counters: TrafficCounters
    ) -> None:
        super().__init__(name="market", daemon=True)
        self._market = market
        self._random = random.Random(seed)
        self._rate = rate
        run_id = f"demo-{secrets.token_hex(6)}"
        self._merchants = {
            merchant_id: SimulatedMerchant(merchant_id=merchant_id, client=client, counters=counters, run_id=run_id)
            for merchant_id, client in clients.items()
        }
        self._stopped = threading.Event()

    def run(self) -> None:
        for merchant in self._merchants.values():
            merchant.start()
        self._generate()
        for merchant in self._merchants.values():
            merchant.finish()
        for merchant in self._merchants.values():
            merchant.join()

    def finish(self) -> None:
        """Generates no more prices. The thread ends once every price has a response."""
        self._stopped.set()

    def abandon(self) -> None:
        """Stops without waiting for responses."""
        self._stopped.set()
        for merchant in self._merchants.values():
            merchant.abandon()

    def _generate(self) -> None:
        started_at = time.monotonic()
        if FIRST_PROMOTION[1] in self._merchants:
            self._send([self._market.promote(*FIRST_PROMOTION)])
        next_change, next_night = started_at, started_at + FIRST_NIGHT
        nightly_merchants = itertools.cycle(self._merchants)
        while not self._stopped.is_set():
            now = time.monotonic()
            if now >= next_night:
                self._send(self._market.refresh(next(nightly_merchants)), nightly=True)
                next_night += SECONDS_BETWEEN_NIGHTS
            if now >= next_change:
                self._send([self._market.next_change()])
                next_change += self._random.expovariate(self._rate)
            self._stopped.wait(min(max(min(next_change, next_night) - time.monotonic(), 0.0), MAX_SLEEP))

    def _send(self, quotes: Sequence[Quote], *, nightly: bool = False) -> None:
        """Sends the quotes, which are all of one merchant."""
        if quotes:
            now = datetime.now(UTC)
            self._merchants[quotes[0].merchant_id].send([QueuedQuote(quote, now, nightly) for quote in quotes])
