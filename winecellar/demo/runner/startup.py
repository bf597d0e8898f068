"""Starts the demo's site with simulated email and payment providers, and loads the catalogue."""

from __future__ import annotations

import http.client
import json
import secrets
import socket
from collections.abc import Callable
from dataclasses import dataclass

from django.utils import timezone

from jobs.scheduler.job import load_schedule
from pricing.following.sources import services
from pricing.models import PriceSource
from winecellar import embedded_postgres
from winecellar.demo.data import catalogue
from winecellar.demo.data.load import create_feed_keys, load_catalogue
from winecellar.demo.report.queries import is_alive, pending_deliveries
from winecellar.demo.runner.processes import SiteProcess
from winecellar.demo.runner.signals import Waiting

HOST = "127.0.0.1"
READY_SECONDS = 60.0
TABLES_SECONDS = 300.0  # on a slow and busy machine
MAIL_PORT = 8025  # if it is free
SHOP_PORT = 8026  # preferred, since on another port the shop from an earlier run would count as a different shop
PORTS_TO_TRY = 100
SECONDS_BETWEEN_CHANGES = 3.0  # of our shop's prices


class NotReadyError(Exception):
    """A part of the site was not ready in time. The message has the end of the site's log."""


@dataclass(frozen=True)
class Site:
    """The demo's running site. `feed_keys` are by merchant id. `shop` is the ID of the followed shop."""

    port: int
    address: str
    mail_address: str
    feed_keys: dict[str, str]
    shop: int


class SiteStarter:
    """Reports each step with `report(name, result)`. The caller ends the site, also after an error."""

    def __init__(self, process: SiteProcess, waiting: Waiting, report: Callable[[str, str], None]) -> None:
        self._process, self._waiting, self._report = process, waiting, report

    def start(self, *, port: int, use_email_api: bool) -> Site:
        """Returns once all programs are ready and no delivery is pending.

        Raises NotReadyError, SiteExitedError or StopRequestedError.
        """
        address, mail_address, shop_address = self._start_process(port, use_email_api=use_email_api)
        started_at = timezone.now()
        cluster = embedded_postgres.default()
        self._wait_for("Postgres", cluster.is_running)
        self._report(f"Postgres {cluster.major}", f"in {cluster.data}")
        self.wait_for_web_server(port)
        self._load_catalogue()
        source = follow_demo_shop(shop_address)
        feed_keys = create_feed_keys(now=timezone.now())
        self._wait_for("worker", lambda: pending_deliveries() == 0)
        self._report("Worker", "ready")
        services.follow(source=source, now=timezone.now())
        self._wait_for("worker", lambda: pending_deliveries() == 0)
        self._report("Followed shop", shop_address)
        self._wait_for("scheduler", lambda: is_alive("scheduler", since=started_at))
        self._report("Scheduler", f"runs {len(load_schedule())} jobs")
        self._wait_for("monitor", lambda: is_alive("watchman", since=started_at))
        self._report("Monitor", "checks processes, queue and database")
        return Site(port, address, mail_address, feed_keys, source.pk)

    def wait_for_web_server(self, port: int) -> None:
        """Waits for the web server, which starts once the tables are up to date."""
        self._wait_for("web server", lambda: _is_site_up(port), seconds=TABLES_SECONDS)
        self._report("Web server", f"on port {port}")

    def _start_process(self, port: int, *, use_email_api: bool) -> tuple[str, str, str]:
        """Returns the addresses of the site, the mailbox and the followed shop."""
        address = f"http://{HOST}:{port}"
        smtp_port, api_port, payments_port, *others = choose_free_ports(5)
        mailbox_port, shop_port = (
            usual if is_port_free(usual) else other for usual, other in zip((MAIL_PORT, SHOP_PORT), others, strict=True)
        )
        secret = f"whsec_{secrets.token_hex(16)}"
        logs = [self._process.folder / name for name in ("mail.jsonl", "mail.keys.jsonl", "money.jsonl")]
        for log in logs:
            log.unlink(missing_ok=True)
        mailbox = {"--smtp-port": smtp_port, "--api-port": api_port, "--web-port": mailbox_port, "--log": logs[0]}
        payments = {
            **{"--port": payments_port, "--log": logs[2]},
            **{"--report-to": f"{address}/payments/reports", "--secret": secret},
        }
        shop = {"--port": shop_port, "--changes": SECONDS_BETWEEN_CHANGES}
        email_urls = (f"smtp://{HOST}:{smtp_port}", f"resend://demo@{HOST}:{api_port}/?tls=false")
        self._waiting.check()
        self._process.start(
            "winecellar.demo.runner.site",
            *(
                json.dumps([f"{name}={value}" for name, value in options.items()])
                for options in (mailbox, payments, shop)
            ),
            environment={
                "BIND": f"{HOST}:{port}",
                "PAYMENTS_URL": f"stripe://sk_test_here@{HOST}:{payments_port}?tls=false",
                "PAYMENTS_WEBHOOK_SECRET": secret,
                "SITE_URL": address,
                "EMAIL_URL": email_urls[use_email_api],
                "ALLOWED_PRIVATE_SERVERS": f"{HOST}:{shop_port}",
                "LOG_LEVEL": "INFO",
                "STAFF_NEED_SECOND_FACTOR": "false",
                "ALERT_COOLDOWN_MINUTES": "0",  # prices change much faster than in a real market
            },
        )
        self._report("Mailbox", f"an API on port {api_port}" if use_email_api else f"on port {smtp_port}")
        self._report("Payments", f"a simulated provider on port {payments_port}")
        return address, f"http://{HOST}:{mailbox_port}", f"http://{HOST}:{shop_port}"

    def _load_catalogue(self) -> None:
        self._waiting.check()
        added = load_catalogue(now=timezone.now())
        wines, merchants, offers = len(catalogue.wines()), len(catalogue.MERCHANTS), len(catalogue.listings())
        loaded = f"{added.past_prices:,} past prices loaded" if added.offers else "already loaded"
        self._report("Catalogue", f"{wines} wines, {merchants} merchants, {offers} offers, {loaded}")

    def _wait_for(self, name: str, is_ready: Callable[[], bool], *, seconds: float = READY_SECONDS) -> None:
        if not self._waiting.until(is_ready, seconds=seconds, interval=0.1):
            raise NotReadyError(f"The {name} was not ready after {seconds:.0f} seconds. {self._process.tail()}")


