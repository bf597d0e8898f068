"""Injects the planned faults on time, each in its own thread, so that several overlap."""

from __future__ import annotations

import threading
import time
import traceback
from collections import Counter
from collections.abc import Callable, Sequence

from tests.chaos import faults, payment_faults, steady_faults
from tests.chaos.faults import DONE, NOTHING, FaultContext, NoTargetError
from tests.chaos.plan import FAULT_INTERVALS, Strike
from winecellar.demo.stubs.scripts import EmailScript

HEALING_SECONDS = 180.0
FAULTS = faults.FAULTS | payment_faults.FAULTS | steady_faults.FAULTS
assert set(FAULTS) == set(FAULT_INTERVALS)


class Nemesis:
    """`counts`: strikes that had a target, by fault and by mode. `broken`: errors in the fault injection itself."""

    def __init__(self, context: FaultContext, strikes: Sequence[Strike]) -> None:
        self.context, self.strikes = context, strikes
        self.counts: Counter[str] = Counter()
        self.broken: list[str] = []
        self._threads: list[threading.Thread] = []

    def run(self, seconds: float, on_progress: Callable[[float], None] = lambda left: None) -> None:
        """Injects faults for this time and waits until all have ended. Passes the remaining seconds to `tell`."""
        began = time.monotonic()

        def until(at: float) -> None:
            while (left := began + at - time.monotonic()) > 0:
                on_progress(began + seconds - time.monotonic())
                time.sleep(min(left, 0.5))

        for strike in self.strikes:
            until(strike.at)
            thread = threading.Thread(target=self._strike, args=(strike,), name=strike.fault, daemon=True)
            thread.start()
            self._threads.append(thread)
        until(seconds)
        self.context.stopping.set()
        for thread in self._threads:
            thread.join(HEALING_SECONDS)
            if thread.is_alive():
                self.broken.append(f"{thread.name} did not end")
        self.context.stopping.clear()
        self.context.site.provider.script = EmailScript()
        if self.context.site.payments:
            self.context.site.payments.send_command("calm")

    def _strike(self, strike: Strike) -> None:
        """Repeats the first strike of each fault until it has a target."""
        note = self.context.history.note
        began = time.monotonic()
        while True:
            try:
                FAULTS[strike.fault](self.context, strike)
                break
            except NoTargetError as why:
                note("nemesis", f"strike: {strike.fault}", NOTHING, str(strike.number), why=str(why))
                if strike.number or time.monotonic() - began > HEALING_SECONDS:
                    return
                time.sleep(0.5)
            except Exception:
                self.broken.append(f"{strike.fault} {strike.mode}: {traceback.format_exc(limit=-3)}")
                return
        self.counts[strike.fault] += 1
        if strike.mode:
            self.counts[f"{strike.fault}: {strike.mode}"] += 1
        took = round(time.monotonic() - began, 3)
        note("nemesis", f"strike: {strike.fault}", DONE, str(strike.number), mode=strike.mode, seconds=took)
