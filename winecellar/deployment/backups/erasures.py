"""Records which accounts were erased, so that `restore` can deactivate those that a backup brings back."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime

from django.db import Error, transaction
from django.db.migrations.recorder import MigrationRecorder
from django.db.models import CharField, QuerySet, Value
from django.db.models.functions import Concat

from jobs.lib import database
from winecellar.accounts.models import Session, User
from winecellar.deployment.backups import erasure_file
from winecellar.deployment.models import Erasure


@dataclass(frozen=True)
class KnownErasures:
    """`since`: when this database began to record them; None if it has no readable records.

    `undone` has the erased accounts that an operator has activated again after a restore, by number and creation.
    """

    rows: list[Erasure]
    undone: set[tuple[int, datetime]]
    since: datetime | None

    def has_all_since(self, time: datetime) -> bool:
        return self.since is not None and self.since <= time


def record_erasure(*, user_id: int, email: str) -> None:
    """Runs in the transaction that erases an account."""
    joined = User.objects.filter(pk=user_id).values_list("joined_at", flat=True)
    rows = [Erasure(number=user_id, joined_at=joined_at, erased_at=database.now()) for joined_at in joined]
    Erasure.objects.bulk_create(rows, ignore_conflicts=True)
    transaction.on_commit(lambda: erasure_file.add(rows))


def select_people() -> QuerySet[User]:
    """Selects the accounts, without the empty rows that stay of erased operators."""
    return User.objects.exclude(email=Concat(Value("erased-"), "pk", Value("@invalid"), output_field=CharField()))


def read_erasures() -> KnownErasures:
    try:
        first = MigrationRecorder.Migration.objects.filter(app=Erasure._meta.app_label).order_by("applied").first()
        undone = {(user.pk, user.joined_at) for user in _find_erased_accounts() if user.is_active}
        return KnownErasures(list(Erasure.objects.all()), undone, first.applied if first else None)
    except Error:
        return KnownErasures([], set(), None)


def add_saved(known: KnownErasures, *, saved_at: datetime) -> KnownErasures:
    """Adds the erasures since a backup from the file beside it, if the replaced database cannot know them all."""
    if known.has_all_since(saved_at):
        return known
    later = [each for each in erasure_file.read() if each.erased_at > saved_at]
    return replace(known, rows=[*known.rows, *later])


@transaction.atomic
def deactivate_returned_accounts(known: KnownErasures) -> list[User]:
    """Adds the records to the restored database, for later restores. Returns the erased accounts that it has.

    They are not erased, since an operator may restore in order to get one back.
    """
    for row in known.rows:
        row.pk = None
    Erasure.objects.bulk_create(known.rows, ignore_conflicts=True, batch_size=1_000)
    for number, joined_at in known.undone:
        Erasure.objects.filter(number=number, joined_at=joined_at).delete()
    returned = _find_erased_accounts()
    numbers = [user.pk for user in returned]
    User.objects.filter(pk__in=numbers).update(is_active=False, is_staff=False, is_superuser=False)
    Session.objects.filter(user__in=numbers).delete()
    return returned


def _find_erased_accounts() -> list[User]:
    erased = set(Erasure.objects.values_list("number", "joined_at"))
    accounts = select_people().filter(pk__in=Erasure.objects.values("number")).only("email", "joined_at", "is_active")
    return [user for user in accounts.order_by("pk") if (user.pk, user.joined_at) in erased]