def follow_demo_shop(address: str) -> PriceSource:
    """Queues a check of the demo's shop, and stops following those of earlier runs at other addresses."""
    now = timezone.now()
    for old in PriceSource.objects.filter(address__startswith=f"http://{HOST}:").exclude(address=address):
        services.stop(source=old, now=now)
    source, _ = PriceSource.objects.get_or_create(address=address)
    services.check_now(source=source)
    return source


def _is_site_up(port: int) -> bool:
    """Returns whether our site, and not another one, responds at this port."""
    connection = http.client.HTTPConnection(HOST, port, timeout=5)
    try:
        connection.request("GET", "/")
        response = connection.getresponse()
    except (OSError, http.client.HTTPException):
        return False
    else:
        return response.status < 500 and "X-Request-ID" in response.headers
    finally:
        connection.close()


def is_port_free(port: int) -> bool:
    with socket.socket() as probe:
        # Servers set this too: connections of an earlier run that are still closing do not block the port.
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((HOST, port))
            probe.listen(1)
        except OSError:
            return False
    return True


def choose_free_ports(count: int) -> list[int]:
    probes = [socket.create_server((HOST, 0)) for _ in range(count)]
    ports = [probe.getsockname()[1] for probe in probes]
    for probe in probes:
        probe.close()
    return ports


def find_free_port(after: int) -> int | None:
    """Returns the first free port after this one, if one is near."""
    return next((port for port in range(after + 1, min(after + PORTS_TO_TRY, 65_536)) if is_port_free(port)), None)
