"""Finds fields of a bottle that the model and bottle_fields.py do not both have."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from django.core.checks import CheckMessage, Error, Tags, register

from winecellar.cellars.bottle_fields import MAX_LENGTHS, STORED_DETAILS
from winecellar.cellars.models import Bottle

# The columns of Bottle that do not describe the bottles.
BOOKKEEPING = frozenset(
    {
        *("id", "cellar", "quantity", "on_order", "author", "created_at", "changed_at"),
        *("wine", "linked_by", "wants_wine", "guess", "declined_wines", "family_id", "match_keys", "matched_version"),
        *("relative", "doubts_relative", "merged_from"),
        *("keys", "file_values", "imported_by", "added_by"),
    }
)


@register(Tags.models)
def check_bottle_fields(**_: Any) -> Iterable[CheckMessage]:
    columns = {field.name: field for field in Bottle._meta.fields if field.name not in BOOKKEEPING}
    for name in sorted(columns.keys() - STORED_DETAILS):
        yield Error(
            f"Bottle.{name} is not declared, so imports, forms and exports would drop it.",
            hint="Add it to BottleDetails in bottle_fields.py, or to BOOKKEEPING in checks.py if no user enters it.",
            id="cellars.E001",
        )
    for name in STORED_DETAILS:
        if name not in columns:
            yield Error(f"BottleDetails.{name} has no column.", hint="Add it to the model Bottle.", id="cellars.E002")
        elif name in MAX_LENGTHS and columns[name].max_length != MAX_LENGTHS[name]:
            yield Error(
                f"Bottle.{name} has another length than its declaration.",
                hint=f'Give it max_length=MAX_LENGTHS["{name}"].',
                id="cellars.E003",
            )
