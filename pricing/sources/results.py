"""Saves with a source whether its last price list was imported. Called by the importer, so it imports only models."""

from __future__ import annotations

from datetime import datetime

from django.db.models import F

from pricing import labels
from pricing.models import CatalogueFile, PriceSource


def record_import(file: CatalogueFile, *, now: datetime) -> None:
    """Call it in the transaction that finishes a file. Files that merchants sent have no source."""
    source_id = (file.settings or {}).get("source")
    if source_id is None:
        return
    source = PriceSource.objects.filter(pk=source_id)
    if file.status == CatalogueFile.Status.DONE and not (file.shrunken or file.broken):
        source.update(succeeded_at=now, failures=0, error="")
    else:
        source.update(failures=F("failures") + 1, error=file.error or labels.LIST_SHRUNKEN)
