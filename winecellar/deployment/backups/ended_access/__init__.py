"""Keeps a restore from giving back access that had ended since the backup.

`restore` reads the access in the database that it replaces, and afterwards ends in the restored data what had ended
there. It grants nothing. Each restore has an entry in the audit log, which tells later ones what this database lacks.

succession    whether the replaced database is a later state of the backup
comparison    which accounts and rows the two databases can be compared in
sign_ins      passwords, addresses, second factors and sessions
staff_rights  active accounts, staff, groups and permissions
shared        households, links and the keys of merchants
unsubscribes  emails, alerts and channels that were turned off
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from datetime import datetime

from django.db import Error, transaction

from jobs.lib.time_format import utc
from winecellar.deployment.backups.ended_access import shared, sign_ins, staff_rights, succession, unsubscribes
from winecellar.deployment.backups.ended_access.comparison import Comparison, Ended, read_accounts

NOT_KNOWN = (
    "Warning: The replaced database was empty, unreadable, older than the backup, or another site's. Access that has"
    " ended since {time} works again: docs/hosting/restore.md#ended-access."
)
PARTLY_KNOWN = (
    "Warning: An earlier restore had set the replaced database back to {time}. Accounts, links and keys that were"
    " created after that could not be compared: docs/hosting/restore.md#ended-access."
)


@dataclass(frozen=True)
class ReplacedAccess:
    """Who had which access in the database that a restore replaces."""

    past: succession.DatabasePast
    accounts: dict[int, datetime]
    sign_ins: sign_ins.SignIns
    rights: staff_rights.HeldRights
    shared: shared.SharedAccess
    unsubscribes: unsubscribes.Unsubscribes


def read_replaced(saved_at: datetime) -> ReplacedAccess | None:
    """Returns None if the database is empty or unreadable."""
    try:
        return ReplacedAccess(
            past=succession.read_past(saved_at),
            accounts=read_accounts(),
            sign_ins=sign_ins.read(),
            rights=staff_rights.read(),
            shared=shared.read(),
            unsubscribes=unsubscribes.read(),
        )
    except Error:
        return None


@transaction.atomic
def end_again(replaced: ReplacedAccess | None, *, saved_at: datetime, now: datetime) -> list[str]:
    """Ends in the restored database what had ended in the replaced one. Returns the report for the operator."""
    if replaced is None or not succession.continues_backup(replaced.past):
        succession.record_restore(saved_at, comparison=None)
        return [NOT_KNOWN.format(time=utc(saved_at))]

    comparison = Comparison(replaced.accounts, set_back_to=replaced.past.set_back_to, stale=replaced.past.stale)
    ended = [
        *sign_ins.end_again(replaced.sign_ins, comparison, now=now),
        *staff_rights.end_again(replaced.rights, comparison),
        *shared.end_again(replaced.shared, comparison),
        *unsubscribes.end_again(replaced.unsubscribes, comparison, now=now),
    ]
    succession.record_restore(saved_at, comparison=comparison)

    report = _describe(ended)
    if comparison.set_back_to:
        report.append(PARTLY_KNOWN.format(time=utc(comparison.set_back_to)))
    return report


def _describe(ended: list[Ended]) -> list[str]:
    if not ended:
        return ["The replaced database knew of no access that had ended since the backup."]
    names = defaultdict(set)
    for each in ended:
        names[each.kind].add(each.name)
    lines = [f"  {kind}: {', '.join(sorted(names[kind]))}" for kind in names]
    return ["This access had ended since the backup, and is ended again:", *lines]
