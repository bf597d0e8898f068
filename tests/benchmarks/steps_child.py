"""Runs the product's part of the benchmark `steps`, also with another checkout's code, and prints CPU times as JSON."""

# ruff: noqa: E402 (Django is set up before its models are imported)
from __future__ import annotations

import io
import json
import os
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from uuid import uuid4

import django

django.setup()
from django.core.management import call_command
from django.test import Client
from django.utils import timezone

from jobs.lib.database import execute
from jobs.lib.garbage_collection import freeze_loaded_objects
from jobs.models import Delivery
from jobs.testing import run_job
from jobs.worker.process.draining import drain
from pricing.models import CatalogueFile, Merchant
from tests.benchmarks.process import cpu_seconds
from tests.helpers import cast
from tests.helpers.catalogues import uploading
from winecellar.accounts.models import User
from winecellar.cellars.models import Import

try:
    from pricing.catalogues.rows import row_source
except ModuleNotFoundError:  # Remove after 0.16.0: this is where 0.15.0 has it.
    from pricing.catalogues import row_source

HOUR = 3_600
REQUESTS = 25  # of each kind in a turn
TURNS = 4
ENTRIES = 100_000
FILL_CACHE = """
INSERT INTO accounts_cacheentry (key, value, expires_at)
SELECT 'sent-form:' || md5(n::text), '{}', now() + interval '1 hour' + n * interval '10 seconds'
FROM generate_series(1, %s) n
"""
seconds: dict[str, float] = defaultdict(float)


@contextmanager
def step(name: str, *, repeats: int = 1) -> Iterator[None]:
    server_pid = int(os.environ["BENCH_SERVER_PID"])
    before = cpu_seconds(server_pid) + time.process_time()
    yield
    seconds[name] += (time.process_time() + cpu_seconds(server_pid) - before) / repeats


def sign_in() -> Client:
    client = Client(SERVER_NAME="localhost")
    client.force_login(User.objects.create_user(f"{uuid4().hex}@bench.example", confirmed=True, name="P"))
    return client


def send_forms() -> None:
    """Takes turns with an empty and a full cache, after a turn that loads the code."""
    request_pages(entries=0)
    seconds.clear()
    for _ in range(TURNS):
        request_pages(entries=0)
        request_pages(entries=ENTRIES)


def request_pages(*, entries: int) -> None:
    execute("TRUNCATE accounts_cacheentry")
    execute(FILL_CACHE, [entries])
    execute("VACUUM ANALYZE accounts_cacheentry")
    client = sign_in()
    with step(f"a form, {entries:,} entries", repeats=TURNS * REQUESTS):
        for _ in range(REQUESTS):
            form = {"currency": "USD", "csrfmiddlewaretoken": uuid4().hex}
            assert client.post("/cellar/settings", form).status_code == 302
    with step(f"a suggestion, {entries:,} entries", repeats=TURNS * REQUESTS):
        for _ in range(REQUESTS):
            assert client.get("/wines/suggestions?q=chateau").status_code == 200


def import_list(path: str) -> None:
    Merchant.objects.create(pk="mch_first", name="first", currency="USD", default_size_ml=750)
    with step("import"):
        call_command("import_catalogue", "mch_first", path, stdout=io.StringIO(), stderr=io.StringIO())


def sign_in_as_operator() -> Client:
    client = sign_in()
    user = User.objects.get(pk=client.session["_auth_user_id"])
    client.force_login(cast.with_app(user))
    User.objects.update(is_staff=True, is_superuser=True)
    client.get("/shops/upload")
    return client


def wait_for_preview(page: Any) -> Any:
    """Runs the task that reads a long file, if the request has left it to that."""
    if "Show offers" not in page.text:
        Delivery.objects.update(visible_at=timezone.now())
        drain(["tasks-default"], seconds=HOUR)
    return uploading.reload(page)


def preview_first_list(path: str) -> None:
    client, data = sign_in_as_operator(), Path(path).read_bytes()
    with step("the first preview"):
        page = wait_for_preview(uploading.upload(client, data))
    with step("the preview with the answers"):
        page = wait_for_preview(uploading.press(page, "Show offers", currency="USD", tax="included"))
    uploading.publish(page)


def read_barely() -> None:
    file = CatalogueFile.objects.get()
    with step("a bare reading"):
        assert sum(map(len, row_source.CatalogueReader(file).batches(1_000)))


def preview_next_list(path: str) -> None:
    client = sign_in_as_operator()
    with step("next month's preview"):
        assert "Publish prices" in wait_for_preview(uploading.upload(client, Path(path).read_bytes())).text


def run_subscriptions() -> None:
    for name in ("family-joining", "search-index"):
        with step(name):
            drain([name], seconds=HOUR)
    with step("other subscriptions, and what follows"):
        drain(seconds=HOUR)


def request_page(name: str, send: Callable[[], Any]) -> Any:
    """Sends a request of a cellar's import, and lets the worker take its step if it was left to that."""
    with step(name):
        page = send()
    assert page.status_code == 200
    if page.request["PATH_INFO"] != "/cellar/import/waiting":
        return page
    with step(f"{name}: the worker"):
        from winecellar.cellars.import_steps import take_step  # another checkout may lack it
        from winecellar.cellars.models import ImportStep

        take_step.call(ImportStep.objects.values_list("pk", flat=True).get())
    with step(f"{name}: the next page"):
        return page.client.get("/cellar/import/waiting", follow=True)


def import_cellar(path: str) -> None:
    """Follows the redirects, as a browser does. The rows are described only afterwards."""
    client = sign_in()
    for address in ("/cellar", "/cellar/import"):
        client.get(address)
    with Path(path).open("rb") as file:
        page = request_page("uploading", lambda: client.post("/cellar/import", {"file": file}, follow=True))
    preview = page.request["PATH_INFO"]
    request_page("the page of columns", lambda: client.get(f"{preview}/columns"))
    request_page("confirming", lambda: client.post(f"{preview}/apply", follow=True))


def finish_cellar() -> None:
    with step("the worker's tasks"):
        drain(seconds=HOUR)
    with step("the job match-bottles"):
        run_job("match-bottles")


def undo_cellar_import() -> None:
    imported = Import.objects.only("cellar").get()
    client = Client(SERVER_NAME="localhost")
    client.force_login(imported.cellar.owner)
    request_page("the cellar", lambda: client.get("/cellar"))
    request_page("undoing", lambda: client.post(f"/cellar/imports/{imported.pk}/undo", follow=True))


def main(name: str, *arguments: str) -> None:
    freeze_loaded_objects()  # as the web server and the workers do
    if name == "forms":
        send_forms()
    elif name == "first-previews":
        preview_first_list(*arguments)
    elif name == "bare-reading":
        read_barely()
    elif name == "next-preview":
        preview_next_list(*arguments)
    elif name == "import":
        import_list(*arguments)
    elif name == "subscriptions":
        run_subscriptions()
    elif name == "cellar":
        import_cellar(*arguments)
    elif name == "cellar-undo":
        undo_cellar_import()
    else:
        finish_cellar()


if __name__ == "__main__":
    main(*sys.argv[1:])
    print(json.dumps(seconds), flush=True)
