"""Deletes the copies that imports and bottles keep of a former member's notes and remarks.

Their author may have replaced or deleted these words, and can no longer reach the copies. The notes and remarks
themselves stay, also after an undo.
"""

from __future__ import annotations

import re
from collections.abc import Collection

from django.db.models import Q

from winecellar.cellars.models import Bottle, Import

# A note can have any characters, so we cannot tell where its quotation ends.
QUOTED_NOTE = re.compile(r"\bnote (?:from |to )?“.*", re.DOTALL)


def forget_words(*, cellar_id: int, is_theirs: Q) -> None:
    """Deletes the copies. `is_theirs` selects imports and bottles by `added_by`. Call it in a transaction."""
    imports = Import.objects.filter(cellar=cellar_id).select_for_update(of=("self",)).order_by("pk")
    bottles = Bottle.objects.filter(cellar=cellar_id)
    row_ids = set(bottles.filter(is_theirs).values_list("pk", flat=True))
    for import_ in imports.filter(is_theirs).only("notes", "replaced", "report").iterator(chunk_size=1):
        _forget_notes(import_)
        row_ids.update(_forget_remarks(import_))
        _shorten_report(import_)
        import_.save(update_fields=["notes", "replaced", "report"])

    # A row remembers its first remark, and any member's import may have copied that.
    for import_ in imports.exclude(replaced=[]).only("replaced").iterator(chunk_size=1):
        if _forget_first_remarks(import_, row_ids):
            import_.save(update_fields=["replaced"])
    edited = bottles.filter(pk__in=row_ids, file_values__has_key="note").exclude(file_values__note="")
    rows = list(edited.select_for_update().only("file_values").order_by("pk"))
    for row in rows:
        assert row.file_values is not None
        del row.file_values["note"]
    Bottle.objects.bulk_update(rows, ["file_values"], batch_size=500)


def _forget_notes(import_: Import) -> None:
    import_.notes = [record for record in import_.notes if "alone" not in record and "row" not in record]
    for record in import_.notes:
        record.get("before", {}).pop("note", None)


def _forget_remarks(import_: Import) -> list[int]:
    """Returns the rows whose remark the import has written. An undo still empties those that had none."""
    row_ids = []
    for each in import_.replaced:
        if "note" in each["before"]:
            row_ids += [each["id"], *each["added"]]
            if each["before"]["note"]:
                del each["before"]["note"]
    return row_ids


def _shorten_report(import_: Import) -> None:
    import_.report["first_notes"] = []
    for difference in import_.report.get("differences", ()):
        difference["change"] = QUOTED_NOTE.sub("note.", difference["change"])


def _forget_first_remarks(import_: Import, row_ids: Collection[int]) -> bool:
    """Returns whether the import had any."""
    copies = [each["before"].get("file_values") for each in import_.replaced if each["id"] in row_ids]
    with_words = [values for values in copies if values and values.get("note")]
    for values in with_words:
        del values["note"]
    return bool(with_words)
