"""Defines what a claim looks for in a partition, and what it has seen there."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from jobs.messages import Message
from jobs.queue import Partition, priorities


@dataclass(frozen=True)
class Scan:
    """What the claim of a batch looks for."""

    partition: Partition
    consumer: str
    ordered: bool
    window: int  # how many deliveries it reads
    from_id: int = 0  # the low-water mark
    skip_keys: list[str] = field(default_factory=list)
    suspect_crashes: int = 0  # it takes a suspect only if that has had at most so many
    only_suspects: bool = False
    worker_number: int = 0
    server: str | None = None  # where `from_id` was found. On another server, the scan starts at the beginning
    selection: priorities.PrioritySelection | None = None  # if there is one, the scan sees no other deliveries

    def parameters(self) -> dict[str, Any]:
        selection = self.selection or priorities.EVERYTHING
        return {**vars(self), **self.partition._asdict(), **selection._asdict(), "number": self.partition.number}


@dataclass(frozen=True)
class ScanResult:
    """What a claim has seen."""

    seen: int  # deliveries
    first_id: int | None  # the lowest id among them
    blocked_keys: list[str] | None  # the keys of a full window in which nothing was ready
    xmin: int  # every transaction below this had ended
    xid: int | None  # our transaction, above all that had drawn an id below `first_id`; None if nothing was taken
    suspect_crashes: int = 0  # those of the first ready delivery, taken or not; 0 if it is no suspect
    put_aside: int = 0  # how many deliveries were delayed behind another


NOTHING_SCANNED = ScanResult(0, None, None, 0, None)


def read_messages(rows: Sequence[tuple[Any, ...]]) -> list[Message]:
    """Returns the messages in a claim's rows. Their last column is empty, since only the claim's first row uses it."""
    make = tuple.__new__  # twice as fast as Message._make
    return [make(Message, row[:-1]) for row in rows]
