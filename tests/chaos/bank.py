"""Runs the simulated payment provider (winecellar/demo/stubs/payments_api.py) for the chaos tests, in its own process.

Its customers and cards exist from the beginning, pending payments end after a while, and webhooks arrive late, twice
and in any order. It keeps its data for the whole run. `Payments` starts it and sends commands to its standard input,
one per line: how to behave (scripts.py), or to repeat the last webhooks. It ends when its input closes.
"""

from __future__ import annotations

import argparse
import heapq
import json
import random
import signal
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from tests.helpers.purchases.bank import SteeredBank
from winecellar.demo.stubs.payments_api import PaymentServer, ResponseScript, sign_event
from winecellar.demo.stubs.payments_bank import Document
from winecellar.demo.stubs.scripts import OK, Behaviour, PaymentScript
from winecellar.embedded_postgres import ROOT

SECRET = "whsec_chaos"
LATE_SECONDS = 1.0  # the longest delay of a webhook; the first may arrive before the response
TWICE = 0.2  # the share of webhooks that are sent twice
LONGEST_WAIT = 5.0  # between two tries of a webhook
REMEMBERED = 40  # webhooks that can be repeated
PENDING_SECONDS = 3.0
NO, COMES_BACK = 0.25, 0.1  # shares of pending payments that are declined, and of successful refunds that are returned
DISPUTED, LOST = 0.15, 0.5  # shares of charges that are disputed, and of disputes that are lost


def customer(number: int) -> tuple[str, str]:
    """Returns the ids of a user's customer and card."""
    return f"cus_{number}", f"pm_{number}"


def decline_code(number: int) -> str:
    """Returns the decline code of a user's card; a few cards are always declined."""
    return {13: "expired_card", 14: "insufficient_funds"}.get(number % 15, "")


class ChaosWebhooks:
    """Posts each event within a second until it is accepted: in any order, some twice, to alternating web servers."""

    def __init__(self, addresses: Sequence[str], source: random.Random) -> None:
        self._addresses, self._source = addresses, source
        self._due: list[tuple[float, int, int, Document]] = []  # when, number, tries, event
        self._last: list[Document] = []
        self._changed = threading.Condition()
        self._number = self._under_way = 0
        threading.Thread(target=self._run, daemon=True).start()

    def __call__(self, event: Document) -> None:
        with self._changed:
            self._last = [*self._last[1 - REMEMBERED :], event]
            for _ in range(2 if self._source.random() < TWICE else 1):
                self._put(event)

    def again(self) -> None:
        """Sends the last events again, twice each."""
        with self._changed:
            for event in self._last * 2:
                self._put(event)

    def waiting(self) -> int:
        with self._changed:
            return len(self._due) + self._under_way

    def _put(self, event: Document, *, tries: int = 0) -> None:
        wait = min(self._source.random() * LATE_SECONDS * 2**tries, LONGEST_WAIT)
        self._number += 1
        heapq.heappush(self._due, (time.monotonic() + wait, self._number, tries, event))
        self._changed.notify()

    def _run(self) -> None:
        with ThreadPoolExecutor(8) as pool:
            while True:
                with self._changed:
                    wait = self._due[0][0] - time.monotonic() if self._due else None
                    if wait is None or wait > 0:
                        self._changed.wait(wait)
                        continue
                    _, number, tries, event = heapq.heappop(self._due)
                    self._under_way += 1
                pool.submit(self._post, number, tries, event)

    def _post(self, number: int, tries: int, event: Document) -> None:
        body, signature = sign_event(event, SECRET)
        headers = {"Content-Type": "application/json", "Stripe-Signature": signature}
        address = self._addresses[(number + tries) % len(self._addresses)]
        taken = False
        with suppress(OSError):  # a status above 400 is one too
            urllib.request.urlopen(urllib.request.Request(address, body, headers), timeout=10).close()
            taken = True
        with self._changed:
            self._under_way -= 1
            if not taken:
                self._put(event, tries=min(tries + 1, 5))


class ScriptSequence:
    """Returns behaviours of the first script, then of the second. Thread-safe."""

    def __init__(self) -> None:
        self.first: ResponseScript = PaymentScript()
        self.then: ResponseScript = PaymentScript()

    def next(self, request: str) -> Behaviour:
        found = self.first.next(request)
        return found if found is not OK else self.then.next(request)


