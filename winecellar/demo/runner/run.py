"""Runs the demo: starts the site, sends prices, shows them with the alert emails, and verifies the result."""

from __future__ import annotations

import secrets
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from django.conf import settings
from django.db import connection

from pricing.feeds.credentials import TooManyKeysError
from pricing.following.sources import services
from pricing.models import PriceSource
from winecellar import embedded_postgres
from winecellar.cellars.photos import reader
from winecellar.demo.data import catalogue
from winecellar.demo.data.market import Market
from winecellar.demo.label import SAMPLE_LABEL, draw_label
from winecellar.demo.report import queries, verify
from winecellar.demo.report.terminal import Screen, TerminalOutput, create_screen, format_batch, format_email
from winecellar.demo.runner import startup
from winecellar.demo.runner.processes import SiteExitedError, SiteProcess, lock_folder
from winecellar.demo.runner.signals import StopRequest, StopRequestedError, Waiting
from winecellar.demo.runner.startup import NotReadyError, Site, SiteStarter
from winecellar.demo.stubs.mail_store import MailLog, ReceivedEmail
from winecellar.demo.traffic import SECONDS_BETWEEN_NIGHTS, FeedClient, TrafficCounters, TrafficGenerator

SUCCEEDED, FAILED, CANNOT_START, INTERRUPTED = 0, 1, 2, 130  # exit codes
DRAIN_SECONDS = 60.0
FRAME_SECONDS = 0.2
SECONDS_BETWEEN_CHECKS = 30.0  # of the followed shop, which is otherwise checked once a day


@dataclass(frozen=True)
class Options:
    """The options of a demo run.

    `seconds` None: until Ctrl-C. `seed` None: random. `rate`: single price changes per second.
    """

    port: int
    seconds: float | None
    seed: int | None
    rate: float
    use_email_api: bool = False


def run(options: Options, stop: StopRequest) -> int:
    """Runs the demo and returns the exit code."""
    output = TerminalOutput()
    folder = embedded_postgres.site_folder()
    with lock_folder(folder) as lock:
        if lock is None:
            output.print("A demo is already running here. Stop it first with Ctrl-C.")
            return CANNOT_START
        if not startup.is_port_free(options.port):
            other = startup.find_free_port(options.port) or "…"
            is_checkout = embedded_postgres.is_checkout()
            command = f"make demo PORT={other}" if is_checkout else f"winecellar demo --port {other}"
            output.print(f"Port {options.port} is in use. Choose another one: {command}")
            return CANNOT_START
        return Demo(options, stop, output, SiteProcess(folder, lock)).run()


