"""Validates the form for a note, which can also take bottles out of the cellar."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from datetime import date
from typing import Any

from django import forms

from winecellar.cellars.bottle_fields import FIELDS, MAX_LENGTHS, MAX_RATING
from winecellar.cellars.bottles.cells import MAX_UNCLEAR_RATING
from winecellar.cellars.bottles.edited_fields import CellarEntryForm
from winecellar.cellars.bottles.forms import (
    CountField,
    DayField,
    StarsOrPointsField,
    VintageField,
    colour_field,
    name_field,
    note_field,
)
from winecellar.cellars.bottles.value_checks import check_day
from winecellar.cellars.models import Bottle, Consumption
from winecellar.cellars.note_fields import to_stars
from winecellar.cellars.notes import labels

WINE_INPUTS = ("name", "producer", "vintage", "colour")
BOTTLE_INPUTS = ("bottle", "quantity", "how")


class NoteForm(CellarEntryForm):
    """A rating, a text and their date. `today` is the date in the user's time zone.

    `asks` are those of WINE_INPUTS that the user fills in. `bottles` are the rows from which they can take bottles.
    It edits the `entry`, if there is one. That keeps its row of bottles.
    """

    name = name_field(FIELDS["name"].label)
    producer = forms.CharField(label=FIELDS["producer"].label, max_length=MAX_LENGTHS["producer"], required=False)
    bottle = forms.TypedChoiceField(
        label=labels.TAKE_OUT,
        coerce=int,
        required=False,
        empty_value=None,
        error_messages={"invalid_choice": labels.BOTTLES_GONE},
    )
    quantity = CountField("Bottles")
    how = forms.ChoiceField(label=labels.HOW_CONSUMED, choices=Consumption.How.choices)
    vintage = VintageField(FIELDS["vintage"].label)
    rating = StarsOrPointsField()
    note = note_field("Note")
    on = DayField("Date")
    colour = colour_field(FIELDS["colour"].label)

    def __init__(
        self,
        data: Mapping[str, Any] | None,
        *,
        today: date,
        initial: Mapping[str, Any],
        asks: Collection[str] = (),
        bottles: Sequence[Bottle] = (),
        entry: Consumption | None = None,
    ) -> None:
        corrects_bottles = bool(entry and entry.bottle_id)
        taken = {
            "bottle": initial.get("bottle"),
            "quantity": initial.get("quantity", 1),
            "how": initial.get("how", Consumption.How.DRUNK),
        }
        if data is not None:  # a button that takes one bottle out sends only the date
            wine = {name: initial[name] for name in asks if name in initial}
            data = taken | wine | dict(data.items())
            if entry:
                data["bottle"] = ""
        super().__init__(data, initial={"on": today, **taken, **initial})
        self.today = today
        rows = [(bottle.pk, labels.describe_row(bottle)) for bottle in bottles]
        self.fields["bottle"].choices = [("", labels.TAKE_NONE), *rows]  # type: ignore[attr-defined]
        self.takes_bottles = corrects_bottles or bool(self["bottle"].value())
        self.fields["on"].required = self.takes_bottles
        for name in set(WINE_INPUTS).difference(asks):
            del self.fields[name]
        if corrects_bottles:
            del self.fields["bottle"]
        elif not (bottles or self.takes_bottles):
            for name in BOTTLE_INPUTS:
                del self.fields[name]
        if entry:
            self.keep_stored()
        else:
            self.keep_typed()

    def clean_on(self) -> date | None:
        on: date | None = self.cleaned_data["on"]
        if error := check_day(on, today=self.today):
            raise forms.ValidationError(error)
        rating, _ = self.cleaned_data.get("rating", (None, False))
        if on is None and rating and "rating" in self.changed_data:
            return self.today
        return on

    def clean(self) -> dict[str, Any]:
        """Ignores the fields that the page hides. Bottles have their own vintage."""
        for name in ("vintage",) if self.takes_bottles else ("quantity", "how"):
            self.errors.pop(name, None)
            self.cleaned_data.pop(name, None)
        return self.cleaned_data

    def details(self) -> dict[str, Any]:
        """Returns the fields of Consumption."""
        details = dict(self.cleaned_data)
        details["rating"], details["in_stars"] = details["rating"]
        if "vintage" in details:
            details["vintage"], details["non_vintage"] = details["vintage"]
        if bottle_id := details.pop("bottle", None):
            details["bottle_id"] = bottle_id
        return details


def describe_entry(entry: Consumption) -> dict[str, Any]:
    """Returns the initial values of a NoteForm."""
    wine = {"name": entry.name, "producer": entry.producer, "vintage": entry.vintage_label, "colour": entry.colour}
    bottles = {"quantity": entry.quantity, "how": entry.how}
    return {**wine, **bottles, "on": entry.on, "rating": _format_rating(entry), "note": entry.note}


def _format_rating(entry: Consumption) -> str:
    """Writes a rating so that StarsOrPointsField reads it back."""
    if not entry.rating:
        return ""
    if entry.in_stars:
        return str(to_stars(entry.rating))
    return str(entry.rating) if entry.rating > MAX_UNCLEAR_RATING else f"{entry.rating}/{MAX_RATING}"
