"""Models what the queue should contain, in memory: without SQL, clock, low-water marks and split batches.

It is deliberately not the algorithm of jobs/, but the simplest one with the same guarantees: one message after the
other. A test drives both with the same calls and compares them.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

OK, TRANSIENT, UNKNOWN, PERMANENT = "ok", "transient", "unknown", "permanent"


@dataclass
class Delivery:
    id: int
    consumer: str
    event: str
    key: str
    visible: bool = True
    suspect: bool = False
    receives: int = 0
    failures: int = 0


@dataclass(frozen=True)
class DeadLetterState:
    consumer: str
    event: str
    cause: str
    receives: int
    failures: int


@dataclass
class Reference:
    """`ordered`: consumers that keep the order of each key. `died`: the last delivery of a dead worker."""

    ordered: set[str]
    max_receives: int
    deliveries: dict[int, Delivery] = field(default_factory=dict)
    ledger: set[tuple[str, str]] = field(default_factory=set)
    effects: list[tuple[str, str]] = field(default_factory=list)
    dead_letters: list[DeadLetterState] = field(default_factory=list)
    died: dict[str, int] = field(default_factory=dict)
    charged: int = 0  # receives that were charged for deaths

    def add(self, id_: int, consumer: str, event: str, key: str) -> None:
        self.deliveries[id_] = Delivery(id_, consumer, event, key)

    def free(self, consumer: str) -> list[Delivery]:
        """Returns the available deliveries, oldest first: those that are due, unless an earlier one of the same key is
        not.
        """
        free, waiting = [], set()
        for delivery in (self.deliveries[i] for i in sorted(self.deliveries)):
            if delivery.consumer != consumer:
                continue
            if delivery.visible and delivery.key not in waiting:
                free.append(delivery)
            elif not delivery.visible and consumer in self.ordered:
                waiting.add(delivery.key)
        return free

    def next(self, consumer: str, batch: int) -> list[Delivery]:
        """Returns the next batch: a suspect alone, or everything before the first suspect."""
        free = self.free(consumer)
        if free and free[0].suspect:
            return free[:1]
        first = next((n for n, delivery in enumerate(free) if delivery.suspect), len(free))
        return free[:first][:batch]

    def turn(self, consumer: str, batch: int, fates: Mapping[str, str]) -> None:
        """Runs a consumer's turn with a handler that fails on these events."""
        self.find_the_dead(consumer)
        for _ in range(len(self.next(consumer, batch))):
            for delivery in self.next(consumer, 1):
                self.handle(delivery, fates)

    def handle(self, delivery: Delivery, fates: Mapping[str, str]) -> None:
        entry = (delivery.consumer, delivery.event)
        fate = OK if entry in self.ledger else fates.get(delivery.event, OK)
        receives = delivery.receives + 1
        if receives > self.max_receives:
            self.dead_letter(delivery, "worker_crash", self.max_receives)
        elif fate == OK:
            del self.deliveries[delivery.id]
            if entry not in self.ledger:
                self.ledger.add(entry)
                self.effects.append(entry)
        elif fate == PERMANENT or receives == self.max_receives:
            self.dead_letter(delivery, PERMANENT if fate == PERMANENT else "exhausted", receives)
        else:
            delivery.receives, delivery.visible, delivery.suspect = receives, False, False
            delivery.failures += 1

    def dead_letter(self, delivery: Delivery, cause: str, receives: int) -> None:
        del self.deliveries[delivery.id]
        self.dead_letters.append(
            DeadLetterState(delivery.consumer, delivery.event, cause, receives, delivery.failures + 1)
        )

    # --- Deaths -------------------------------------------------------------------------------------------------

    def die(self, consumer: str, batch: int) -> list[int]:
        """Kills a worker with its next batch, and returns the batch."""
        taken = [delivery.id for delivery in self.next(consumer, batch)]
        if taken:
            self.died[consumer] = taken[-1]
        return taken

    def find_the_dead(self, consumer: str) -> None:
        """Charges the deliveries of a dead worker, as long as the last of them is still in the queue."""
        last = self.died.pop(consumer, 0)
        if last not in self.deliveries or not self.deliveries[last].visible:
            return
        for delivery in self.free(consumer):
            if delivery.id <= last:
                delivery.receives += 1
                delivery.failures += 1
                delivery.suspect = True
                self.charged += 1

    def run_out(self) -> None:
        """Ends every backoff."""
        for delivery in self.deliveries.values():
            delivery.visible = True
