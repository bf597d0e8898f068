"""Each declared field of a bottle is imported, compared, undone, edited, exported and shown."""

from datetime import date
from decimal import Decimal
from typing import Any

import pytest
from django.test import Client

from tests.helpers.cast import person
from tests.helpers.cellars.cast import SLOT, bottle, cellar
from tests.helpers.cellars.exports import read
from winecellar.cellars import checks
from winecellar.cellars.bottle_fields import FIELDS, MAX_LENGTHS, PLAIN_FIELDS, STORED_DETAILS, BottleDetails
from winecellar.cellars.bottles.forms import EDITED_FIELDS, BottleForm
from winecellar.cellars.importing import own_format
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.export import export_lots
from winecellar.cellars.importing.parsed_rows import Lot
from winecellar.cellars.importing.preview.services import preview_file
from winecellar.cellars.importing.read.column_kinds import LABELS
from winecellar.cellars.importing.undo import undo_import
from winecellar.cellars.models import Bottle, Import

# Two values of each stored field.
EXAMPLES: dict[str, tuple[Any, Any]] = {
    **{name: (f"Old {name}", f"New {name}") for name in MAX_LENGTHS},
    "vintage": (2016, None),
    "non_vintage": (False, True),
    "size_ml": (1500, 375),
    "colour": ("red", "white"),
    "is_spirit": (False, False),  # a bottle with a colour is none; test_drink_next.py imports and exports a spirit
    "paid": (Decimal("10.50"), Decimal("11.00")),
    "paid_currency": ("EUR", "GBP"),
    "purchased_on": (date(2020, 1, 2), date(2021, 3, 4)),
    "drink_from": (2025, 2026),
    "drink_until": (2030, 2031),
    "own_value": (Decimal("20.00"), Decimal("21.00")),
    "own_currency": ("CHF", "EUR"),
    "rating": (90, 91),
    "rated_at": (SLOT.replace(year=2020), SLOT),  # a changed rating gets the time of its import
    "imported_value": (Decimal("30.00"), Decimal("31.00")),
    "imported_currency": ("GBP", "CHF"),
    "imported_value_on": (date(2024, 1, 2), date(2025, 1, 2)),
}
OLD = BottleDetails(**{name: EXAMPLES[name][0] for name in STORED_DETAILS})
NEW = BottleDetails(**{name: EXAMPLES[name][1] for name in STORED_DETAILS})


def stored(details: BottleDetails) -> dict[str, Any]:
    return {name: getattr(details, name) for name in STORED_DETAILS}


def import_details(details: BottleDetails) -> Import:
    content = "".join(own_format.write([Lot(details, 1, ["wc:1"])])).encode()
    preview = preview_file(cellar=cellar(), file_name="cellar.csv", content=content, now=SLOT)
    return apply_import(cellar=cellar(), import_id=preview.pk, now=SLOT)


def exported() -> BottleDetails:
    [lot] = read("".join(own_format.write(export_lots(cellar()))).encode()).lots
    return lot.details


@pytest.mark.slow
@pytest.mark.django_db
def test_each_field_is_imported_changed_undone_and_exported() -> None:
    import_details(OLD)
    assert Bottle.objects.values(*STORED_DETAILS).get() == stored(OLD)
    assert exported() == OLD

    second = import_details(NEW)
    [difference] = second.report["differences"]
    captions = [field.caption for field in FIELDS.values() if field.caption]
    assert [caption for caption in captions if f" {caption} from " not in difference["change"]] == []
    assert exported() == NEW

    undo_import(cellar=cellar(), import_id=second.pk, now=SLOT)
    assert exported() == OLD


def test_the_form_returns_each_field_that_it_shows() -> None:
    shown = BottleForm(bottle=Bottle(quantity=1, **stored(OLD)))
    form = BottleForm({field.name: str(field.value()) for field in shown})
    assert form.errors == {}
    assert form.details() == {"non_vintage": False} | {field.name: getattr(OLD, field.name) for field in EDITED_FIELDS}


def test_each_exported_field_has_a_kind_of_column() -> None:
    assert set(own_format.COLUMNS.values()) - LABELS.keys() == set()


def test_any_table_gives_a_plain_field_under_its_header() -> None:
    headers = ",".join(field.header for field in PLAIN_FIELDS)
    cells = ",".join(getattr(OLD, field.name) for field in PLAIN_FIELDS)
    [lot] = read(f"Wine,Vintage,Quantity,{headers}\nMontrose,2016,1,{cells}\n".encode()).lots
    assert [field.name for field in PLAIN_FIELDS if getattr(lot.details, field.name) != getattr(OLD, field.name)] == []


@pytest.mark.django_db
def test_the_wines_page_shows_each_plain_field(client: Client) -> None:
    texts = {field.name: getattr(OLD, field.name) for field in PLAIN_FIELDS}
    client.force_login(person("alice"))
    row = bottle(**texts)
    page = client.get(f"/cellar/wines/bottle/{row.pk}").text
    assert [name for name, text in texts.items() if text not in page] == [], (
        "Add it to cellar/wine_page/_purchase.html."
    )


@pytest.mark.parametrize(
    ("declared", "errors"),
    [
        ({}, []),
        ({"STORED_DETAILS": [name for name in STORED_DETAILS if name != "store"]}, ["cellars.E001"]),
        ({"STORED_DETAILS": [*STORED_DETAILS, "forgotten"]}, ["cellars.E002"]),
        ({"MAX_LENGTHS": MAX_LENGTHS | {"store": 500}}, ["cellars.E003"]),
    ],
)
def test_a_check_compares_the_model_with_the_declaration(
    declared: dict[str, Any], errors: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    for name, value in declared.items():
        monkeypatch.setattr(checks, name, value)
    assert [error.id for error in checks.check_bottle_fields()] == errors


def test_a_model_that_asks_for_an_undeclared_length_is_told_where_to_declare_it() -> None:
    with pytest.raises(KeyError, match="Declare forgotten with its max_length in BottleDetails"):
        MAX_LENGTHS["forgotten"]
