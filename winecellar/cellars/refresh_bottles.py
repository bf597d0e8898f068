"""Gives bottles the newer market values of a file, and grapes that they lack, and undoes that.

Nothing that the owner has entered is lost, so we do not ask, and the bottles do not count as changed.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from typing import Any

from django.core.serializers.json import DjangoJSONEncoder
from django.db import connection
from psycopg import sql

from winecellar.cellars.compare_file import GRAPES
from winecellar.cellars.files.parsed_rows import BottleDetails
from winecellar.cellars.models import Bottle, Import
from winecellar.cellars.pair_bottles import HeldRow

# Each has the `id` of a row, and some of its fields `before` and `after` the import.
Refresh = dict[str, Any]

MARKET_VALUE = ("imported_value", "imported_currency", "imported_value_on")
# One statement, since a cellar can have a hundred thousand values. It leaves out fields that have changed meanwhile.
REPLACE = sql.SQL("""
    UPDATE cellars_bottle AS bottle SET ({fields}) = ROW({new_fields})
    FROM jsonb_array_elements(%(refreshes)s::jsonb) AS refresh,
         jsonb_populate_record(NULL::cellars_bottle, refresh -> %(old)s::text) AS earlier,
         jsonb_populate_record(NULL::cellars_bottle, refresh -> %(new)s::text) AS later
    WHERE bottle.id = (refresh ->> 'id')::bigint AND bottle.cellar_id = %(cellar)s
      AND ROW({stored_fields}) IS NOT DISTINCT FROM ROW({old_fields})
""")


def find_refreshes(held: Sequence[HeldRow]) -> Iterator[Refresh]:
    """Compares the rows with the file's lots that they are paired with."""
    for row in held:
        listed = [pair.lot.details for pair in row.pairs.values() if pair.bottles]
        valued = next((details for details in listed if details.imported_value), None)
        if valued and _is_newer(valued, row.details):
            yield _make_refresh(row, valued, MARKET_VALUE)
        with_grapes = next((details for details in listed if details.grapes), None)
        if with_grapes and row.never_had_grapes:
            yield _make_refresh(row, with_grapes, GRAPES)


def _is_newer(listed: BottleDetails, stored: BottleDetails) -> bool:
    if _pick(listed, MARKET_VALUE) == _pick(stored, MARKET_VALUE):
        return False
    assert listed.imported_value_on is not None, "a value has its date"
    return stored.imported_value_on is None or listed.imported_value_on >= stored.imported_value_on


def _make_refresh(row: HeldRow, listed: BottleDetails, fields: Sequence[str]) -> Refresh:
    return {"id": row.id, "before": _pick(row.details, fields), "after": _pick(listed, fields)}


def _pick(details: BottleDetails, fields: Sequence[str]) -> dict[str, Any]:
    return {name: getattr(details, name) for name in fields}


def refresh_bottles(import_: Import) -> None:
    _replace(import_, old="before", new="after")


def undo_refreshes(import_: Import) -> None:
    """A value that a later import has replaced stays. Undoing that import then also goes back beyond this one."""
    _replace(import_, old="after", new="before")
    if not import_.refreshed:
        return
    earlier = {_identify(refresh, "after"): refresh["before"] for refresh in import_.refreshed}
    others = Import.objects.filter(cellar=import_.cellar_id).exclude(pk=import_.pk)
    later_imports = others.filter(applied_at__gte=import_.applied_at).exclude(refreshed=[])
    for later in later_imports.only("refreshed"):
        for refresh in later.refreshed:
            refresh["before"] = earlier.get(_identify(refresh, "before"), refresh["before"])
        later.save(update_fields=["refreshed"])


def _identify(refresh: Refresh, side: str) -> tuple[int, str]:
    return refresh["id"], json.dumps(refresh[side], sort_keys=True)


def _replace(import_: Import, *, old: str, new: str) -> None:
    if not import_.refreshed:
        return
    bottles = Bottle.objects.filter(cellar=import_.cellar_id, pk__in={refresh["id"] for refresh in import_.refreshed})
    list(bottles.select_for_update().order_by("pk").values_list("pk"))  # locks them in the usual order
    for fields in (MARKET_VALUE, GRAPES):
        refreshes = [refresh for refresh in import_.refreshed if fields[0] in refresh[new]]
        statement = REPLACE.format(
            fields=sql.SQL(", ").join(map(sql.Identifier, fields)),
            new_fields=_qualify("later", fields),
            old_fields=_qualify("earlier", fields),
            stored_fields=_qualify("bottle", fields),
        )
        encoded = json.dumps(refreshes, cls=DjangoJSONEncoder)
        with connection.cursor() as cursor:
            cursor.execute(
                statement.as_string(), {"refreshes": encoded, "old": old, "new": new, "cellar": import_.cellar_id}
            )


def _qualify(table: str, fields: Sequence[str]) -> sql.Composed:
    return sql.SQL(", ").join(sql.Identifier(table, name) for name in fields)
