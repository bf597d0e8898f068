"""Groups the consumers that share subscriptions, and runs their threads."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable

from jobs.conf import settings
from jobs.queue import Partition
from jobs.queue.declared import ensure_subscriptions
from jobs.subscriptions import External, Route, load_routes
from jobs.worker import consumers
from jobs.worker.consumers import Consumer, Host
from jobs.worker.external.consumer import ExternalConsumer
from jobs.worker.partitions import PartitionTracker
from jobs.worker.poller import Poller
from jobs.worker.transactional.consumer import TransactionalConsumer

SLOW_SECONDS = 1.0  # a consumer that is in a handler for longer does not count as available to other subscriptions


class ConsumerGroup:
    """The consumers of all subscriptions with effects in Postgres, or of one with external side effects."""

    def __init__(self, subscriptions: dict[int, Route], count: int, host: Host) -> None:
        promises = {pk: route.promise or settings.ALERT_PROMISE for pk, route in subscriptions.items()}
        self.partitions = PartitionTracker({pk: promise.total_seconds() for pk, promise in promises.items()})
        self.poller = Poller(self.partitions, subscriptions)
        self.subscriptions = subscriptions
        self.host = host
        (first, *_) = subscriptions.values()
        self.is_external = isinstance(first.handler, External)
        self.consumers: list[Consumer] = (
            [ExternalConsumer(self.poller, first, host)]
            if self.is_external
            else [TransactionalConsumer(self.poller, host) for _ in range(count)]
        )
        self.threads: dict[Consumer, threading.Thread] = {}  # with those of spare consumers
        self._applied_by_spares = 0

    def start(self, worker_number: int) -> None:
        self.poller.worker_number = worker_number
        # Only one group reads the whole table. External effects have far fewer deliveries to skip.
        self.poller.needs_starting_marks = not self.is_external
        for consumer in self.consumers:
            self._start(consumer, lambda: True)

    def _start(self, consumer: Consumer, is_needed: Callable[[], bool]) -> None:
        name = f"consumer-{len(self.threads)}"
        thread = threading.Thread(target=consumers.run, args=(consumer, self.host, is_needed), name=name, daemon=True)
        self.threads = {**self.threads, consumer: thread}  # a new one, as other threads read it
        thread.start()

    def adjust_spares(self) -> None:
        """Adds a consumer for the other subscriptions if slow handlers occupy all.

        It ends when another is free again.
        """
        ended = [each for each, thread in self.threads.items() if each not in self.consumers and not thread.is_alive()]
        self._applied_by_spares += sum(spare.applied for spare in ended)
        self.threads = {consumer: thread for consumer, thread in self.threads.items() if consumer not in ended}
        occupied = list(self.threads)
        if _are_slow(occupied) and self.subscriptions.keys() - self.partitions.served() and not self.is_external:
            self._start(TransactionalConsumer(self.poller, self.host, is_spare=True), lambda: _are_slow(occupied))

    def close(self) -> None:
        """Ends the idle threads and children of external side effects."""
        for consumer in self.consumers:
            if isinstance(consumer, ExternalConsumer):
                consumer.executor.close()

    def has_lost_consumer(self) -> bool:
        return not all(self.threads[consumer].is_alive() for consumer in self.consumers)

    def mark_ready(self, partitions: Iterable[Partition]) -> None:
        self.partitions.mark_ready(p for p in partitions if p.subscription in self.subscriptions)

    def stop_cancelled(self, event_id: str) -> None:
        for consumer in self.consumers:
            if isinstance(consumer, ExternalConsumer):
                consumer.executor.stop_cancelled(event_id)

    @property
    def applied(self) -> int:
        return self._applied_by_spares + sum(consumer.applied for consumer in {*self.consumers, *self.threads})


def _are_slow(some: list[Consumer]) -> bool:
    return all(consumer.activity.seconds_in_handler() > SLOW_SECONDS for consumer in some)


def groups(names: Iterable[str] | None, count: int, host: Host) -> list[ConsumerGroup]:
    """Returns the consumers for these subscriptions, by default for all. Raises KeyError for an unknown name."""
    return _group(_choose_routes(names), count, host)


def groups_for_drain(names: Iterable[str] | None, host: Host) -> tuple[list[ConsumerGroup], list[ConsumerGroup]]:
    """Returns groups as `groups` does, with one consumer each. The second list has the routes that are drained last."""
    chosen = _choose_routes(names)
    first = {pk: route for pk, route in chosen.items() if not route.drains_last}
    last = {pk: route for pk, route in chosen.items() if route.drains_last}
    return _group(first, 1, host), _group(last, 1, host)


def _choose_routes(names: Iterable[str] | None) -> dict[int, Route]:
    routes = load_routes()
    ids = ensure_subscriptions()
    return {ids[name]: routes[name] for name in (names or routes)}


def _group(routes: dict[int, Route], count: int, host: Host) -> list[ConsumerGroup]:
    effects = {pk: route for pk, route in routes.items() if not isinstance(route.handler, External)}
    externals = [{pk: route} for pk, route in routes.items() if isinstance(route.handler, External)]
    return [ConsumerGroup(subscriptions, count, host) for subscriptions in [effects, *externals] if subscriptions]
