"""The Makefile says in one line what is missing, leaves nothing behind, and installs nothing in order to clean up."""

import os
import shutil
import subprocess
import sys

import pytest

from tests import ROOT

pytestmark = pytest.mark.slow
# Answers as Python would, for another version, or without modules that Debian packs apart.
OTHER_PYTHON = """#!/bin/sh
case "$*" in
  *version_info*) exec "$REAL_PYTHON" -S -c "import sys; sys.version_info = ({version}); $2" ;;
  *) exit 1 ;;
esac
"""
UV_WITHOUT_WHEEL = """#!/bin/sh
echo "Because numpy==2.4.6 has no usable wheels and you require numpy==2.4.6, we can conclude that …" >&2
exit 1
"""
# Installs the uv above, in place of pip.
PYTHON_WITH_THAT_UV = """#!/bin/sh
case "$*" in
  *"pip --python"*) cp uv .venv/bin/uv ;;
  *) exec "$REAL_PYTHON" "$@" ;;
esac
"""
VERSION = "{}.{}".format(*sys.version_info)


@pytest.fixture
def folder(tmp_path):
    for name in ("Makefile", "requirements-labels.txt"):
        shutil.copy(ROOT / name, tmp_path)
    shutil.copytree(ROOT / "requirements", tmp_path / "requirements")
    write_program(tmp_path / "uv", UV_WITHOUT_WHEEL)
    write_program(tmp_path / "without-wheel", PYTHON_WITH_THAT_UV)
    return tmp_path


def write_program(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def run(folder, *command, **variables):
    """Returns the exit status, and the lines of errors that are not make's own."""
    path = os.pathsep.join([str(folder / "programs"), "/usr/bin", "/bin"])
    environment = {"PATH": path, "REAL_PYTHON": sys.executable, **variables}
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    return done.returncode, [line for line in done.stderr.splitlines() if not line.startswith("make")]


@pytest.mark.parametrize("target", ["demo", "test"])
def test_an_old_python_gets_the_command_for_a_newer_one(folder, target):
    write_program(folder / "programs/python3", OTHER_PYTHON.format(version="3, 9"))
    write_program(folder / "programs/python3.15", OTHER_PYTHON.format(version="3, 15"))
    line = f"Winecellar needs Python 3.11 to 3.15, and python3 is 3.9. Run: make {target} PYTHON=python3.15"
    assert run(folder, "make", target) == (2, [line])
    assert not (folder / ".venv").exists()


def test_a_python_that_does_not_exist_is_named(folder):
    _, (line,) = run(folder, "make", "demo", "PYTHON=pyton")
    assert "cannot run pyton" in line


def test_a_python_without_venv_gets_the_package_to_install(folder):
    write_program(folder / "programs/python3", OTHER_PYTHON.format(version="3, 12"))
    _, (line,) = run(folder, "make", "demo")
    assert line.endswith("sudo apt install python3.12-venv && make demo")
    assert not (folder / ".venv").exists()


def test_a_missing_wheel_is_named_and_leaves_no_virtualenv_not_even_one_of_an_old_python(folder):
    write_program(folder / ".venv/bin/python", OTHER_PYTHON.format(version="3, 10"))
    _, (line,) = run(folder, "make", "demo", "PYTHON=./without-wheel")
    assert line.startswith(f"numpy has no wheel for Python {VERSION} on ")
    assert " make demo PYTHON=python3." in line
    assert not line.endswith(VERSION)
    assert not (folder / ".venv").exists()


def test_a_virtualenv_that_was_there_stays_and_only_an_optional_file_is_left_out(folder):
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder / ".venv"], check=True)
    _, (line,) = run(folder, "make", "test", "PYTHON=./without-wheel")
    assert "rm -r .venv && make test PYTHON=" in line
    install = ["sh", "requirements/install.sh", "--optional", "requirements-labels.txt"]
    assert run(folder, *install, PYTHON="python3", VENV=".venv") == (0, [])
    assert (folder / ".venv/bin/python").exists()


def test_clean_works_without_a_python(folder):
    (folder / "var/demo-18").mkdir(parents=True)
    assert run(folder, "make", "clean", "PYTHON=none") == (0, [])
    assert not (folder / "var").exists()


def test_clean_deletes_no_server_that_it_could_not_stop(folder):
    write_program(folder / "var/demo-18/postmaster.pid", "1")
    status, errors = run(folder, "make", "clean")
    assert (status, errors[-1]) == (2, "Could not stop the Postgres demo-18. Run: make install stop")
    assert (folder / "var/demo-18").exists()
