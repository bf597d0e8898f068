"""Fills in the forms of a cellar as a browser does, and reads what their pages say."""

import csv
import io
import re
from html import unescape
from typing import Any

from django.test import Client

from tests.helpers.cellars.household.cast import accept, download, read, upload
from winecellar.cellars.models import Bottle


def submit(client: Client, path: str, **typed: Any) -> tuple[str, str]:
    """Sends a page's form with what it shows, except `typed`. Returns the page's words, and the messages afterwards."""
    page = client.get(path)
    shown = {field.name: field.value() for field in page.context["form"]}
    fields = {name: value for name, value in (shown | typed).items() if value is not None}
    return read(page), send(client, path, **fields)


def send(client: Client, path: str, **fields: Any) -> str:
    """Returns the messages on the next page."""
    response = client.post(path, fields, follow=True)
    assert response.redirect_chain, read(response)
    return unescape(" ".join(re.findall(r'class="message \w+" role="status">([^<]*)', response.text)))


def add(client: Client, path: str = "/cellar/add/other", **typed: Any) -> Bottle:
    submit(client, path, **typed)
    return Bottle.objects.latest("pk")


def add_path(row: Bottle) -> str:
    """Returns where “Add” leads from the page of these bottles."""
    return f"/cellar/wines/bottle/{row.pk}/add?vintage={row.vintage_label}"


def edit(client: Client, row: Bottle, **typed: Any) -> tuple[str, str]:
    return submit(client, f"/cellar/bottles/{row.pk}/edit", **typed)


def choose(client: Client, row: Bottle, wine_id: str) -> str:
    return send(client, f"/cellar/bottles/{row.pk}/wine", wine=wine_id, any_vintage="yes")


def exported(client: Client) -> list[dict[str, str]]:
    """Leaves out the checksums, which differ between cellars."""
    rows = csv.DictReader(io.StringIO(download(client, "/cellar/export")))
    return [row | {"Winecellar checksum": ""} for row in rows]


def copy_cellar(source: Client, target: Client) -> None:
    accept(target, upload(target, download(source, "/cellar/export")))
