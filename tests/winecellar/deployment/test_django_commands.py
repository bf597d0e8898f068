"""Django's usual commands work, or say in one line what to do."""

import os
import re
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from copy import deepcopy
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import pytest
from django.core.management import CommandError, call_command
from django.db import connection
from django.test import Client

from tests.helpers import databases, loaded
from tests.helpers.ports import CLOSED_PORT
from tests.tools.run import PRODUCTION
from winecellar.accounts.models import UnsentEmail, User
from winecellar.config.refusing_runner import USE_MAKE_TEST, RefusingRunner
from winecellar.embedded_postgres import ROOT

LINK = r"http\S+/setup/browser\S+"
NO_DATABASE = f"postgres://nobody@127.0.0.1:{CLOSED_PORT}/nothing"
EDITED_SETTINGS = """
from winecellar.settings import *

STATICFILES_DIRS.append(Path(__file__).parent)
TEMPLATES[0]["DIRS"].append(Path(__file__).parent)
ROOT_URLCONF = "own_urls"
"""
EDITED_URLS = """
from django.shortcuts import render
from django.urls import path
from winecellar.urls import *

urlpatterns = [path("page/<template_name>", render), *urlpatterns]
"""


@pytest.mark.parametrize("labels", [[], ["."], ["tests.alerts"], ["./tests/alerts"], ["security"]])
def test_the_test_runner_names_our_command_if_it_would_run_none_of_our_tests(labels):
    with pytest.raises(CommandError, match="make test"):
        RefusingRunner(verbosity=0).build_suite(labels)


def run_test_command(folder: Path, *labels: str) -> subprocess.CompletedProcess[str]:
    environment = {**os.environ, "PYTHONPATH": str(ROOT), "WINECELLAR_DIR": str(folder), "DATABASE_URL": ""}
    command = [sys.executable, "-m", "winecellar.cli", "manage", "test", *labels]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.expensive
def test_the_test_command_needs_no_tests_folder_and_starts_no_postgres(tmp_path):
    done = run_test_command(tmp_path)
    assert (done.returncode, done.stderr) == (1, f"CommandError: {USE_MAKE_TEST}\n")
    assert list(tmp_path.iterdir()) == []


@pytest.mark.expensive
def test_the_test_command_still_runs_the_tests_of_a_sites_own_app(tmp_path):
    own = "import unittest\nclass Own(unittest.TestCase):\n    def test_it(self): self.fail('own')\n"
    (tmp_path / "own_tests.py").write_text(own)
    done = run_test_command(tmp_path, "own_tests")
    assert done.returncode == 1
    assert "AssertionError: own" in done.stderr


@pytest.fixture
def runserver(transactional_db, settings, monkeypatch, capsys) -> Callable[..., str]:
    """Runs the command on a local site, without listening, and returns its output."""
    settings.SITE_URL, settings.LOCAL_STAFF_NEED_SECOND_FACTOR = "http://127.0.0.1:8000", False
    settings.TEMPLATES = deepcopy(settings.TEMPLATES)  # the command changes them

    def bind(_host, port, _handler, on_bind, **_):
        on_bind(port)

    def run(*arguments: str) -> str:
        call_command("runserver", *arguments, use_reloader=False)
        return capsys.readouterr().out

    monkeypatch.setattr("django.core.management.commands.runserver.run", bind)
    return run


def test_the_link_of_runserver_opens_the_admin_for_a_superuser_who_is_created_later(runserver):
    (link,) = re.findall(LINK, runserver())
    call_command("createsuperuser", email="vera@winecellar.example", interactive=False)
    browser = Client()
    browser.force_login(User.objects.get())
    assert "“runserver” printed" in browser.get("/admin/", follow=True).text
    browser.get(link)
    assert browser.get("/admin/").status_code == 200


