"""Sends prices at a steady rate to a site with workers, and measures its responses, CPU time and alert emails."""

from __future__ import annotations

import http.client
import json
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from tests.benchmarks import server, site
from tests.benchmarks.process import server_cpu_seconds
from tests.benchmarks.sending import SendResult, Task, send_all
from winecellar.demo.stubs.mail_server import Brownout

PRICES = "/feeds/v1/price-changes"
SENDERS, WINES = 4, 4_000
ALERTS = 80  # one wine in fifty has an alert
PER_SECOND = 50 * 90_000 / 86_400  # 52: the burst that we promise
PROMISE_SECONDS = 300.0
DRAIN_SECONDS = 600.0


def fill() -> list[str]:
    """Creates the site's database. Returns the merchants' feed keys."""
    return site.fill(WINES, ALERTS)


def wines_of(sender: int, senders: int = SENDERS) -> list[str]:
    """Gives each sender its own wines, since waiting for a wine's lock is not measured."""
    return [f"wn_{number}" for number in range(sender, WINES, senders)]


@dataclass(frozen=True)
class RunningSite:
    keys: list[str]
    web: site.WebServer
    workers: list[site.Process]
    mail_log: Path

    def cpu_seconds(self) -> dict[str, float]:
        workers = sum(worker.cpu_seconds() for worker in self.workers)
        return {"web": self.web.process.cpu_seconds(), "worker": workers, "Postgres": server_cpu_seconds()}

    def send(self, rate: float, seconds: float, *, together: int = 1) -> list[SendResult]:
        """Sends this many prices a second, `together` in a request.

        There are two senders for each merchant, so that one waiting for its response does not slow down the others.
        """
        senders = 2 * SENDERS
        tasks = [
            Task(
                port=self.web.port,
                path=PRICES,
                key=self.keys[sender % SENDERS],
                wines=wines_of(sender, senders),
                seconds=seconds,
                rate=rate / senders / together,
                seed=sender,
                together=together,
            )
            for sender in range(senders)
        ]
        return send_all(tasks)

    def reset_prices(self) -> None:
        """Gives every wine a price above all targets, and waits until the workers have handled that."""
        for sender, key in enumerate(self.keys):
            send_price(self.web.port, key, wines_of(sender), "200.00")
        drain()

    def alert_delays(self, sent: Sequence[SendResult]) -> list[float]:
        """Returns the seconds from each 202 to its email. Checks that all emails arrived, and that nothing failed."""
        emails = [json.loads(line) for line in self.mail_log.read_text().splitlines()]
        [(due,)] = server.execute("SELECT count(*) FROM alerts_notification", site.DATABASE)
        [(dead_letters,)] = server.execute("SELECT count(*) FROM jobs_deadletter", site.DATABASE)
        arrived = len({email["message_id"] for email in emails})
        if dead_letters or arrived != due:
            raise RuntimeError(f"{arrived} of {due} emails arrived, and there are {dead_letters} dead letters")
        accepted = {event_id: at for sender in sent for event_id, at in sender.events.items()}
        return [
            datetime.fromisoformat(email["received_at"]).timestamp() - accepted[email["event_id"]] for email in emails
        ]


@contextmanager
def running_site(keys: list[str], *, workers: int = 1, brownouts: Sequence[Brownout] = ()) -> Iterator[RunningSite]:
    """Starts the site's processes, and gives every wine a price, so that all later prices are changes."""
    with tempfile.TemporaryDirectory() as folder:
        mail_log = Path(folder) / "mail.jsonl"
        with (
            site.mail_sink(mail_log, *brownouts) as mail,
            site.web("winecellar.wsgi", PRICES) as web,
            site.workers(workers, mail) as started,
        ):
            running = RunningSite(keys, web, started, mail_log)
            running.reset_prices()
            yield running


def send_price(port: int, key: str, wines: Sequence[str], price: str) -> None:
    """Gives these wines the same price, in one request."""
    seen = {"price": price, "currency": "USD", "occurred_at": datetime.now(UTC).isoformat()}
    body = json.dumps({"observations": [{"wine_id": wine, **seen} for wine in wines]})
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("POST", PRICES, body, {"Authorization": f"Bearer {key}", "Content-Type": "application/json"})
    response = connection.getresponse()
    if response.status != 202:
        raise RuntimeError(response.read().decode())
    connection.close()


def drain() -> float:
    """Waits until the queue is empty. Returns the seconds that it took."""
    began = time.monotonic()
    with server.connect(site.DATABASE) as watcher:
        while (row := watcher.execute("SELECT count(*) FROM jobs_delivery").fetchone()) and row[0]:
            if time.monotonic() > began + DRAIN_SECONDS:
                raise RuntimeError(f"{row[0]} deliveries were left after {DRAIN_SECONDS:.0f} s")
            time.sleep(0.2)
    return time.monotonic() - began


def percentile(values: list[float], part: float) -> float:
    return sorted(values)[min(int(len(values) * part), len(values) - 1)]


def summarize(sent: list[SendResult]) -> dict[str, float]:
    """Returns the number and rate of the requests, and their milliseconds."""
    refused = [text for sender in sent for text in sender.refused]
    if refused:
        raise RuntimeError(f"{len(refused)} requests were refused, such as {refused[0]}")
    latencies = [latency for sender in sent for latency in sender.latencies]
    return {
        "rate": len(latencies) / max(sender.seconds for sender in sent),
        "p50": percentile(latencies, 0.5),
        "p99": percentile(latencies, 0.99),
        "longest": max(latencies),
        "count": len(latencies),
    }


def describe_delays(delays: list[float]) -> str:
    return (
        f"all {len(delays)} emails arrived; from 202 to email p50 {percentile(delays, 0.5):.2f} s, "
        f"p99 {percentile(delays, 0.99):.2f} s, longest {max(delays):.1f} s (promised: {PROMISE_SECONDS:.0f})"
    )
