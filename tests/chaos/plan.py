"""Plans which faults happen when. The same seed and duration give the same plan, so that a failure can be repeated.

A strike is one occurrence of a fault with all its parameters (target, duration, mode). faults.py executes strikes
without further random choices.
"""

from __future__ import annotations

import random
from collections.abc import Collection, Iterator
from dataclasses import dataclass

# Average seconds between two strikes of a fault, and the longest duration. In
# half an hour the first three kill 360 workers, stop the server 72 times and end well over 300 sessions.
FAULT_INTERVALS: dict[str, tuple[float, float]] = {
    "kill_worker": (5.0, 0.0),
    "stop_postgres": (25.0, 3.0),
    "end_backends": (5.0, 0.0),
    "terminate_worker": (45.0, 0.0),
    "pause_worker": (60.0, 2.0),  # this much longer than its lease
    "cancel_backends": (20.0, 0.0),
    "short_timeouts": (120.0, 3.0),
    "break_network": (30.0, 6.0),
    "take_all_slots": (120.0, 3.0),
    "read_only": (150.0, 3.0),
    "fill_disk": (180.0, 3.0),  # if a small disk can be mounted
    "deadlock": (40.0, 0.5),
    "lock_a_wine": (40.0, 4.0),
    "pin_horizon": (90.0, 20.0),
    "no_vacuum": (200.0, 30.0),
    "kill_scheduler": (120.0, 0.0),
    "kill_web": (90.0, 0.0),
    "kill_monitor": (300.0, 0.0),
    "provider": (25.0, 15.0),
    "redrive": (15.0, 0.0),
    "rude_client": (8.0, 5.0),
    "few_files": (120.0, 5.0),
    "erase_account": (20.0, 0.0),
    "payments": (12.0, 0.0),  # this and those below: payment_faults.py
    "freeze_payments": (120.0, 8.0),
    "repeat_reports": (30.0, 0.0),
    "operator": (15.0, 0.0),
    "long_outage": (300.0, 0.0),  # this and those below: steady_faults.py
    "restart_steady": (120.0, 0.0),
    "kill_steady": (240.0, 0.0),
    "block_record": (200.0, 0.0),
    "limit_connections": (60.0, 6.0),
}

MODES: dict[str, tuple[str, ...]] = {
    "stop_postgres": ("fast", "immediate", "kill -9"),
    "break_network": ("lose replies", "reset", "slow", "byte by byte", "black hole"),
    "kill_worker": ("worker", "worker", "worker", "supervisor"),
    "provider": (
        "500*20",
        "429:2*5, 503:1*5",
        "hang:8*4",
        "taken-hang:8*4",
        "taken-reset*6",
        "reset*6",
        "drip*2",
        "garbage*4",
        "brownout:10",
    ),
    # See winecellar/demo/stubs/scripts.py. A behaviour stays until its request comes or the next script replaces it. A
    # hang is longer than PAYMENT_TIMEOUT.
    "payments": (
        "confirm: decline*4",
        "open: hang:12*2; confirm: hang:12*3; look: hang:12",
        "open: taken-hang:12*2; confirm: taken-hang:12*3",
        "open: reset*3; confirm: reset*5; look: reset*2; cancel: reset",
        "open: taken-reset*3; confirm: taken-reset*5; refund: taken-reset*2; reverse: taken-reset*2",
        "open: 500*2; confirm: 500*4; look: 500*2; refund: 500; reverse: 500",
        "open: taken-error*3; confirm: taken-error*5; refund: taken-error*2",
        "open: 429:2*3; confirm: 503:1*5; look: 401",
        "confirm: pending*6; refund: pending*2",
        "confirm: taken-reset*4; look: 503*8; refund: refund-fails*2",
    ),
    "operator": ("compensate", "compensate", "resume"),
    "rude_client": ("slow loris", "stops in the body", "does not wait", "does not wait"),
}
# Percentage of each kind of poison message. Those that kill their worker cost five workers and five leases, and `loop`
# blocks a CPU for as long, so they are rare.
POISON: dict[str, float] = {
    "permanent": 15,
    "transient": 20,
    "unknown": 15,
    "malformed": 10,
    "mendable": 19,
    "coroutine": 2,
    "caught error": 2,
    "no task": 2,
    "failing hook": 2,
    "async record": 2,
    "recursion": 4,
    "memory": 4,
    "sys.exit": 1,
    "exit": 0.9,
    "segfault": 0.8,
    "loop": 0.3,
}
POISON_SECONDS = 1.4  # average interval: 1,280 in half an hour
# A quick run has only these: the most general faults, and no poison message that kills workers.
QUICK_FAULTS = (
    "kill_worker",
    "stop_postgres",
    "end_backends",
    "break_network",
    "provider",
    "redrive",
    "rude_client",
    "payments",
    "long_outage",
    "restart_steady",
    "limit_connections",
)
QUICK_POISON = ("permanent", "transient", "unknown", "malformed", "mendable", "caught error", "no task")


@dataclass(frozen=True)
class Strike:
    """`at` and `seconds` are relative to the first fault. `choice` in [0, 1) selects a target, `mode` a variant."""

    at: float
    fault: str
    choice: float
    seconds: float
    mode: str = ""
    number: int = 0


@dataclass(frozen=True)
class PoisonDose:
    """A poison message."""

    at: float
    kind: str


def plan_strikes(seed: int, seconds: float, faults: Collection[str] = FAULT_INTERVALS) -> list[Strike]:
    """Returns all strikes of a run in order. Even in a short run each fault occurs once, and each mode early."""
    made = [strike for fault in faults for strike in _of(fault, seed, seconds)]
    return sorted(made, key=lambda strike: (strike.at, strike.fault))


def _of(fault: str, seed: int, seconds: float) -> Iterator[Strike]:
    source = random.Random(f"{seed}:{fault}")
    between, longest = FAULT_INTERVALS[fault]
    modes = list(MODES.get(fault, ("",)))
    between = min(between, 0.8 * seconds / min(len(modes), 3))
    at = source.uniform(0.1, 0.9) * between
    number = 0
    while at < seconds:
        if number % len(modes) == 0:
            source.shuffle(modes)
        length = min(source.uniform(0.3, 1.0) * longest, seconds / 4)
        yield Strike(round(at, 3), fault, source.random(), round(length, 3), modes[number % len(modes)], number)
        number += 1
        at += source.uniform(0.5, 1.5) * between


def plan_poison(seed: int, seconds: float, poison: Collection[str] = POISON) -> list[PoisonDose]:
    """Returns all poison messages of a run: first one of each kind, then by their percentages."""
    source = random.Random(f"{seed}:poison")
    kinds = list(poison)
    source.shuffle(kinds)
    at, made = 0.0, []
    first = min(POISON_SECONDS, 0.3 * seconds / len(kinds))
    for kind in kinds:
        at += first
        made.append(PoisonDose(round(at, 3), kind))
    while (at := at + source.uniform(0.5, 1.5) * POISON_SECONDS) < seconds:
        made.append(PoisonDose(round(at, 3), source.choices(list(poison), [POISON[kind] for kind in poison])[0]))
    return made
