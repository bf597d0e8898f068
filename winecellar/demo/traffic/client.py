"""Sends prices to the feed over one connection."""

from __future__ import annotations

import http.client
import json
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from pricing.terms import PLAIN, Terms

PATH = "/feeds/v1/price-changes"
TIMEOUT_SECONDS = 10.0


@dataclass(frozen=True, slots=True)
class SentPrice:
    """The price of a bottle from `occurred_at` on. `terms` is the key of its Terms."""

    wine_id: str
    price: Decimal
    occurred_at: datetime
    currency: str = "USD"
    terms: str = PLAIN

    def as_json(self) -> dict[str, Any]:
        terms = Terms.parse(self.terms)
        return {
            "wine_id": self.wine_id,
            "price": f"{self.price * terms.bottles:.2f}",
            "currency": self.currency,
            **({"terms": {"basis": terms.basis or "ordinary", "bottles": terms.bottles}} if self.terms else {}),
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
