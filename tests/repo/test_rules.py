"""Rules that past mistakes taught, checked over the source."""

import re
import subprocess
from collections.abc import Iterator
from importlib import metadata
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from jobs.dead_letters.services import ACTIONS
from jobs.incidents import alarms
from jobs.incidents.runbooks import all_alarms, runbook_text
from jobs.slots import SlotOutcome
from tests import ROOT

SOURCE = ["winecellar", "alerts", "pricing", "security", "jobs"]


QUEUE_TABLES = r"(?:jobs_(?:message|delivery|deadletter|subscription|job|run|lock|process|incident)|processed_messages)"
QUEUE_SQL = re.compile(rf"\b(?:INTO|FROM|UPDATE|JOIN|TABLE)\s+{QUEUE_TABLES}\b")
QUEUE_WRITE = re.compile(rf"\b(?:INSERT INTO|UPDATE|DELETE FROM)\s+{QUEUE_TABLES}\b")


def modules() -> Iterator[Path]:
    for folder in SOURCE:
        yield from (path for path in (ROOT / folder).rglob("*.py") if "migrations" not in path.parts)


def matching(pattern: re.Pattern[str]) -> list[str]:
    found = [str(path.relative_to(ROOT)) for path in modules() if pattern.search(path.read_text())]
    assert found
    return found


@pytest.mark.slow
def test_sql_for_the_queues_tables_stays_in_its_app_and_out_of_pages_commands_and_workers() -> None:
    """The demo only reads them, to report what happened."""
    outside = [name for name in matching(QUEUE_SQL) if not name.startswith(("jobs/", "winecellar/demo/"))]
    at_the_edge = [name for name in matching(QUEUE_SQL) if re.match(r"jobs/(admin|management|worker)/", name)]
    assert outside + at_the_edge == [], "Move this SQL into jobs/queue/."


@pytest.mark.slow
def test_what_reports_on_the_queue_does_not_change_it() -> None:
    reports = ("jobs/metrics/", "jobs/event_history/", "winecellar/demo/")
    assert [name for name in matching(QUEUE_WRITE) if name.startswith(reports)] == [], (
        "Move this write into jobs/queue/."
    )


@pytest.mark.slow
def test_leases_are_never_made_with_a_frozen_clock() -> None:
    """`now()` stands still in a long transaction."""
    frozen = re.compile(r"(?<![_a-z.`])(?<!def )now\(\)")
    ours = [name for name in matching(QUEUE_SQL) if name.startswith("jobs/")]
    assert [name for name in ours if frozen.search((ROOT / name).read_text())] == [], (
        "Write clock_timestamp() instead of now()."
    )


def test_every_alarm_has_a_paragraph_for_operators_and_every_outcome_its_meaning() -> None:
    text = (ROOT / "docs/hosting/alarms.md").read_text()
    for name, alarm in all_alarms().items():
        severity = "urgent" if alarm.severity is alarms.PAGE else "warning"
        page = alarm.runbook.partition("#")[0]
        assert re.search(rf"\| \[`{name}`\]\(\.\./(\.\./jobs/)?runbooks/{page}\.md", text), (
            f"Give {name} a row in docs/hosting/alarms.md."
        )
        assert name not in alarms.ALARMS or re.search(rf"`{name}`\]\S+ \| {severity} \|", text), (
            f"Call {name} {severity} in docs/hosting/alarms.md."
        )
    runbook = runbook_text("dead-letters-waiting")
    for act in ACTIONS:
        assert f"dead_letters {act}" in runbook, "Describe it in the runbook dead-letters-waiting."
    job_runs = (ROOT / "docs/queue/job-runs.md").read_text()
    for outcome in SlotOutcome:
        assert f"| {outcome.value} |" in job_runs, "Give it a row in docs/queue/job-runs.md."


def test_every_module_says_what_it_is_for() -> None:
    silent = [
        str(path.relative_to(ROOT))
        for path in modules()
        if path.read_text().strip()
        and not path.read_text().startswith('"""')
        and path.name not in {"apps.py", "__init__.py"}
        and "management" not in path.parts
    ]
    assert silent == [], "Begin each module with a docstring that says what it is for."


def test_no_admin_action_is_open_to_staff_who_may_only_look() -> None:
    """Django offers an action without `permissions` to everybody who may view."""
    for path in modules():
        for decorator in re.findall(r"@admin\.action\((.*?)\)\n", path.read_text(), re.DOTALL):
            assert "permissions=" in decorator, f"Pass `permissions=` to each `@admin.action` in {path}."


def test_the_documents_name_only_files_that_exist() -> None:
    missing = []
    for document in [
        ROOT / "README.md",
        ROOT / "ARCHITECTURE.md",
        ROOT / "CHANGELOG.md",
        ROOT / "CONTRIBUTING.md",
        *(ROOT / "docs").rglob("*.md"),
    ]:
        for name in re.findall(r"`((?:winecellar|alerts|pricing|jobs|tests|docs)/[\w/.-]*\w)", document.read_text()):
            if not (ROOT / name).exists():
                missing.append(f"{document.name}: {name}")
    assert missing == [], "Correct these paths."


def test_everything_installed_is_pinned_with_a_hash() -> None:
    for name in ("requirements.txt", "requirements/dev.txt", "requirements-labels.txt"):
        lines = (ROOT / name).read_text().splitlines()
        pins = [line for line in lines if re.match(r"^[a-z0-9]", line)]
        assert pins
        assert all("==" in line and line.endswith("\\") for line in pins), f"Write {name} with `make requirements`."


@pytest.mark.slow
def test_what_is_wanted_with_an_extra_is_pinned_with_it() -> None:
    """Where only the bare name is pinned, pip takes the newest release for the extra, and refuses it: it has no hash.
    So an install breaks on the day of somebody's release."""
    pinned = re.findall(r"^[a-z0-9][^ ]*", (ROOT / "requirements/dev.txt").read_text(), re.MULTILINE)
    pins = {pin.name: pin.extras for pin in map(Requirement, pinned)}
    wanted = [
        (name, each)
        for name, extras in pins.items()
        for each in map(Requirement, _requires(name))
        if each.extras and (not each.marker or any(each.marker.evaluate({"extra": extra}) for extra in ("", *extras)))
    ]
    assert wanted
    assert [
        f"{name} wants {each}" for name, each in wanted if not each.extras <= pins[canonicalize_name(each.name)]
    ] == []


def _requires(name: str) -> list[str]:
    """What a package asks for; nothing where it is pinned for other systems alone."""
    return [text for found in metadata.distributions(name=name) for text in found.requires or ()]


def test_make_help_lists_every_target_in_a_line() -> None:
    text = (ROOT / "Makefile").read_text()
    (phony,) = re.findall(r"^\.PHONY: (.+)$", text, re.MULTILINE)
    output = subprocess.run(["make", "-s", "help"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert {line.split()[0] for line in output.splitlines()} == set(phony.split()), (
        "Give each target a `## comment`, and name it in .PHONY."
    )
