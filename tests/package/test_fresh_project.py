"""The code and the commands of docs/queue/tutorial.md work in a fresh project that has only the queue's wheel."""

import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import django
import pytest

from tests.standalone.project import ROOT, Project, new_project

pytestmark = pytest.mark.slow

BLOCK = re.compile(r"```(python|sh)\n(.*?)```", re.DOTALL)
FILE = re.compile(r"# (?P<appends>at the end of )?(?P<name>[\w/.]+)(?P<is_for_older>, before Django 6\.1)?\n")
GUIDE = (ROOT / "docs/queue/tutorial.md").read_text()
# `new_project` stands in for the first three. The server and the worker would not end.
NOT_RUN = (
    "pip install ",
    "createdb shop",
    "django-admin startproject shop .",
    "python manage.py runserver",
    "python manage.py run_worker ",
)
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


def run_command(project: Project, line: str) -> str:
    match shlex.split(line, comments=True):
        case ["python", "manage.py", "createsuperuser"]:
            return project.manage("createsuperuser", "--no-input", "--username=alice", "--email=alice@example.com")
        case ["python", "manage.py", "shell" | "run_job" as command, *arguments]:
            # The reader has left a worker running.
            return project.manage(command, *arguments) + project.manage("run_worker", "--until-empty")
        case ["python", "manage.py", *arguments]:
            return project.manage(*arguments)
    raise AssertionError(f"unknown command: {line}")


def follow_the_guide(project: Project) -> dict[str, str]:
    """Returns the output of each section."""
    output = {}
    for section in GUIDE.split("\n## ")[1:]:
        printed = []
        for kind, text in BLOCK.findall(section):
            if kind == "python":
                write_code(project, text)
            else:
                printed += [run_command(project, line) for line in text.splitlines() if not line.startswith(NOT_RUN)]
        output[section.partition("\n")[0]] = "".join(printed)
    return output


def test_the_first_part_of_the_guide_needs_no_words_of_events() -> None:
    first_part, _ = GUIDE.split("\n## Events and subscriptions\n")
    words = r"(?i)\b(?:event|message|subscri|publish|route|handler|dead.letter|redriv|consumer|deliver)\w*"
    assert re.findall(words, first_part) == []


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
