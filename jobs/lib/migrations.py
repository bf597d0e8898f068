"""Provides operations for the migrations of all apps."""

from __future__ import annotations

from collections.abc import Sequence

from django.db import migrations
from django.db.migrations.operations.base import Operation
from django.db.migrations.state import ProjectState


class TextChanges(migrations.SeparateDatabaseAndState):
    """Changes labels, choices and help texts, which are in no table.

    Django would build all related models anew after each change. This builds them once, when they are needed next.
    """

    def __init__(self, changes: Sequence[Operation]) -> None:
        super().__init__(state_operations=changes)

    def state_forwards(self, app_label: str, state: ProjectState) -> None:
        state.__dict__.pop("apps", None)
        super().state_forwards(app_label, state)
