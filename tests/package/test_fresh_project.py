"""The code and the commands of the queue's guides and README work in a fresh project that has only its wheel."""

import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import django
import pytest

from tests import ROOT
from tests.jobs.standalone.project import Project, new_project

pytestmark = pytest.mark.slow

BLOCK = re.compile(r"```(python|sh)\n(.*?)```", re.DOTALL)
FILE = re.compile(r"# (?P<appends>at the end of )?(?P<name>[\w/.]+)(?P<is_for_older>, before Django 6\.1)?\n")
TUTORIAL, TASKS, EVENTS = ((ROOT / f"docs/queue/{name}.md").read_text() for name in ("tutorial", "tasks", "events"))
GUIDE = TUTORIAL + TASKS + EVENTS  # they build one shop, in this order
README = (ROOT / "jobs/README.md").read_text()
# `new_project` stands in for the first three. The server and the worker would not end.
NOT_RUN = (
    "pip install ",
    "createdb shop",
    "django-admin startproject shop .",
    "python manage.py runserver",
    "python manage.py run_worker ",
)
POSTGRES = 'DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "shop"}}\n'
RUN_COMMANDS = """
import json, sys
from django.core.management import execute_from_command_line
for arguments in json.load(sys.stdin):
    execute_from_command_line(["manage.py", *arguments])
"""
RETRY_IN_THE_ADMIN = """
from django.test import Client
alice = Client(SERVER_NAME="localhost")
alice.force_login(User.objects.get())
[row] = alice.get("/admin/jobs/taskrecord/?status=failed").context_data["rows"]
alice.post(f"/admin/jobs/taskrecord/act/retry/?task={row.task.event_id}", {"note": "Created the folder"})
"""
HUNDRED_PAYMENTS = """
from orders.payments import pay
from orders.tasks import change_points
for amount in range(1, 101):
    pay("bob@example.com", None if amount == 50 else amount)
change_points.enqueue("alice@example.com", 2)
"""


@pytest.fixture
def project(tmp_path: Path) -> Iterator[Project]:
    with new_project(tmp_path, database="shop", extras=["tasks"] if django.VERSION < (6, 0) else []) as made:
        made.write("shop/settings.py", "from datetime import timedelta\nJOBS_RETRY_BACKOFF_BASE = timedelta(0)\n")
        yield made


def write_code(project: Project, code: str) -> None:
    file = FILE.match(code)
    assert file, code
    if django.VERSION < (6, 0):
        code = re.sub(r"(?m)^.*  # on Django 5\.2: ", "", code)
    if not file["appends"]:
        (project.folder / file["name"]).unlink(missing_ok=True)
    if not file["is_for_older"] or django.VERSION < (6, 1):
        project.write(file["name"], code)


def read_commands(script: str) -> Iterator[list[str]]:
    """Yields the arguments of each call of manage.py that a block of commands stands for."""
    for line in script.splitlines():
        if line.startswith(NOT_RUN):
            continue
        match shlex.split(line, comments=True):
            case ["python", "manage.py", "createsuperuser"]:
                yield ["createsuperuser", "--no-input", "--username=alice", "--email=alice@example.com"]
            case ["python", "manage.py", "shell" | "run_job" as command, *arguments]:
                yield [command, *arguments]
                yield ["run_worker", "--until-empty"]  # the reader has left a worker running
            case ["python", "manage.py", *arguments]:
                yield arguments
            case _:
                raise AssertionError(f"unknown command: {line}")


def follow_in_one_process(project: Project, page: str) -> str:
    """Writes all code of a page, and then runs all its commands. That spares a start of Django for each."""
    commands = []
    for kind, text in BLOCK.findall(page):
        if kind == "python":
            write_code(project, text)
            continue
        for command in read_commands(text):
            if command[0] == "startapp":  # the code goes into its folder
                project.manage(*command)
            else:
                commands.append(command)
    return project.python("-c", RUN_COMMANDS, text=json.dumps(commands), DJANGO_SETTINGS_MODULE="shop.settings")


def follow_the_guide(project: Project) -> dict[str, str]:
    """Returns the output of each section."""
    output = {}
    for section in GUIDE.split("\n## ")[1:]:
        printed = []
        for kind, text in BLOCK.findall(section):
            if kind == "python":
                write_code(project, text)
            else:
                printed += [project.manage(*command) for command in read_commands(text)]
        output[section.partition("\n")[0]] = "".join(printed)
    return output


def test_the_guides_to_tasks_need_no_words_of_events() -> None:
    tutorial, _ = TUTORIAL.split("\n## Next steps\n")
    tasks, _ = TASKS.split("\n## Next steps\n")
    _, from_existing_project = (ROOT / "docs/queue/installation.md").read_text().split("\n## In an existing project\n")
    existing_project = from_existing_project.partition("\n## ")[0]
    words = r"(?i)\b(?:event|message|subscri|publish|route|handler|dead.letter|redriv|consumer|deliver)\w*"
    assert re.findall(words, tutorial + tasks + existing_project) == []


@pytest.mark.expensive
def test_the_code_of_the_readme_and_of_the_guide_runs(project: Project) -> None:
    """They share a project, since building and migrating one takes most of the time."""
    settings = project.folder / "shop/settings.py"
    new_settings = settings.read_text()
    project.write("shop/settings.py", POSTGRES)  # the README takes that for granted
    output = follow_in_one_process(project, README)
    assert "Hello, Alice!\n" in output
    assert "Receipt for alice@example.com\n" in output

    settings.write_text(new_settings)
    output = follow_in_one_process(project, GUIDE)
    emails = ("Subject: Welcome\n", "Subject: Your statement\n", "Subject: Receipt for $40\n")
    for printed in ("\ncancelled\n", "Ran 2 tests", *emails):
        assert printed in output
    assert {file.name for file in project.folder.glob("*.txt")} == {"customers.txt", "nightly.txt"}


@pytest.mark.soak
def test_the_guide_leads_from_the_wheel_to_tasks_and_events(project: Project) -> None:
    output = follow_the_guide(project)
    result_id = re.search(r"evt_\w+", output["Run a task"])[0]
    show = (
        f"from orders.tasks import *; r = export_customers.get_result('{result_id}'); print(r.status, r.return_value)"
    )
    assert "SUCCESSFUL 0\n" in project.manage("shell", "-c", show)
    assert "".join(output.values()).count("Subject: Receipt for $40\n") == 1
    assert "Ran 2 tests" in output["Test"]
    assert "\ncancelled\n" in output["Delay or cancel a task"]
    assert "Subject: Welcome\n" in output["Use a second queue"]
    assert (project.folder / "nightly.txt").exists()

    (project.folder / "exports").mkdir()
    project.manage("shell", "-c", RETRY_IN_THE_ADMIN)
    project.manage("run_worker", "--until-empty")
    assert (project.folder / "exports/customers.txt").read_text() == "alice@example.com"

    project.manage("shell", "-c", HUNDRED_PAYMENTS)
    sent = re.findall(r"Subject: Receipt for \$(\d+)", project.manage("run_worker", "--until-empty"))
    assert sorted(map(int, sent)) == [amount for amount in range(1, 101) if amount != 50], "one each, beside a bad one"
    show = "print(*Customer.objects.order_by('email').values_list('points', flat=True))"
    assert "42 5000\n" in project.manage("shell", "-c", show)
