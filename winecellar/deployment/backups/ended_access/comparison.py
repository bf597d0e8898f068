"""Says in which accounts and rows a restored database can be compared with the one that it has replaced."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime
from typing import NamedTuple

from winecellar.accounts.models import User
from winecellar.deployment.backups.erasures import select_people


class Ended(NamedTuple):
    """An entry of the report, such as “JSON links” and the address of their owner."""

    kind: str
    name: str


def read_accounts() -> dict[int, datetime]:
    """Returns when each account was created. Numbers repeat after a restore, so that time identifies it too."""
    return dict(select_people().values_list("pk", "joined_at"))


class Comparison:
    """Create it in the restored database. `addresses` has the accounts that both databases know.

    `set_back_to`: the replaced database was itself restored, from an earlier backup of this time. It then lacks newer
    rows, and its `stale` restrictions only came back with that backup. `revived` collects those of this restore.
    """

    def __init__(
        self, replaced_accounts: dict[int, datetime], *, set_back_to: datetime | None, stale: Iterable[str]
    ) -> None:
        self.set_back_to = set_back_to
        self.stale = frozenset(stale)
        self.revived: set[str] = set()
        self.addresses: dict[int, str] = {}
        for number, joined_at, email in User.objects.values_list("pk", "joined_at", "email"):
            if replaced_accounts.get(number) == joined_at and self.is_known(joined_at):
                self.addresses[number] = email

    def is_known(self, created_at: datetime) -> bool:
        """Returns whether the replaced database has had a row of this time. Only then does its absence mean an end."""
        return self.set_back_to is None or created_at < self.set_back_to

    def is_current(self, ended_at: datetime) -> bool:
        """Returns False for an end that the replaced database may only have from the earlier backup."""
        return self.set_back_to is None or ended_at >= self.set_back_to