class BankSimulation:
    """Simulates the buyers' banks: they accept or decline pending payments, return refunds, and dispute charges."""

    def __init__(self, bank: SteeredBank, source: random.Random) -> None:
        self._bank, self._source = bank, source
        self._since: dict[str, float] = {}  # when each was first seen pending
        self._sure: set[str] = set()  # refunds and charges that no longer change
        self.calm = False  # from now on everything succeeds

    def look(self) -> None:
        with self._bank.lock:
            for pk in [pk for pk, each in self._bank.intents.items() if each["status"] == "processing"]:
                if self._is_over(pk):
                    self._bank.fail(pk, "card_declined") if self._happens(NO) else self._bank.succeed(pk)
            for pk, refund in list(self._bank.refunds.items()):
                if refund["status"] == "pending" and self._is_over(pk):
                    self._sure.add(pk)
                    self._bank.end_refund(pk, "failed" if self._happens(NO) else "succeeded")
                elif refund["status"] == "succeeded" and pk not in self._sure and self._is_over(pk):
                    self._sure.add(pk)
                    if self._happens(COMES_BACK):
                        self._bank.end_refund(pk, "failed")
            for pk in self._undecided_charges():
                self._dispute(pk)

    def _undecided_charges(self) -> list[str]:
        return [pk for pk, each in self._bank.intents.items() if each["amount_received"] and pk not in self._sure]

    def _dispute(self, pk: str) -> None:
        if dispute := self._bank.disputes.get(pk):
            if self._is_over(dispute["id"]):
                self._sure.add(pk)
                self._bank.dispute(pk, "lost" if self._happens(LOST) else "won")
        elif not self._bank.intents[pk]["latest_charge"]["refunds"]["data"] and self._happens(DISPUTED):
            self._bank.dispute(pk, "needs_response")
        else:
            self._sure.add(pk)

    def waiting(self) -> int:
        """Counts the payments, refunds and disputes that can still change."""
        with self._bank.lock:
            refunds = [pk for pk, each in self._bank.refunds.items() if each["status"] != "failed"]
            pending = sum(each["status"] == "processing" for each in self._bank.intents.values())
            return pending + len(self._undecided_charges()) + sum(pk not in self._sure for pk in refunds)

    def _is_over(self, pk: str) -> bool:
        return time.monotonic() - self._since.setdefault(pk, time.monotonic()) > PENDING_SECONDS

    def _happens(self, share: float) -> bool:
        return not self.calm and self._source.random() < share


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.chaos.bank", description=__doc__)
    parser.add_argument("--log", type=Path, required=True)
    parser.add_argument("--people", type=int, required=True)
    parser.add_argument("--report-to", nargs="+", required=True)
    parser.add_argument("--seed", default="")
    chosen = parser.parse_args()
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    reports = ChaosWebhooks(chosen.report_to, random.Random(f"{chosen.seed}:reports"))
    bank = SteeredBank(chosen.log, on_event=reports)
    for number in range(chosen.people):
        owner, card = customer(number)
        bank.customers[owner] = {"id": owner}
        bank.cards[card] = {"id": card, "customer": owner, "declines": decline_code(number)}
    banks = BankSimulation(bank, random.Random(f"{chosen.seed}:banks"))
    scripts = ScriptSequence()
    server = PaymentServer(0, bank, scripts).start()
    print(json.dumps({"url": server.url}), flush=True)
    threading.Thread(target=_poll, args=(banks,), daemon=True).start()
    for line in sys.stdin:
        command, _, rest = line.strip().partition(" ")
        match command:
            case "script":
                scripts.then = PaymentScript(rest)
            case "first":
                scripts.first = PaymentScript(rest)
            case "calm":
                scripts.first = scripts.then = PaymentScript()
                banks.calm = True
            case "again":
                reports.again()
            case "waiting":
                print(reports.waiting() + banks.waiting(), flush=True)


def _poll(banks: BankSimulation) -> None:
    while True:
        time.sleep(0.2)
        banks.look()


class Payments:
    """The provider's process. `log` has its ledger."""

    def __init__(self, folder: Path, *, people: int, ports: Sequence[int], seed: str) -> None:
        self.log = folder / "money.jsonl"
        self._lock = threading.Lock()
        addresses = [f"http://127.0.0.1:{port}/payments/reports" for port in ports]
        command = ["-m", "tests.chaos.bank", "--log", str(self.log), "--people", str(people), "--seed", seed]
        with (folder / "payments.log").open("ab") as log:
            self.process = subprocess.Popen(
                [sys.executable, *command, "--report-to", *addresses],
                cwd=ROOT,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
                start_new_session=True,
            )
        assert self.process.stdout is not None
        self.url = str(json.loads(self.process.stdout.readline())["url"])

    def send_command(self, line: str) -> None:
        with self._lock:
            self._write(line)

    def waiting(self) -> int:
        """Counts the webhooks that are not accepted yet, and the payments and refunds that can still change."""
        with self._lock:
            self._write("waiting")
            assert self.process.stdout is not None
            return int(self.process.stdout.readline())

    def stop(self) -> None:
        self.process.send_signal(signal.SIGCONT)
        self.process.terminate()
        self.process.wait()

    def _write(self, line: str) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(f"{line}\n")
        self.process.stdin.flush()


if __name__ == "__main__":
    main()
