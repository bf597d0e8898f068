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
from jobs.incidents.runbooks import product_checks, runbook_path
from jobs.scheduler.rules import SlotOutcome

ROOT = Path(__file__).resolve().parents[2]
SOURCE = ["winecellar", "alerts", "pricing", "security", "jobs"]
# The only modules outside jobs/queue/ with SQL for the queue's tables.
QUEUE_SQL = {
    "jobs/outbox.py",
    "jobs/dead_letters/store.py",
    "jobs/metrics/queue_sampler.py",
    "jobs/event_history/store.py",
}


def modules() -> Iterator[Path]:
    for folder in SOURCE:
        yield from (path for path in (ROOT / folder).rglob("*.py") if "migrations" not in path.parts)


def test_no_other_modules_speak_sql_to_the_queues_tables() -> None:
    speaks = re.compile(
        r"\b(INTO|FROM|UPDATE|JOIN|TABLE)\s+(jobs_(message|delivery|deadletter|subscription)|processed_messages)\b"
    )
    found = {str(path.relative_to(ROOT)) for path in modules() if speaks.search(path.read_text())}
    # The demo counts what happened, and changes nothing.
    outside = {name for name in found if not name.startswith("jobs/queue/")}
    assert outside - {"winecellar/demo/report/queries.py"} == QUEUE_SQL


def test_sampling_does_not_change_the_queue() -> None:
    text = (ROOT / "jobs/metrics/queue_sampler.py").read_text()
    changed = set(re.findall(r"(?:INSERT INTO|UPDATE|DELETE FROM)\s+(\w+)", text)) - {"SET", "SKIP"}
    assert changed == {"jobs_census", "jobs_minute", "jobs_occurrence", "jobs_sampler"}


def test_only_one_module_speaks_sql_to_the_schedules_tables() -> None:
    speaks = re.compile(r"\b(INTO|FROM|UPDATE|JOIN|TABLE)\s+jobs_(job|run|lock|process|incident)\b")
    found = {str(path.relative_to(ROOT)): {what for _, what in speaks.findall(path.read_text())} for path in modules()}
    in_queue = {"jobs/queue/batches.py", "jobs/queue/leases.py"}
    assert {module for module, tables in found.items() if tables} == {
        "jobs/scheduler/store.py",
        "jobs/processes/registry.py",
        *in_queue,
    }
    for name in in_queue:
        assert found[name] == {"process"}, "one statement: who it was that died or stopped responding"
        assert not re.search(r"(INTO|UPDATE)\s+jobs_process", (ROOT / name).read_text()), "it is read there"


PURE = [
    "pricing/labels.py",
    *("jobs/metrics/calculations.py", "jobs/metrics/counters.py", "jobs/labels.py"),
    "jobs/incidents/alarms.py",
    *("jobs/lib/time_format.py", "jobs/scheduler/cron.py", "jobs/scheduler/rules.py", "jobs/incidents/rules.py"),
    *(
        "jobs/email/provider_errors.py",
        "winecellar/config/email_url.py",
        "winecellar/config/database_url.py",
        "winecellar/demo/stubs/scripts.py",
    ),
    *("jobs/messages.py", "jobs/errors.py", "alerts/rules.py", "pricing/offers/rules.py"),
    *(
        "pricing/listings/bottle_sizes.py",
        "pricing/listings/details.py",
        "pricing/listings/matching.py",
    ),
    *(
        "winecellar/cellars/valuation_rules.py",
        "winecellar/cellars/bottle_list.py",
        "winecellar/cellars/labels.py",
    ),
    *(
        "winecellar/cellars/files/csv_table.py",
        "winecellar/cellars/files/parsed_rows.py",
        "winecellar/cellars/files/cells.py",
        "winecellar/cellars/files/cellartracker.py",
        "winecellar/cellars/files/own_format.py",
        "winecellar/cellars/files/detect_format.py",
    ),
    *(
        "pricing/catalogues/readers/rows.py",
        "pricing/catalogues/readers/options.py",
        "pricing/catalogues/readers/text_stream.py",
    ),
    *(
        "pricing/catalogues/readers/columns.py",
        "pricing/catalogues/readers/csv_rows.py",
        "pricing/catalogues/readers/xml_rows.py",
        "pricing/catalogues/readers/product_lists.py",
    ),
    *(
        "pricing/catalogues/readers/open_catalogue.py",
        "pricing/catalogues/readers/prices.py",
        "pricing/catalogues/readers/number_format.py",
    ),
    *("jobs/event_history/timeline.py", "jobs/lib/webhook_signatures.py"),
    *(
        "jobs/dead_letters/filters.py",
        "jobs/dead_letters/schema_diff.py",
    ),
    *(
        "winecellar/purchases/state_machine.py",
        "winecellar/purchases/state_machine.py",
        "winecellar/purchases/events.py",
        "winecellar/purchases/payments/status.py",
        "winecellar/purchases/payments/minor_units.py",
        "winecellar/purchases/labels.py",
    ),
    "winecellar/config/payments_url.py",
    *("pricing/history/price_steps.py",),
    *(
        "pricing/history/daily_prices.py",
        "pricing/search/text.py",
    ),
]


