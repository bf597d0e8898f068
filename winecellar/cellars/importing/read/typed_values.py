"""Gives the values of a file the checks of the forms. A value that fails is left out and noted. Pure.

What our export has written passes as it is, so that it restores any cellar. We know it by its checksum, by being equal
to what is stored, or by keys that this cellar does not have.
"""

from __future__ import annotations

from datetime import date, timedelta
from typing import Any, TypeVar

from winecellar.cellars.bottle_fields import BottleDetails
from winecellar.cellars.bottles import cells
from winecellar.cellars.bottles.labels import RATING_NEEDS_SCALE
from winecellar.cellars.bottles.value_checks import add_unit, check_dates, check_day
from winecellar.cellars.importing import checksums, own_format
from winecellar.cellars.importing.parsed_rows import ConsumptionDetails, StoredBottles
from winecellar.cellars.importing.read.bottle_details import DetailsReader
from winecellar.cellars.importing.read.programs import WINECELLAR
from winecellar.cellars.importing.read.sheet_cells import Cells
from winecellar.cellars.importing.read.words import Use
from winecellar.cellars.note_fields import POINTS_PER_STAR, NoteDetails

Written = TypeVar("Written", ConsumptionDetails, NoteDetails)


class TypedValues:
    """Checks the current row of a sheet."""

    def __init__(self, fields: DetailsReader) -> None:
        self.fields = fields
        self.is_export = fields.program is WINECELLAR
        self.today = fields.formats.today + timedelta(days=1)  # it may be tomorrow where the owner lives

    def complete(self, row: Cells) -> Cells:
        """Reads the size in a row of our export as the form does, and fills emptied cells that have a default."""
        stored = self._find_stored(row)
        if not self.is_export or row.consumed_on or (row.keys and not stored):
            return row
        stored_size = str(stored.details.size_ml) if stored else ""
        if row.size != stored_size:
            row = row._replace(size=self.fields.field("size", add_unit, row.size, default="") or stored_size)
        if stored is None:
            return row
        return row._replace(
            quantity=row.quantity or str(stored.quantity),
            currency=row.currency or stored.details.paid_currency,
            own_currency=row.own_currency or stored.details.own_currency,
        )

    def check_bottles(self, row: Cells, details: BottleDetails, use: Use) -> BottleDetails:
        """Returns the details that pass. A wish may be for a vintage to come, and an entry changes no details."""
        stored = self._find_stored(row)
        if use is Use.WISHES or (row.keys and (row.consumed_on or not stored)):
            return details

        before = stored.details if stored else None
        errors = check_dates(
            vintage=details.vintage,
            purchased_on=details.purchased_on,
            drink_until=details.drink_until,
            stored=before,
            today=self.today,
        )
        values: dict[str, Any] = {}
        for name, error in errors.items():
            self.fields.leave_out("window" if name == "drink_until" else name, error)
            values[name] = None
        if before and "drink_until" in errors and details.drink_until == before.drink_until:
            values["vintage"] = None  # it is the vintage that was changed

        if self.is_export and details.rating and not (before and details.rating == before.rating):
            values["rating"], _ = self._read_rating(row)
        return details._replace(**values) if values else details

    def keep_emptied(self, row: Cells, entry: ConsumptionDetails) -> ConsumptionDetails:
        """Leaves the count and kind of an entry empty if its cells are, so that they change no stored entry."""
        if not self._find_stored(row):
            return entry
        return entry._replace(quantity=entry.quantity if row.consumed else 0, how=entry.how if row.how else "")

    def check_opinion(self, row: Cells, written: Written) -> Written:
        """Reads the rating of an entry or a note in our export as the form does."""
        if not (self.is_export and written.rating) or self.is_as_exported(row, written):
            return written
        rating, in_stars = self._read_rating(row)
        return written._replace(rating=rating, in_stars=in_stars)

    def is_as_exported(self, row: Cells, written: ConsumptionDetails | NoteDetails) -> bool:
        if row.checksum:
            return checksums.fits(row.checksum, written)
        return bool(row.keys) and not self._find_stored(row)

    def keep_possible(self, kind: str, day: date | None) -> date | None:
        """Returns the day of an entry or a note, or None if it cannot be."""
        if error := check_day(day, today=self.today):
            self.fields.leave_out(kind, error)
            return None
        return day

    def _read_rating(self, row: Cells) -> tuple[int | None, bool]:
        """Returns the rating out of 100, and whether it is in stars. The export writes one star as 20."""
        in_stars = self.fields.is_in_stars(row)
        number, _ = cells.split_rating(row.rating)
        if cells.needs_scale(row.rating) and not (in_stars and number == POINTS_PER_STAR):
            self.fields.leave_out("rating", RATING_NEEDS_SCALE)
            return None, False
        rating, is_typed_in_stars = cells.parse_stars_or_points(row.rating)
        return rating, in_stars or is_typed_in_stars

    def _find_stored(self, row: Cells) -> StoredBottles | None:
        if not row.keys:
            return None
        return next(filter(None, map(self.fields.formats.stored.get, own_format.split_keys(row.keys))), None)
