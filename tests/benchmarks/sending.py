"""Sends requests at little cost: open connections in a single process, which times each response.

Imports no Django, so that the process starts quickly.
"""

from __future__ import annotations

import json
import os
import random
import re
import selectors
import socket
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass, field
from datetime import UTC, datetime
from itertools import count
from multiprocessing import get_context
from typing import cast

HEAD = (
    "POST {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n{headers}Content-Type: application/json\r\n"
    "Content-Length: {length}\r\n\r\n"
)


LENGTH = re.compile(rb"(?i)\r\ncontent-length: *(\d+)")
ANSWER_SECONDS = 60.0


@dataclass(frozen=True)
class Task:
    """One sender's work for `seconds`: prices of these wines, `together` in a request, as fast as possible or at `rate`
    requests a second.

    At a rate, the latency begins when the request was due, so that stalls are included.
    """

    port: int
    path: str
    key: str
    wines: Sequence[str]
    seconds: float
    rate: float | None = None
    idempotent: bool = True
    seed: int = 0
    together: int = 1


@dataclass
class SendResult:
    """Latencies in ms. `events`: event id → time of the response, in seconds since 1970."""

    latencies: list[float] = field(default_factory=list)
    events: dict[str, float] = field(default_factory=dict)
    refused: list[str] = field(default_factory=list)
    seconds: float = 0.0


def send_all(tasks: Sequence[Task]) -> list[SendResult]:
    """Runs all tasks at once in a separate process."""
    with ProcessPoolExecutor(1, mp_context=get_context("spawn")) as pool:
        return pool.submit(_send, tasks).result()


class _Client:
    """One connection with at most one request in progress."""

    def __init__(self, task: Task, began: float) -> None:
        self.task, self.began = task, began
        self.sent = SendResult()
        self.requests = _requests(task)
        self.chance = random.Random(task.seed)
        self.connection = socket.create_connection(("127.0.0.1", task.port))
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.due = began
        self.asked: float | None = None  # when the current request was due
        self.received = b""
        self._plan(began)

    def _plan(self, now: float) -> None:
        # Requests start at random times, as in reality.
        self.due = self.due + self.chance.expovariate(self.task.rate) if self.task.rate else now

    def over(self, now: float) -> bool:
        return self.asked is None and max(self.due, now) >= self.began + self.task.seconds

    def ask(self) -> None:
        self.asked, self.received = self.due, b""
        self.connection.sendall(next(self.requests))

    def hear(self) -> None:
        """Reads what has arrived. A response counts once it is complete."""
        data = self.connection.recv(65_536)
        if not data:
            raise ConnectionError("the server hung up")
        self.received += data
        head, found, body = self.received.partition(b"\r\n\r\n")
        if not found or len(body) < int(LENGTH.search(head)[1]):  # type: ignore[index]
            return
        now = time.perf_counter()
        self.sent.latencies.append(1000 * (now - cast(float, self.asked)))
        self.sent.seconds = now - self.began
        self.asked = None
        if (status := int(head[9:12])) != 202:
            self.sent.refused.append(f"{status} {body[:200]!r}")
        elif self.task.rate:  # without a rate the next request follows at once
            self.sent.events.update(dict.fromkeys(json.loads(body)["event_ids"], time.time()))
        self._plan(now)


def _send(tasks: Sequence[Task]) -> list[SendResult]:
    began = time.perf_counter()
    clients = [_Client(task, began) for task in tasks]
    with selectors.DefaultSelector() as selector:
        for client in clients:
            selector.register(client.connection, selectors.EVENT_READ, client)
        while at_work := [client for client in clients if not client.over(now := time.perf_counter())]:
            for client in at_work:
                if client.asked is None and client.due <= now:
                    client.ask()
            next_due = min((client.due for client in at_work if client.asked is None), default=None)
            timeout = ANSWER_SECONDS if next_due is None else max(next_due - time.perf_counter(), 0.0)
            heard = selector.select(timeout)
            if next_due is None and not heard:
                raise TimeoutError(f"no answer within {ANSWER_SECONDS:.0f} s")
            for key, _ in heard:
                key.data.hear()
    for client in clients:
        client.connection.close()
    return [client.sent for client in clients]


def _requests(task: Task) -> Iterator[bytes]:
    """Repeats the wines in order, each time at another price, so that each price is a change."""
    headers = f"Authorization: Bearer {task.key}\r\n" if task.key else ""
    run = os.urandom(6).hex()
    cents = int(run, 16) % 100  # or a run would begin with the prices that the last one left
    for first in count(step=task.together):
        prices = [_price(task.wines, number, cents) for number in range(first, first + task.together)]
        body = prices[0] if task.together == 1 else f'{{"observations": [{", ".join(prices)}]}}'
        named = f"{headers}Idempotency-Key: {run}-{first}\r\n" if task.idempotent else headers
        yield (HEAD.format(path=task.path, headers=named, length=len(body)) + body).encode()


def _price(wines: Sequence[str], number: int, cents: int) -> str:
    turn, place = divmod(number, len(wines))
    return (
        f'{{"wine_id": "{wines[place]}", "price": "{100 - turn % 2}.{(number + cents) % 100:02d}",'
        f' "currency": "USD", "occurred_at": "{datetime.now(UTC).isoformat()}"}}'
    )
