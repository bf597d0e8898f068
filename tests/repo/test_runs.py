"""A run takes the tests that it is asked for, shows all its failures, and says how to repeat only those."""

import os
import shlex
import subprocess
import sys

import pytest

from tests import ROOT
from tests.tools import run

SOME_FAIL = """
import pytest

@pytest.fixture
def broken():
    yield
    raise ValueError

def test_passes(): pass

def test_is_skipped(): pytest.skip("needs jq")

def test_fails_afterwards(broken): pass

@pytest.mark.parametrize("name", ["Zoë's $wine", "other"])
def test_names(name): assert name == "other"
"""


@pytest.mark.parametrize(
    ("area", "paths"),
    [
        ("pricing", ["tests/pricing"]),
        ("feeds", ["tests/pricing/feeds"]),
        ("cellars", ["tests/winecellar/cellars"]),
        ("pages", ["tests/pricing/pages", "tests/winecellar/pages"]),
        ("jobs/tasks", ["tests/jobs/tasks"]),
        ("tests/repo/test_runs.py::test_it", ["tests/repo/test_runs.py::test_it"]),
    ],
)
def test_an_area_is_found_by_its_name_or_path(area, paths):
    assert run.find_area(area) == paths


@pytest.mark.parametrize("area", ["prizing", "tests/pricing/test_none.py"])
def test_an_unknown_area_gets_the_names_of_all(area):
    with pytest.raises(LookupError, match=rf"no tests “{area}”.* feeds, .* pricing, "):
        run.find_area(area)


@pytest.fixture
def project(tmp_path, monkeypatch):
    (tmp_path / "conftest.py").write_text('pytest_plugins = ["tests.helpers.results"]')
    (tmp_path / "test_some.py").write_text(SOME_FAIL)
    (tmp_path / "test_typo.py").write_text("import nothing")
    monkeypatch.chdir(tmp_path)
    for name in [name for name in os.environ if name.startswith(("PYTEST_", "DJANGO_"))]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    monkeypatch.setenv("PYTEST_ADDOPTS", "--disable-plugin-autoload -p xdist --continue-on-collection-errors")
    monkeypatch.setenv("JOBS", "0")
    return tmp_path


@pytest.mark.slow
@pytest.mark.parametrize("named", [20, 2])
def test_the_last_command_repeats_all_failures_and_nothing_else(project, monkeypatch, named):
    monkeypatch.setattr(run, "MAX_NAMED_FAILURES", named)
    (command,) = run.run_tests([], project / "durations.tsv")
    rows = [line.split("\t") for line in (project / "durations.tsv").read_text().splitlines()]
    assert sorted(outcome for _, outcome, _ in rows) == ["failed"] * 3 + ["passed"] * 2 + ["skipped"]
    again = subprocess.run(command, shell=True, capture_output=True, text=True, check=False)
    assert " 1 failed, 1 passed, 2 errors in " in again.stdout  # a test that fails afterwards is counted twice


def run_steps(folder, *steps):
    script = "\n".join(["set -euo pipefail", f". {shlex.quote(str(ROOT / '.ci/steps.sh'))}", *steps, "report"])
    return subprocess.run(["bash", "-c", script], cwd=folder, capture_output=True, text=True, check=False)


def test_ci_runs_all_steps_and_ends_with_one_command_for_their_failures(tmp_path):
    (tmp_path / "red.sh").write_text(
        "echo 'lint        FAILED  0.1 s'\n"
        "printf '1\\tfailed\\ttest_a\\n1\\tpassed\\ttest_b\\n' > $RESULTS/durations.tsv\n"
        "printf 'pytest test_a' > $RESULTS/repeat\n"
        "exit 1\n"
    )
    done = run_steps(tmp_path, "step first sh red.sh", "step second true", "step third cat 'no file'")
    summary = done.stdout.partition("\n\n")[2]
    assert done.returncode == 1
    assert [line.split()[:2] for line in summary.splitlines()[:5]] == [
        ["first", "FAILED"],
        ["lint", "FAILED"],
        ["test_a"],
        ["second", "ok"],
        ["third", "FAILED"],
    ]
    assert summary.endswith("\npytest test_a; cat no\\ file\n")


def test_ci_passes_if_all_steps_do(tmp_path):
    assert run_steps(tmp_path, f"step only {shlex.quote(sys.executable)} -V").returncode == 0


@pytest.mark.parametrize(
    ("script", "outcome"),
    [
        ("echo 'audit: nothing checked, since we are offline'", "NOTHING CHECKED, since we are offline"),
        ("echo 'audit: 0 known vulnerabilities in 2 of 2 packages'", "ok"),
        (r"printf '1\tskipped\ta\n' > $RESULTS/durations.tsv", "NOTHING CHECKED, since all its tests were skipped"),
        (r"printf '1\tskipped\ta\n1\tpassed\tb\n' > $RESULTS/durations.tsv", "ok"),
    ],
)
def test_a_step_that_has_checked_nothing_says_so_and_fails_nothing(tmp_path, script, outcome):
    (tmp_path / "step.sh").write_text(script)
    done = run_steps(tmp_path, "step first sh step.sh", "skip second 'it is missing'")
    first, second = done.stdout.splitlines()[-3:-1]
    assert first.startswith(f"first       {outcome}")
    assert (second, done.returncode) == ("second      NOTHING CHECKED, since it is missing", 0)
