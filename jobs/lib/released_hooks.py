"""Provides the classes of the released `jobs.journey.hooks`, whose fields have other names in jobs/hooks.py."""

from operator import attrgetter
from typing import Any

from jobs import hooks
from jobs.hooks import Fact, Section
from jobs.hooks import FoundEvent as Found
from jobs.hooks import LoggedEvent as Published

__all__ = ["Fact", "Found", "Journeys", "Note", "Published", "Section"]


def _with_old_fields(record: Any, **new_names: str) -> type:
    """Returns a subclass that accepts and has the record's fields under their old names."""

    def init(self: object, *values: Any, **fields: Any) -> None:
        record.__init__(self, *values, **{new_names.get(name, name): value for name, value in fields.items()})

    old_fields = {old: property(attrgetter(new)) for old, new in new_names.items()}
    return type(record.__name__, (record,), {"__init__": init, **old_fields})


Note = _with_old_fields(hooks.Note, what="description")
Journeys = _with_old_fields(
    hooks.EventHistoryHooks, became="sections", sought="search_attributes", hint="search_hint", not_kept="limitations"
)