def test_what_is_called_pure_imports_no_django() -> None:
    django = re.compile(r"^(from|import) django", re.MULTILINE)
    assert [name for name in PURE if django.search((ROOT / name).read_text())] == []


@pytest.mark.parametrize(
    "name",
    [
        *("formats", "fields", "observations", "cloudevents", "strict_json"),
        *(f"shops/{name}" for name in ("common", "shopify", "woocommerce")),
    ],
)
def test_a_feeds_adapter_imports_no_models_and_no_database(name: str) -> None:
    text = (ROOT / "pricing" / "feeds" / f"{name}.py").read_text()
    assert not re.search(r"^(from|import) (django\.db|pricing\.models|pricing\.offers\.services)", text, re.MULTILINE)


def test_leases_are_never_made_with_a_frozen_clock() -> None:
    """`now()` stands still in a long transaction. Naming a month's partition may use it, a lease may not."""
    for name in (*sorted(QUEUE_SQL), "jobs/scheduler/store.py", "jobs/processes/registry.py"):
        text = re.sub(r"def now\(\)", "", (ROOT / name).read_text().replace("`now()`", ""))
        assert not re.search(r"(?<![_a-z.])now\(\)", text), name


def test_every_alarm_has_a_paragraph_for_operators_and_every_outcome_its_meaning() -> None:
    text = (ROOT / "docs/schedule.md").read_text()
    monitoring = (ROOT / "docs/monitoring.md").read_text()
    for alarm in (*alarms.QUEUE_ALARMS, *alarms.DATABASE_ALARMS):
        assert f"`{alarm}`" in monitoring, alarm
    products = [alarm for check in product_checks() for alarm in check.alarms]
    for alarm in (
        *alarms.JOB_ALARMS,
        *alarms.PROCESS_ALARMS,
        *alarms.CHECK_ALARMS,
        *alarms.DEAD_LETTER_ALARMS,
        *alarms.BREAKER_ALARMS,
        *products,
    ):
        assert f"`{alarm}`" in text, alarm
    for alarm in products:
        assert f"`{alarm}`" in (ROOT / runbook_path(alarm)).read_text(), alarm
    runbook = (ROOT / "docs/runbooks/dead-letters.md").read_text()
    for alarm in alarms.DEAD_LETTER_ALARMS:
        assert f"`{alarm}`" in runbook, alarm
    for act in ACTIONS:
        assert f"dead_letters {act}" in runbook, act
    for outcome in SlotOutcome:
        assert f"| {outcome.value}" in text, outcome


def test_every_module_says_what_it_is_for() -> None:
    silent = [
        str(path.relative_to(ROOT))
        for path in modules()
        if path.read_text().strip()
        and not path.read_text().startswith('"""')
        and path.name not in {"apps.py", "__init__.py"}
        and "management" not in path.parts
    ]
    assert silent == []


def test_no_admin_action_is_open_to_staff_who_may_only_look() -> None:
    """Django offers an action without `permissions` to everybody who may view."""
    for path in modules():
        for decorator in re.findall(r"@admin\.action\((.*?)\)\n", path.read_text(), re.DOTALL):
            assert "permissions=" in decorator, path


def test_the_documents_name_only_files_that_exist() -> None:
    missing = []
    for document in [
        ROOT / "README.md",
        ROOT / "ARCHITECTURE.md",
        ROOT / "CONTRIBUTING.md",
        *(ROOT / "docs").rglob("*.md"),
    ]:
        for name in re.findall(r"`((?:winecellar|alerts|pricing|jobs|tests|docs)/[\w/.-]*\w)", document.read_text()):
            if not (ROOT / name).exists():
                missing.append(f"{document.name}: {name}")
    assert missing == []


def test_everything_installed_is_pinned_with_a_hash() -> None:
    for name in ("requirements.txt", "requirements-dev.txt"):
        lines = (ROOT / name).read_text().splitlines()
        pins = [line for line in lines if re.match(r"^[a-z0-9]", line)]
        assert pins
        assert all("==" in line and line.endswith("\\") for line in pins), name


def test_what_is_wanted_with_an_extra_is_pinned_with_it() -> None:
    """Where only the bare name is pinned, pip takes the newest release for the extra, and refuses it: it has no hash.
    So an install breaks on the day of somebody's release."""
    pinned = re.findall(r"^[a-z0-9][^ ]*", (ROOT / "requirements-dev.txt").read_text(), re.MULTILINE)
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
    assert {line.split()[0] for line in output.splitlines()} == set(phony.split())