@pytest.mark.slow
@pytest.mark.parametrize(
    ("address", "url"),
    [
        ("8000", "http://127.0.0.1:8000"),
        ("localhost:8000", "http://localhost:8000"),
        ("0:8000", "http://127.0.0.1:8000"),
        ("8001", "http://127.0.0.1:8001"),
        ("[::1]:8001", "http://[::1]:8001"),
    ],
)
def test_runserver_links_to_its_own_address_and_says_if_emails_do_not(runserver, address, url):
    output = runserver(address)
    assert f"{url}/setup/browser?" in output
    assert (f"set SITE_URL={url} " in output) == url.endswith("8001")


@contextmanager
def real_runserver(log: Path, *options: str, **variables: str) -> Iterator[Callable[[str], str]]:
    """Starts the command with the shipped settings. Yields a function that waits for a text and returns the output."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    environment = {**os.environ, "PYTHONUNBUFFERED": "1", "SECRET_KEY": "own-" * 13}
    del environment["STAFF_NEED_SECOND_FACTOR"]
    name = f"runserver_{os.getpid()}"
    environment |= {"DATABASE_URL": databases.create(name), **variables}
    with log.open("w") as output:
        command = [sys.executable, "manage.py", "runserver", str(port), *options]
        process = subprocess.Popen(
            command, cwd=ROOT, env=environment, stdout=output, stderr=output, start_new_session=True
        )

    def wait_for(text: str) -> str:
        deadline = time.monotonic() + 300
        while text not in log.read_text():
            assert process.poll() is None, log.read_text()
            assert time.monotonic() < deadline, log.read_text()
            time.sleep(0.1)
        return log.read_text()

    try:
        yield wait_for
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)  # with the child that the reloader has started
        process.wait()
        databases.drop(name)


@pytest.mark.expensive
@pytest.mark.processes
@pytest.mark.parametrize(
    ("variables", "has_link"),
    [
        pytest.param({}, True, marks=pytest.mark.expensive),  # a quick test follows that link
        pytest.param(PRODUCTION, False, marks=pytest.mark.expensive),
        ({**PRODUCTION, "SITE_URL": "http://localhost:8000", "ALLOWED_HOSTS": "localhost"}, False),
        ({"SITE_URL": "http://cellar.example"}, False),
        pytest.param({"STAFF_NEED_SECOND_FACTOR": "true"}, False, marks=pytest.mark.expensive),
    ],
    ids=["development", "production", "production on localhost", "public name", "second factor wanted"],
)
def test_runserver_prints_a_link_only_on_a_local_site(tmp_path, variables, has_link):
    with real_runserver(tmp_path / "log", "--noreload", **variables) as wait_for:
        url = re.findall(r"development server at (\S+)", wait_for("Quit the server"))[0]
        urlopen(f"{url}healthz", timeout=300).close()  # it answers only after it has printed everything
        assert ("/setup" in (tmp_path / "log").read_text()) == has_link


@pytest.mark.expensive
@pytest.mark.processes
def test_runserver_outlives_a_mistake_in_the_code(tmp_path):
    module = tmp_path / "own_settings.py"
    module.write_text("from winecellar.settings import *\nINSTALLED_APPS += ['own_app']\n")
    app = tmp_path / "own_app.py"
    app.write_text("")
    mistake = tmp_path / "mistake.py"
    mistake.write_text("def (")
    options = ("--settings=own_settings", f"--pythonpath={tmp_path}")
    with real_runserver(tmp_path / "log", *options, LOG_LEVEL="DEBUG") as wait_for:
        wait_for("Quit the server")
        wait_for(f"{app} first seen")
        wait_for(f"Watching dir {ROOT / 'winecellar' / 'templates'}")
        app.write_text("import mistake")
        wait_for("SyntaxError")
        wait_for(f"{mistake} first seen")
        mistake.write_text("print('The corrected code runs.', flush=True)")
        wait_for("The corrected code runs.")


@pytest.fixture(scope="module")
def edited_site(tmp_path_factory) -> Iterator[tuple[Path, str, Callable[[str], str]]]:
    """Runs the command with a folder of more static files and templates. Yields that, its URL and `wait_for`."""
    folder = tmp_path_factory.mktemp("edited")
    (folder / "own_settings.py").write_text(EDITED_SETTINGS)
    (folder / "own_urls.py").write_text(EDITED_URLS)
    (folder / "edited.css").write_text("a { color: red }")
    options = ("--noreload", "--settings=own_settings", f"--pythonpath={folder}")
    with real_runserver(folder / "log", *options) as wait_for:
        url = re.findall(r"development server at (\S+)", wait_for("Quit the server"))[0]
        yield folder, url, wait_for


@pytest.mark.expensive
@pytest.mark.processes
def test_runserver_serves_static_files_as_they_are_now(edited_site):
    folder, url, _ = edited_site
    with urlopen(f"{url}static/edited.css", timeout=300) as response:
        cached = {"If-None-Match": response.headers["ETag"]}
        assert "max-age=0" in response.headers["Cache-Control"]
    for name, text in [
        ("edited.css", "a { color: red } b { color: blue }"),
        ("edited.css", "a {}"),
        ("new.css", "i {}"),
    ]:
        (folder / name).write_text(text)
        with urlopen(Request(f"{url}static/{name}", headers=cached), timeout=300) as response:
            assert response.headers["Content-Length"] == str(len(text))
            assert response.read().decode() == text


@pytest.mark.expensive
@pytest.mark.processes
def test_runserver_names_the_file_and_line_of_an_error_in_a_template_only_in_the_terminal(edited_site):
    folder, url, wait_for = edited_site
    mistakes = {"filter": "{{ 1|no_such }}", "url": "{% url 'no-such' %}", "include": "{% include 'no_such.html' %}"}
    for name, mistake in mistakes.items():
        part = folder / f"{name}_part.html"
        part.write_text(f"one\ntwo\n{mistake}\nfour\n")
        (folder / f"{name}.html").write_text(f"{{% include '{part.name}' %}}")
        with pytest.raises(HTTPError) as raised:
            urlopen(f"{url}page/{name}.html", timeout=300)
        with raised.value as response:
            page = response.read().decode()
        assert "Something went wrong" in page
        assert part.name not in page
        assert f'In the template "{part}", line 3\n' in wait_for(f"/page/{name}.html")


@pytest.mark.expensive
def test_runserver_says_in_one_line_that_the_database_does_not_answer():
    command = [sys.executable, "manage.py", "runserver", "127.0.0.1:0"]
    environment = {**os.environ, "DATABASE_URL": NO_DATABASE}
    done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False, timeout=300)
    (line,) = done.stderr.splitlines()
    assert line.startswith("The database does not answer")
    assert done.returncode == 1


@pytest.mark.expensive
def test_sendtestemail_says_where_the_email_is_or_why_it_failed(transactional_db):
    database = databases.url(connection.settings_dict["NAME"])
    command = ("manage.py", "sendtestemail", "vera@winecellar.example")
    assert "/mailbox" in loaded.run(*command, DATABASE_URL=database, EMAIL_URL="")
    assert UnsentEmail.objects.get().to == "vera@winecellar.example"
    with pytest.raises(AssertionError, match=r"^CommandError: The test email could not be sent: .*refused.* Check"):
        loaded.run(*command, DATABASE_URL=database, EMAIL_URL=f"smtp://127.0.0.1:{CLOSED_PORT}")


def test_dbshell_goes_to_the_host_in_the_query_of_the_url(monkeypatch):
    for name, value in {"HOST": "", "PORT": "", "OPTIONS": {"host": "/our/socket", "port": 5433}}.items():
        monkeypatch.setitem(connection.settings_dict, name, value)
    commands = []
    monkeypatch.setattr(subprocess, "run", lambda command, **_: commands.append(" ".join(command)))
    call_command("dbshell")
    assert "-h /our/socket -p 5433" in commands[0]
