"""Claims batches of messages for transactional handlers. The statements are in claim_batch.sql.

Deleting the deliveries, writing the ledger and applying the effects is one transaction, and that transaction is the
lease: it locks the partition's row, and if the worker dies, Postgres rolls everything back. All times are the
database's.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, fields
from typing import Any

from django.db import IntegrityError

from jobs.conf import settings
from jobs.lib.database import run_prepared, sqlstate
from jobs.lib.database.sql_files import read_statements
from jobs.messages import Message
from jobs.queue import Partition, markers
from jobs.queue.markers import Marker
from jobs.queue.scans import NOTHING_SCANNED, Scan, ScanResult, read_messages
from jobs.queue.settle import HeldDeliveries

LOCK, TAKE = read_statements(__file__, "claim_batch.sql")
UNIQUE_VIOLATION = "23505"


@dataclass(frozen=True)
class Batch(HeldDeliveries):
    """Messages taken in the open transaction, by ascending delivery id."""

    messages: list[Message]
    scan: ScanResult
    fresh: set[str] | None = None  # the event ids that are new to the ledger; None if all are
    crashed: Marker | None = None  # that of a worker that seems to have died; nothing was taken then
    missing: int = 0  # deliveries that another worker took during the scan


class AlreadyAppliedError(Exception):
    """The ledger already has one of the messages."""


def take(scan: Scan, batch: int, *, check_ledger: bool = False) -> Batch:
    """Takes up to `batch` messages. Call it first in the transaction that applies them.

    Raises AlreadyAppliedError if the ledger has one of them. Roll back and try again with `check_ledger`.
    """
    locked = run_prepared(LOCK, _lock_parameters(scan.partition, before_take=True)).fetchone()
    if locked is None:
        return Batch(scan.partition, None, [], NOTHING_SCANNED)
    newest_id, marker_sequence, marker_value, server, *_ = locked
    marker = markers.unpack(marker_value, newest_id=newest_id)
    parameters = {
        **scan.parameters(),
        **markers.CLAIM_PARAMETERS,
        "batch": batch,
        "from_id": scan.from_id if scan.server in (None, server) else 0,
        "check_ledger": check_ledger,
        "marker_sequence": marker_sequence,
        "marked_id": marker.last_id if marker else 0,
    }
    try:
        (*_, description), *rows = run_prepared(TAKE, parameters).fetchall()
    except IntegrityError as error:
        if not check_ledger and sqlstate(error) == UNIQUE_VIOLATION:
            raise AlreadyAppliedError from error
        raise
    found = json.loads(description)
    found["first_id"] = found["first_id"] and min(found["first_id"], newest_id + 1)
    return Batch(
        scan.partition,
        token=None,
        messages=read_messages(rows),
        scan=ScanResult(**{each.name: found[each.name] for each in fields(ScanResult)}),
        fresh=set(found["fresh"]) if check_ledger else None,
        crashed=marker if found["crashed"] else None,
        missing=found["chosen"] - len(rows),
    )


def lock(partition: Partition) -> bool:
    """Locks a partition until the transaction ends. Returns False if another worker has it."""
    return run_prepared(LOCK, _lock_parameters(partition)).fetchone() is not None


def _lock_parameters(partition: Partition, *, before_take: bool = False) -> dict[str, Any]:
    limit = int(settings.HANDLER_TIME_LIMIT.total_seconds() * 1000)
    return {
        **partition._asdict(),
        **markers.CLAIM_PARAMETERS,
        "time_limit": f"{limit}ms",
        "transaction_limit": f"{4 * limit}ms",  # of many short statements
        "before_take": before_take,
    }
