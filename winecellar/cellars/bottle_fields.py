"""Declares each field of a bottle. Import, comparison, undo, form and export follow from it. Pure.

checks.py compares this declaration with the model. docs/internals/recipes-wines-and-cellars.md shows how to add a
field.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import date, datetime
from decimal import Decimal
from typing import Annotated, NamedTuple, get_type_hints

MAX_NOTE_LENGTH = 10_000
MAX_RATING = 100
NO_WINE = "none"  # as the `chosen_wine` of bottles whose owner has removed their match
AUTHORS_FIELDS = ("rating", "note")  # in a shared cellar, only the member who wrote them can change them


@dataclass(frozen=True, kw_only=True)
class BottleField:
    """Says where a field appears. Without a `header`, `label` or `caption`, it does not appear in that place."""

    header: str = ""  # of its column in the export
    label: str = ""  # in the form
    caption: str = ""  # in the preview of an import, which compares it with the cellar
    max_length: int | None = None
    kind: str = ""  # of its column in a file (importing/read/column_kinds.py), if that differs from its name
    changes_with: tuple[str, ...] = ()  # fields that are compared and changed together with it
    names_wine: bool = False  # only a key shows that a bottle with another value is the same
    is_stored: bool = True  # otherwise it only helps to find the wine
    is_plain: bool = False  # a line of text, which needs no code of its own to be read or edited
    name: str = ""  # filled in from BottleDetails


def plain_text(
    label: str, *, max_length: int, header: str = "", caption: str = "", names_wine: bool = False
) -> BottleField:
    """Declares a line of text that appears everywhere, by default under its label."""
    return BottleField(
        header=header or label,
        label=label,
        caption=caption or label.lower(),
        max_length=max_length,
        names_wine=names_wine,
        is_plain=True,
    )


class BottleDetails(NamedTuple):
    """Everything about a bottle but its key. Bottles with equal details form one lot. A tuple, for speed.

    The export has its columns in this order, so add a field at the end.
    """

    name: Annotated[str, BottleField(header="Name", label="Wine", caption="name", max_length=200, names_wine=True)]
    producer: Annotated[str, plain_text("Producer", max_length=200, names_wine=True)] = ""
    vintage: Annotated[
        int | None,
        BottleField(
            header="Vintage", label="Vintage", caption="vintage", changes_with=("non_vintage",), names_wine=True
        ),
    ] = None
    non_vintage: Annotated[bool, BottleField()] = False
    size_ml: Annotated[
        int, BottleField(header="Size ml", label="Bottle size", caption="size", kind="size", names_wine=True)
    ] = 750
    colour: Annotated[str, BottleField(header="Colour", label="Colour", caption="colour")] = ""
    country: Annotated[str, BottleField(header="Country", label="Country", caption="country", max_length=80)] = ""
    region: Annotated[str, BottleField(header="Region", label="Region", caption="region", max_length=120)] = ""
    paid: Annotated[
        Decimal | None,
        BottleField(header="Paid", label="Price per bottle", caption="price paid", changes_with=("paid_currency",)),
    ] = None
    paid_currency: Annotated[str, BottleField(header="Paid currency", label="Price currency", kind="currency")] = ""
    purchased_on: Annotated[
        date | None, BottleField(header="Purchased on", label="Bought on", caption="date bought")
    ] = None
    store: Annotated[str, plain_text("Bought at", header="Store", caption="shop", max_length=120)] = ""
    location: Annotated[str, BottleField(header="Location", label="Location", caption="location", max_length=80)] = ""
    bin: Annotated[str, plain_text("Bin", max_length=80)] = ""
    drink_from: Annotated[
        int | None,
        BottleField(header="Drink from", label="Drink from", caption="drinking window", changes_with=("drink_until",)),
    ] = None
    drink_until: Annotated[int | None, BottleField(header="Drink until", label="Drink until")] = None
    note: Annotated[str, BottleField(header="Note", label="Remark", caption="note", max_length=MAX_NOTE_LENGTH)] = ""
    own_value: Annotated[
        Decimal | None,
        BottleField(
            header="Own value",
            label="Your estimate per bottle",
            caption="your estimate",
            changes_with=("own_currency",),
        ),
    ] = None
    own_currency: Annotated[str, BottleField(header="Own value currency", label="Estimate currency")] = ""
    gtin: Annotated[str, BottleField(is_stored=False)] = ""
    wine_id: Annotated[str, BottleField(header="Wine id", max_length=40, is_stored=False)] = ""
    source_wine: Annotated[str, BottleField(header="Source wine", max_length=40)] = ""
    rating: Annotated[int | None, BottleField(header="Rating", caption="rating")] = None
    grapes: Annotated[str, plain_text("Grapes", max_length=200)] = ""
    # A newer market value replaces the stored one without a question (importing/compare/refreshes.py).
    imported_value: Annotated[Decimal | None, BottleField(header="Market value", kind="market_value")] = None
    imported_currency: Annotated[str, BottleField(header="Market value currency", kind="market_currency")] = ""
    imported_value_on: Annotated[date | None, BottleField(header="Market value on", kind="valued_on")] = None
    is_spirit: Annotated[bool, BottleField()] = False  # files say so in the column of the colour
    rated_at: Annotated[datetime | None, BottleField(header="Rated at")] = None
    # The ID of a wine that the owner has chosen in any vintage, or NO_WINE.
    chosen_wine: Annotated[str, BottleField(header="Chosen wine", max_length=40, is_stored=False)] = ""


def _list_fields() -> Iterator[BottleField]:
    for name, annotation in get_type_hints(BottleDetails, include_extras=True).items():
        match getattr(annotation, "__metadata__", ()):
            case [BottleField() as field]:
                yield replace(field, name=name, kind=field.kind or name)
            case _:
                raise TypeError(f"BottleDetails.{name} must be annotated with a BottleField or with plain_text().")


class _MaxLengths(dict[str, int]):
    """The model asks for a length while it is imported, which is before checks.py can say what is missing."""

    def __missing__(self, name: str) -> int:
        raise KeyError(f"Declare {name} with its max_length in BottleDetails, in bottle_fields.py.")


FIELDS = {field.name: field for field in _list_fields()}
PLAIN_FIELDS = [field for field in FIELDS.values() if field.is_plain]
STORED_DETAILS = [field.name for field in FIELDS.values() if field.is_stored]
MAX_LENGTHS = _MaxLengths({field.name: field.max_length for field in FIELDS.values() if field.max_length})
