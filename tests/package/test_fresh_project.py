"""The queue works in any Django project, by exactly the lines that docs/use-the-queue.md shows."""

import os
import re
import subprocess
import sys
from pathlib import Path

import psycopg
import pytest

from tests import databases

ROOT = Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"```(python|sh)\n(.*?)```", re.DOTALL)
HUNDRED_ORDERS = """
    for n in range(2, 101):
        publish([NewMessage("order.paid", "k", {"order_id": None if n == 50 else n, "email": f"{n}@example.com"})])
"""


def run(folder: Path, *command: str, text: str | None = None) -> str:
    kept = {name: os.environ[name] for name in ("PATH", "HOME") if name in os.environ}
    done = subprocess.run(
        [sys.executable, *command],
        cwd=folder,
        env={**kept, "PYTHONPATH": str(ROOT), **DATABASE},
        input=text,
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


DATABASE: dict[str, str] = {}


@pytest.fixture
def project(tmp_path: Path, django_db_setup: None) -> Path:
    """A new Django project whose database `shop` is on the tests' server."""
    server = psycopg.conninfo.conninfo_to_dict(databases.url("postgres"))
    DATABASE.update(
        {f"PG{key.upper()}": str(value) for key, value in server.items() if key in ("host", "port", "user")}
    )
    with psycopg.connect(databases.url("postgres"), autocommit=True) as session:
        session.execute("DROP DATABASE IF EXISTS shop WITH (FORCE)")
        session.execute("CREATE DATABASE shop")
    run(tmp_path, "-m", "django", "startproject", "shop")
    return tmp_path / "shop"


@pytest.mark.soak
def test_the_documented_lines_make_a_queue_in_a_fresh_project(project: Path) -> None:
    blocks = BLOCK.findall((ROOT / "docs" / "use-the-queue.md").read_text())
    commands = [line for kind, text in blocks if kind == "sh" for line in text.splitlines()]
    for kind, text in blocks:
        if kind == "python":
            name = re.match(r"# (?:at the end of )?(\S+)\n", text)
            assert name
            with (project / name[1]).open("a") as file:
                file.write(text)
    assert commands == [
        "python manage.py migrate",
        "python manage.py shell < pay.py",
        "python manage.py run_worker",
    ]
    run(project, "manage.py", "migrate")
    run(project, "manage.py", "shell", text=(project / "pay.py").read_text())
    assert "Subject: Receipt for order 1\n" in run(project, "manage.py", "run_worker", "--until-empty")
    assert "Receipt" not in run(project, "manage.py", "run_worker", "--until-empty"), "it takes effect once"
    run(project, "manage.py", "shell", text=(project / "pay.py").read_text() + HUNDRED_ORDERS)
    sent = re.findall(r"Subject: Receipt for order (\d+)", run(project, "manage.py", "run_worker", "--until-empty"))
    assert sorted(map(int, sent)) == [number for number in range(1, 101) if number != 50], "one each, beside a bad one"
    count = "from django.contrib.auth.models import User; print('customers', User.objects.count())"
    assert "customers 100\n" in run(project, "manage.py", "shell", text=count)
