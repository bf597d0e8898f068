"""Defines the model's state: deliveries, low-water marks, workers and dead letters, and a search's configuration."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple, TypeVar

from tests.model.variants import PlantedBug

# A publisher's stages.
WAITING, LOCKED, DRAWN, COMMITTED, ABORTED, HALF = range(6)
NOBODY = -1


class Row(NamedTuple):
    """A delivery. `receives` is the value in the table, `handed` how often a worker really failed or died.
    Both stop at the limit, above which they make no difference.

    `holder` owns its lease. For batches, `suspect` says that a dead worker had claimed it.
    """

    sub: int
    id: int
    message: int
    visible: bool = True
    suspect: bool = False
    receives: int = 0
    handed: int = 0
    holder: int = NOBODY


class Mark(NamedTuple):
    """A low-water mark: where to start scanning, the candidate for the next mark, and who was running then."""

    low: int = 0
    candidate: int = 0
    running: int = 0  # one bit for each publisher


class DeadLetterState(NamedTuple):
    """A message's dead letters in one subscription. Only variants with misuse keep `receives` and `id`."""

    written: int = 0
    redriven: int = 0
    receives: int = 0
    id: int = 0


class World(NamedTuple):
    """`workers` depend on the protocol. `attempts`: the sequence's value for each subscription."""

    publishers: tuple[tuple[int, int], ...]  # per message: stage, id
    accepted: frozenset[int]  # messages whose sender received a 202
    last_id: int
    rows: tuple[Row, ...]  # by subscription and id
    ledger: frozenset[tuple[int, int]]
    applied: tuple[tuple[bool, ...], ...]  # per subscription and message
    dead_letters: tuple[tuple[DeadLetterState, ...], ...]  # per subscription and message
    workers: tuple[object, ...]
    attempts: tuple[tuple[int, int], ...] = ()  # the last delivery's id, and its worker


@dataclass(frozen=True)
class Setup:
    """One configuration. `keys`: a letter per message. `poison`: the message that kills its worker; then no other fault
    does. The flags say which faults may happen, and `broken` which bug is planted.
    """

    keys: str = "aab"
    workers: int = 2
    subs: int = 1
    max_receives: int = 2
    batch: int = 2
    transient: bool = False
    permanent: bool = False
    crash: bool = False
    late: bool = (
        False  # publishers may overtake each other between lock, id and commit; otherwise they publish in one step
    )
    aborts: bool = False
    redrives: int = 0
    poison: int | None = None
    marks: bool = False
    broken: PlantedBug | None = None

    def entry(self, sub: int, message: int) -> tuple[int, int]:
        """Returns the ledger's entry for a message that a subscription has applied."""
        return (0 if self.broken is PlantedBug.LEDGER_BY_MESSAGE_ONLY else sub, message)


Item = TypeVar("Item")


def put(items: tuple[Item, ...], index: int, item: Item) -> tuple[Item, ...]:
    return (*items[:index], item, *items[index + 1 :])


def put2(table: tuple[tuple[Item, ...], ...], row: int, column: int, item: Item) -> tuple[tuple[Item, ...], ...]:
    return put(table, row, put(table[row], column, item))


def names(rows: tuple[Row, ...] | list[Row]) -> str:
    return ", ".join(f"{row.id} (message {row.message})" for row in rows)