class Demo:
    """One run of the demo."""

    def __init__(self, options: Options, stop: StopRequest, output: TerminalOutput, process: SiteProcess) -> None:
        self._options, self._stop, self._output, self._process = options, stop, output, process
        self._seed = secrets.randbelow(1_000_000) if options.seed is None else options.seed
        self._waiting = Waiting(stop, process)
        self._counters = TrafficCounters()
        self._emails: list[ReceivedEmail] = []
        self._early_emails: list[ReceivedEmail] = []
        self._matched_at: dict[str, datetime] = {}  # by event id
        self._mail_log = MailLog(process.folder / "mail.jsonl")
        self._screen: Screen | None = None
        self._traffic: TrafficGenerator | None = None
        self._check_shop_at = 0.0

    def run(self) -> int:
        """Returns the exit code. Ends everything that was started, whatever happens."""
        try:
            return self._run()
        except StopRequestedError:
            self._close_screen()
            if self._traffic is None or self._options.seconds:
                return INTERRUPTED
            self._output.print()  # Ctrl-C is the regular end of a demo without --seconds
            self._output.print(verify.format_totals(self._counters.totals, len(self._emails)))
            return SUCCEEDED
        except (SiteExitedError, NotReadyError, TooManyKeysError) as error:
            self._close_screen()
            self._output.print(f"\n{error}")
            return FAILED
        finally:
            self._close_screen()
            self._stop_everything()

    def _run(self) -> int:
        self._output.print("winecellar demo", "bold")
        self._output.print()
        with self._output.console.status("Starting …"):
            starter = SiteStarter(self._process, self._waiting, self._output.print_field)
            site = starter.start(port=self._options.port, use_email_api=self._options.use_email_api)
        before = queries.take_snapshot()
        self._introduce(site)
        self._mail_log.read_new()  # skips the emails of the alerts' first checks
        started_at = time.monotonic()
        self._send_prices(site)
        seconds = time.monotonic() - started_at
        is_drained = self._waiting.until(self._is_drained, seconds=DRAIN_SECONDS)
        self._show_news()
        self._close_screen()
        return self._report(before, seconds, 0 if is_drained else queries.pending_deliveries())

    def _introduce(self, site: Site) -> None:
        collector, operator = catalogue.COLLECTOR, catalogue.OPERATOR
        root, logs = embedded_postgres.ROOT, self._process.folder
        self._output.print()
        self._output.print_field("Website", site.address)
        self._output.print_field("Sign in as", f"{collector.email}, password {collector.password}")
        self._output.print_field("Admin", f"{site.address}/admin/")
        self._output.print_field("Admin sign-in", f"{operator.email}, password {operator.password}")
        self._output.print_field("Mailbox", site.mail_address)
        shown_logs = logs.relative_to(root) if logs.is_relative_to(root) else logs
        self._output.print_field("Logs", f"{shown_logs}/")
        if reader.IS_INSTALLED:
            draw_label(SAMPLE_LABEL).save(logs / "label.jpg")
            self._output.print_field("Camera button", f"sign in, and try it with {shown_logs}/label.jpg")
        self._output.print()
        self._output.print(
            f"  {len(catalogue.MERCHANTS)} merchants send prices now, in dollars, pounds and euros. "
            f"Every {SECONDS_BETWEEN_NIGHTS:.0f} s, one of them sends its whole price list."
        )
        self._output.print(
            f"  Another shop sends us nothing. We follow it, and read its prices every {SECONDS_BETWEEN_CHECKS:.0f} s."
        )
        self._output.print("  Prices that arrive together give each person one email, which waits for all of them.")
        self._output.print("  The time next to an alert is how long the email took after the price arrived.")
        self._output.print()

    def _send_prices(self, site: Site) -> None:
        """Sends and shows prices for the time of the options."""
        self._traffic = TrafficGenerator(
            market=Market(seed=self._seed, listings=queries.current_listings(), endings=catalogue.PRICE_ENDINGS),
            seed=self._seed,
            rate=self._options.rate,
            clients={
                merchant_id: FeedClient(host=startup.HOST, port=site.port, key=key)
                for merchant_id, key in site.feed_keys.items()
            },
            counters=self._counters,
        )
        self._screen = create_screen(self._output)
        self._traffic.start()
        self._check_shop_at = time.monotonic() + SECONDS_BETWEEN_CHECKS
        seconds = self._options.seconds or float("inf")
        self._waiting.until(lambda: self._run_frame(site), seconds=seconds, interval=FRAME_SECONDS)
        self._traffic.finish()

    def _run_frame(self, site: Site) -> bool:
        """Returns False, so that `Waiting.until` goes on."""
        self._check_shop(site)
        self._show_news()
        if self._options.seconds:  # only such a run is verified
            queries.note_matched_events(self._matched_at)
        return False

    def _check_shop(self, site: Site) -> None:
        """Queues a check of the followed shop when one is due."""
        if time.monotonic() >= self._check_shop_at:
            self._check_shop_at += SECONDS_BETWEEN_CHECKS
            services.check_now(source=PriceSource(pk=site.shop))

    def _is_drained(self) -> bool:
        """Returns whether every price has a response and no delivery is pending."""
        self._show_news()
        return self._traffic is not None and not self._traffic.is_alive() and queries.pending_deliveries() == 0

    def _show_news(self) -> None:
        """Shows new prices and emails."""
        new_emails = self._mail_log.read_new()
        self._emails += new_emails
        batches = self._counters.take_new_batches()
        # An email can arrive before the merchant has read the 202. It is shown with the next frame.
        early = [email for email in new_emails if self._counters.accepted_at(email.event_id) is None]
        ready = [*self._early_emails, *(email for email in new_emails if email not in early)]
        self._early_emails = early
        if self._screen:
            prices = [line for batch in batches for line in format_batch(batch)]
            emails = [format_email(email, self._counters.accepted_at(email.event_id)) for email in ready]
            self._screen.show(prices, emails, self._counters.totals, len(self._emails))

    def _report(self, before: queries.SiteSnapshot, seconds: float, pending_deliveries: int) -> int:
        """Prints the statistics and whether every expected email arrived. Returns the exit code."""
        accepted = self._counters.accepted()
        statistics = verify.RunStatistics(
            seconds=seconds,
            seed=self._seed,
            totals=self._counters.totals,
            acked=queries.acked_since(before.at),
            emails=len(self._emails),
            latencies=verify.latencies(self._emails, {event_id: at for event_id, (_, at) in accepted.items()}),
            pending_deliveries=pending_deliveries,
            dead_letters=queries.dead_letters_since(before.at),
            errors=list(self._counters.errors),
        )
        result = verify_run(before, acknowledged=accepted, matched_at=self._matched_at, emails=self._emails)
        self._output.print()
        for line in verify.format_statistics(statistics):
            self._output.print(line)
        is_success, lines = verify.format_verdict(statistics, result, before.alert_names, accepted)
        self._output.print()
        for line in lines:
            self._output.print(line, "bold green" if is_success else "bold red")
        return SUCCEEDED if is_success else FAILED

    def _close_screen(self) -> None:
        if self._screen:
            self._screen.close()
            self._screen = None

    def _stop_everything(self) -> None:
        if self._traffic:
            self._traffic.abandon()
        connection.close()
        try:
            self._output.print("\nStopping …", "dim")
        finally:  # also if the output is a closed pipe
            self._process.stop(may_wait=lambda: not self._stop.urgent)
        self._output.print("Stopped.", "dim")


def verify_run(
    before: queries.SiteSnapshot,
    *,
    acknowledged: Collection[str],
    matched_at: Mapping[str, datetime],
    emails: Sequence[ReceivedEmail],
) -> verify.VerificationResult:
    """Reads what happened since the snapshot and compares it with the emails received."""
    return verify.verify_emails(
        alerts=queries.unchanged_alerts(before),
        prices=before.prices,
        acknowledged=acknowledged,
        published=queries.price_events_since(before.at, matched_at),
        recorded=queries.notifications_since(before.at),
        further_fall=settings.ALERT_FURTHER_FALL,
        emails=emails,
    )
