"""A household for the tests: alice's cellar, which she shares as “Ali”."""

import re
from typing import Any

from django.core.files.uploadedfile import SimpleUploadedFile
from django.test import Client
from django.utils import timezone

from tests.helpers.cast import person
from tests.helpers.cellars.cast import cellar
from tests.helpers.pages.html import Page
from winecellar.cellars.household import invitations, members
from winecellar.cellars.models import Bottle

DETAILS = {"name": "Pommard", "size_ml": "750", "quantity": "2", "paid_currency": "EUR", "own_currency": "EUR"}


def browser(name: str) -> Client:
    client = Client()
    client.force_login(person(name))
    return client


def link(owner: str = "alice") -> str:
    key = invitations.invite(cellar=cellar(owner), user_id=person(owner).pk, name="Ali", now=timezone.now())
    return f"/cellar/join/{key}"


def member(name: str = "bob", *, of: str = "alice") -> Client:
    """Lets a person join as “Bobby” or the like, and returns their browser."""
    invitation = invitations.find_invitation(link(of).rpartition("/")[2], now=timezone.now())
    assert invitation is not None
    members.join(invitation=invitation, user_id=person(name).pk, name=f"{name.title()}by", now=timezone.now())
    return browser(name)


def read(response: Any) -> str:
    """Returns the words of a well-formed page."""
    page = Page(response.text)
    assert page.faults == []
    return page.words


def get(client: Client, path: str) -> str:
    return read(client.get(path))


def post(client: Client, path: str, **fields: Any) -> str:
    return read(client.post(path, fields, follow=True))


def upload(client: Client, content: str, name: str = "wines.csv") -> str:
    """Returns the path of the preview."""
    return client.post("/cellar/import", {"file": SimpleUploadedFile(name, content.encode())})["Location"]


def accept(client: Client, preview: str) -> str:
    """Confirms a preview with the differences that it has selected, and returns its path."""
    selected = re.findall(r'name="difference" value="(\w+)"[^>]*checked', client.get(preview).text)
    post(client, f"{preview}/apply", difference=selected)
    return preview


def download(client: Client, path: str) -> str:
    return client.get(path).getvalue().decode()


def opens(client: Client, bottle: Bottle, note: str = "") -> str:
    return post(client, f"/cellar/bottles/{bottle.pk}/open", on="2024-03-01", note=note)


def version_on(client: Client, path: str) -> str:
    (version,) = re.findall(r'name="version" value="([^"]*)"', client.get(path).text)
    return str(version)
