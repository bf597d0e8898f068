"""Reads a user's photos, and the wines that were found in one, with today's prices and own bottles and notes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import NamedTuple

from django.db import DEFAULT_DB_ALIAS
from django.urls import reverse

from pricing.callbacks import FoundOwnWine
from pricing.family_lists import list_families
from pricing.models import IN_CATALOGUE, Wine
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.selectors import ListedWine
from pricing.vintages import members_of
from winecellar.cellars.models import Cellar, LabelPhoto
from winecellar.cellars.my_wines.cellar_names import CellarNames, MyWine
from winecellar.cellars.my_wines.selectors import WineRecord, load_records
from winecellar.cellars.my_wines.site_search import describe_record
from winecellar.cellars.photos.label_details import find_size
from winecellar.cellars.photos.reading import LabelLine
from winecellar.cellars.photos.services import RETENTION
from winecellar.cellars.photos.stored_matches import read_row
from winecellar.cellars.photos.tasks import list_queued_photos


class PhotoMatch(NamedTuple):
    """A wine that the photo may show: one of the catalogue, one of the household, or both. `url` opens its page."""

    listed: ListedWine | None
    own: FoundOwnWine | None
    url: str


def find_photo(photo_id: int, *, user_id: int, now: datetime) -> LabelPhoto | None:
    """Returns one of the user's photos, unless it is too old: 1 query. On a replica, its result could be late."""
    photos = LabelPhoto.objects.using(DEFAULT_DB_ALIAS).defer("file")
    return photos.filter(pk=photo_id, user=user_id, created_at__gt=now - RETENTION).first()


def list_lines(photo: LabelPhoto) -> list[LabelLine]:
    return [LabelLine(*line) for line in photo.lines]


def find_read_photo(photo_id: int, *, user_id: int, now: datetime) -> LabelPhoto | None:
    photo = find_photo(photo_id, user_id=user_id, now=now)
    return photo if photo and photo.state == LabelPhoto.State.READ else None


def count_ahead(photo: LabelPhoto) -> int:
    """Returns the number of photos that a worker reads before this one: 2 queries."""
    recent = LabelPhoto.objects.using(DEFAULT_DB_ALIAS).filter(created_at__gt=photo.created_at - RETENTION)
    return recent.filter(state=LabelPhoto.State.WAITING, pk__lt=photo.pk, pk__in=list_queued_photos()).count()


def list_matches(photo: LabelPhoto, cellar: Cellar, *, vintage: int | None, now: datetime) -> list[PhotoMatch]:
    """Returns the photo's matches, without wines, bottles and notes that are gone by now."""
    wine_ids = [match for match in photo.matches if not read_row(match)]
    size_ml = find_size(list_lines(photo))
    listed = list_label_wines(wine_ids, vintage=vintage, size_ml=size_ml, is_by_barcode=photo.is_by_barcode, now=now)
    own = _find_own_wines(cellar, photo.matches, listed)
    records = dict(zip(own, load_records(cellar, list(own.values())), strict=True))
    matches = []
    for match in photo.matches:
        row, record = listed.get(match), records.get(match)
        has_barcode = photo.is_by_barcode and match == photo.matches[0]
        stated_ml = size_ml if size_ml != BOTTLE_ML else None
        label = {"photo": photo.pk, "vintage": vintage, "size": row.wine.size_ml if row and has_barcode else stated_ml}
        if row or record:
            matches.append(_link_match(row, record, label))
    return matches


def _link_match(listed: ListedWine | None, record: WineRecord | None, label: Mapping[str, int | None]) -> PhotoMatch:
    """Opens the label's vintage and size. Where the label says nothing, those of the household count."""
    if record:
        url = record.link(**label)
        return PhotoMatch(listed, describe_record(record, url=url), url)
    assert listed, "it has one or both"
    query: dict[str, int | str] = {name: value for name, value in label.items() if value}
    if listed.is_any_vintage:
        query["any_vintage"] = "yes"
    return PhotoMatch(listed, None, reverse("wine", args=[listed.wine.pk], query=query))


def _find_own_wines(
    cellar: Cellar, matches: Sequence[str | int], listed: Mapping[str, ListedWine]
) -> dict[str | int, MyWine]:
    """Returns the household's wine for each match that has one."""
    rows = {match: row for match in matches if (row := read_row(match))}
    owned = CellarNames(cellar.pk).find(rows=rows.values(), listed=[row.wine for row in listed.values()])
    own: dict[str | int, MyWine | None] = {pk: owned.by_wine_id.get(row.wine.pk) for pk, row in listed.items()}
    own |= {match: owned.by_row.get(row) for match, row in rows.items()}
    return {match: wine for match, wine in own.items() if wine}


def list_label_wines(
    wine_ids: Sequence[str], *, vintage: int | None, size_ml: int, is_by_barcode: bool, now: datetime
) -> dict[str, ListedWine]:
    """Returns, by each ID and in their order, the family's wine of this vintage, or else the one with the best offer.

    `is_by_barcode`: the first wine has the photo's barcode, which tells its size.
    """
    wines = Wine.objects.filter(IN_CATALOGUE).in_bulk(wine_ids)
    members = list(members_of({wine.family_id for wine in wines.values()}).filter(vintage=vintage)) if vintage else []
    exact = {}
    for wine in wines.values():
        has_barcode = is_by_barcode and wine.pk == wine_ids[0]
        wanted_ml = wine.size_ml if has_barcode else size_ml
        of_vintage = [member for member in members if member.family_id == wine.family_id]
        of_size = [member for member in of_vintage if member.size_ml == wanted_ml]
        if of_size:
            exact[wine.pk] = of_size[0].pk
        elif has_barcode:
            exact[wine.pk] = wine.pk
        elif of_vintage:
            exact[wine.pk] = of_vintage[0].pk
    rows = list_families(list(exact.values()), is_narrow=True, now=now)
    rows += list_families([wine_id for wine_id in wines if wine_id not in exact], is_narrow=False, now=now)
    by_id = {row.found_id: row for row in rows}
    return {wine_id: row for wine_id in wine_ids if (row := by_id.get(exact.get(wine_id, wine_id)))}
