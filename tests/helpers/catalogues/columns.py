"""Imports tables, and answers the questions about their columns."""

from django.urls import reverse

from pricing.catalogues.readers.cells.packs import is_pack
from pricing.column_choice import field_name
from pricing.models import CatalogueSettings
from pricing.names.bottle_sizes import COUNT_MISSING
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.catalogues.reading import take
from tests.helpers.catalogues.uploading import press

BRANDS = csv("Hollin,Barolo Cannubi,2019,70", "Marten,Rioja Alta Viña Sola,2019,14", head="Brand,Name,Vintage,Price")
RIGHTS = ("view_cataloguefile", "add_cataloguefile", "change_cataloguesettings")


def imported_by_older_release(shop, data, **kinds):
    """Imports a file as 0.2.0 did, which gave these kinds to some columns without a person's choice."""
    file = taken(shop, data, chosen_columns={"": kinds})
    CatalogueSettings.objects.update(chosen_columns={})
    for sheet in file.sheets:
        del sheet["waits"]
        for column in sheet["columns"]:
            del column["is_clear"]
    file.settings.chosen_columns = {}
    file.save()


def open_questions(client, file):
    """Follows the link of a file's report or email."""
    return client.get(reverse("list-answers", args=[file.pk]), follow=True)


def open_choice(client, file):
    """Returns the preview's address and values, as filled in by a person who agrees with each of our guesses."""
    page = open_questions(client, file)
    forms = page.context["forms"]
    values = {field.html_name: field.value() for field in forms.prices}
    if "tax" in values:
        values["tax"] = values["tax"] or "included"
    for form in forms.sheets:
        values |= {field.html_name: field.value() for field in form}
        values |= {form.add_prefix(field_name(column)): column.kind for column in form.open_columns}
        if "verdict" in form.fields:
            values[form.add_prefix("verdict")] = "yes"
    return page.wsgi_request.path, {name: value for name, value in values.items() if value}


def publish_choice(client, address, values):
    """Sends the answers, and publishes the preview that they give. Returns that preview. Nothing is imported yet."""
    preview = client.post(address, values, follow=True)
    if "since" in values:  # this question appears with a changed answer
        preview = press(preview, "Show offers", since=values["since"])
    press(preview, "Publish prices")
    return preview


def table(*lines):
    return "".join(f"{line}\n" for line in lines)


def size_of(row):
    """Writes a row's size with the number of bottles that its price is for, or “case” if that is missing."""
    if row.unclear:
        return f"case, {row.size}" if row.unclear == COUNT_MISSING else row.unclear
    if row.pack in ("", "1") or is_pack(row.size):
        return row.size
    return f"{row.pack} x {row.size or 'bottle'}"


def fields(data, *names, **settings):
    taken = take(data, **settings)
    assert (taken.fault, taken.rejected, taken.questions) == (None, [], [])
    rows = [tuple(size_of(row) if name == "size" else getattr(row, name) for name in names) for row in taken.raw]
    return [row[0] for row in rows] if len(names) == 1 else rows
