"""What is sent to a page has a limit before it is read; what one person does has a rate."""

from __future__ import annotations

import re
from collections.abc import Iterator
from io import BytesIO
from pathlib import Path
from typing import Any

import pytest
from django.conf import settings
from django.core.cache import cache
from django.core.files.uploadedfile import SimpleUploadedFile, TemporaryUploadedFile
from django.db import OperationalError, connection
from django.test import Client
from django.urls import reverse

from alerts.models import Alert
from tests.helpers.cast import alert, person, wine, with_app
from tests.helpers.pages.html import Page
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db
MEGABYTE = 1_000_000


@pytest.fixture(autouse=True)
def _nothing_counted() -> Iterator[None]:
    cache.clear()
    yield


@pytest.fixture
def on_disk(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The names of files that an upload wrote to disk."""
    made: list[str] = []
    real = TemporaryUploadedFile.__init__

    def note(file: TemporaryUploadedFile, name: str, *given: Any, **options: Any) -> None:
        made.append(name)
        real(file, name, *given, **options)

    monkeypatch.setattr(TemporaryUploadedFile, "__init__", note)
    return made


def send(client: Client, path: str, megabytes: int) -> int:
    file = SimpleUploadedFile("large.csv", b"x" * megabytes * MEGABYTE)
    return client.post(path, {"file": file, "upload": file}).status_code


def signed_in(user: User) -> Client:
    client = Client()
    client.force_login(user)
    return client


@pytest.mark.parametrize(
    "path", ["/sign-in", "/sign-up", "/new-password", "/cellar/import", "/admin/pricing/cataloguefile/add/", "/alerts"]
)
def test_a_large_body_of_a_stranger_is_refused_before_it_is_written_to_disk(path: str, on_disk: list[str]) -> None:
    assert send(Client(), path, 4) == 413
    assert on_disk == []


@pytest.mark.slow
def test_a_person_may_send_a_file_of_bottles_and_nothing_else_as_large(on_disk: list[str], settings: Any) -> None:
    alice = signed_in(person("alice"))
    assert send(alice, "/cellar/import", 4) == 302  # on to choosing its columns
    assert on_disk == ["large.csv", "large.csv"]
    del on_disk[:]
    for path in ("/wines/wn_4417", "/account/delete", "/admin/pricing/cataloguefile/add/"):
        assert send(alice, path, 4) == 413, path
    settings.UPLOAD_LIMITS = {"cellar-import": MEGABYTE}
    answer = alice.post("/cellar/import", {"file": SimpleUploadedFile("large.csv", b"x" * 7 * MEGABYTE)})
    assert answer.status_code == 413
    page = Page(answer.content.decode())
    assert "Nothing was saved. Go back and choose a file of up to 1 MB." in page.words
    assert page.faults == []
    assert on_disk == []


class StalledBody(BytesIO):
    def read(self, size: int | None = -1) -> bytes:
        raise ConnectionResetError


@pytest.mark.parametrize("content_type", ["multipart/form-data; boundary=x", "application/x-www-form-urlencoded"])
def test_a_form_that_stalls_is_blamed_on_the_connection(content_type: str) -> None:
    client = Client(enforce_csrf_checks=True)
    client.force_login(person("alice"))
    client.get("/cellar/import")
    answer = client.generic("POST", "/cellar/import", "a=b", content_type, **{"wsgi.input": StalledBody()})
    assert answer.status_code == 400
    assert "The connection was interrupted Nothing was saved." in Page(answer.text).words


def test_an_operator_may_send_a_merchants_list() -> None:
    charlie = with_app(User.objects.create_superuser("charlie@winecellar.example"))
    assert send(signed_in(charlie), "/admin/pricing/cataloguefile/add/", 4) == 200


@pytest.mark.slow
@pytest.mark.parametrize("path", ["/shops/add", "/setup/shop", "/shops/upload"])
def test_only_staff_may_send_a_large_price_list(path: str, on_disk: list[str]) -> None:
    assert send(signed_in(person("alice")), path, 4) == 413
    assert on_disk == []
    charlie = with_app(User.objects.create_superuser("charlie@winecellar.example"))
    assert send(signed_in(charlie), path, 4) != 413


def test_every_limited_route_exists() -> None:
    from django.urls import get_resolver

    from tests.helpers.deployment.addresses import routes

    names = {name for name, _ in routes(get_resolver())}
    assert set(settings.ACTION_RATES) <= names
    assert {name.removeprefix("admin:") for name in settings.UPLOAD_LIMITS} <= names


def test_the_proxys_limits_in_the_docs_are_ours() -> None:
    """Each in megabytes, by the address it is for."""
    page = (Path(settings.BASE_DIR) / "docs/hosting/proxy.md").read_text()
    documented = {
        where: int(size) for where, size in re.findall(r"location (\S+) {\s+client_max_body_size (\d+)m;", page)
    }
    elsewhere = documented.pop("/")
    room = settings.UPLOAD_FORM_BYTES // MEGABYTE
    ours = {reverse(name): most // MEGABYTE + room for name, most in settings.UPLOAD_LIMITS.items()}
    assert elsewhere == settings.DATA_UPLOAD_MAX_MEMORY_SIZE // MEGABYTE
    assert documented == {**ours, "/feeds/v1/catalogues": settings.CATALOGUE_MAX_BYTES // MEGABYTE}


# --- Rates ------------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_a_script_that_creates_alerts_is_stopped_and_others_are_not(settings: Any) -> None:
    settings.ACTION_RATES = {"wine": "3/m/user"}
    alice, bob = signed_in(person("alice")), signed_in(person("bob"))
    path = f"/wines/{wine().pk}"
    statuses = [alice.post(path, {"target": f"{100 + number}.00"}).status_code for number in range(5)]
    assert statuses == [302, 302, 302, 429, 429]
    assert Alert.objects.count() == 3
    assert alice.get(path).status_code == 200
    assert bob.post(path, {"target": "100.00"}).status_code == 302
    answer = alice.post(path, {"target": "90.00"})
    assert answer["Retry-After"] == "60"
    assert "Please wait a minute" in Page(answer.content.decode()).words


@pytest.mark.parametrize(
    "name", ["wine", "alert-search", "alert-delete", "alert-restore", "channel-add", "channel-action", "feed-open"]
)
def test_what_stores_rows_or_sends_something_has_a_rate_that_no_person_reaches(name: str) -> None:
    amount, duration, per = settings.ACTION_RATES[name].split(",")[0].split("/")
    assert (duration, per) == ("m", "user")
    assert 10 <= int(amount) <= 60


def test_deleting_alerts_is_limited_too(settings: Any) -> None:
    settings.ACTION_RATES = {"alert-delete": "1/m/user"}
    alice = signed_in(person("alice"))
    first, second = alert("150.00"), alert("140.00")
    assert alice.post(f"/alerts/{first.pk}/delete").status_code == 302
    assert alice.post(f"/alerts/{second.pk}/delete").status_code == 429
    assert Alert.live.get() == second


def test_while_the_database_is_down_a_limited_form_gets_a_503() -> None:
    alice = signed_in(person("alice"))

    def refuse(*_: Any) -> Any:
        raise OperationalError("the connection was refused")

    with connection.execute_wrapper(refuse):
        assert alice.post("/wines/wn_4417", {"target": "100.00"}).status_code == 503
