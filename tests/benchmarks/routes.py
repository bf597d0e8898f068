"""Routes for the benchmarks: a no-op, the product's price history, and three subscriptions for one event."""

from collections.abc import Sequence

from jobs.messages import Message
from jobs.subscriptions import Route
from pricing.events import PRICE_CHANGED
from pricing.history import price_history
from tests.benchmarks.peers.counting import seen_many


def nothing(messages: Sequence[Message]) -> None:
    """Does nothing, like the jobs of the other systems' benchmarks."""
    seen_many(len(messages), (message.body["i"] for message in messages))


def append(messages: Sequence[Message]) -> None:
    seen_many(len(messages), ())
    price_history.append(messages)


ROUTES = [
    Route("noop", ("bench.noop",), nothing, ordered=True, batch=500),
    Route("price-history", (PRICE_CHANGED,), append, ordered=True, batch=500),
    *(Route(f"fan-out-{number}", ("bench.fan_out",), nothing, ordered=True) for number in (1, 2, 3)),
]
