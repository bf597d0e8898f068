"""The default settings fit the database on any machine, and `doctor` and `serve` notice settings that do not."""

import runpy
from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from jobs.lib.database import execute, fetch_value
from jobs.models import Process
from jobs.subscriptions import load_routes
from tests.helpers.rights import PREFIX
from winecellar import gunicorn_conf
from winecellar.deployment.connection_budget import (
    ALL_PROGRAMS,
    BACKGROUND,
    EFFECTS_WITHOUT_DATABASE,
    WEB,
    ConnectionLimit,
    WebServerSize,
    count_needs,
    fit_web_server,
)
from winecellar.deployment.doctor.connections import check_connection_budget
from winecellar.deployment.doctor.finding import FindingLevel

USUAL_LIMIT = 97  # of the embedded Postgres, Debian's and Compose's, without those reserved for superusers
ROLE = f"{PREFIX}_limited"


def list_warnings() -> list[str]:
    return [finding.message for finding in check_connection_budget() if finding.level is FindingLevel.WARN]


@pytest.mark.parametrize("cpus", [None, 1, 24, 128])
def test_the_defaults_fit_a_usual_postgres(cpus: int | None, monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    settings.EMAIL_URL = ""
    monkeypatch.delenv("WEB_CONCURRENCY", raising=False)
    monkeypatch.setattr("os.cpu_count", lambda: cpus)
    monkeypatch.setattr(gunicorn_conf, "workers", runpy.run_path(gunicorn_conf.__file__)["workers"])
    assert gunicorn_conf.workers >= 1
    assert sum(count_needs().values()) <= USUAL_LIMIT


def test_the_needs_follow_the_settings(settings: Any) -> None:
    before = count_needs()
    settings.WORKER_CONSUMERS += 1
    settings.SCHEDULER_RUNS_AT_ONCE += 1
    settings.TASKS = settings.TASKS | {"labels": settings.TASKS["labels"] | {"OPTIONS": {"PROCESSES": 11}}}
    assert count_needs() == before | {"worker": before["worker"] + 11, "scheduler": before["scheduler"] + 2}


def test_the_subscriptions_that_are_counted_differently_exist() -> None:
    assert load_routes().keys() >= EFFECTS_WITHOUT_DATABASE


@pytest.mark.parametrize(
    ("connections", "programs", "processes", "threads"),
    [
        (210, ALL_PROGRAMS, 12, 8),
        (209, ALL_PROGRAMS, 11, 8),
        (97, ALL_PROGRAMS, 3, 8),
        (22, ALL_PROGRAMS, 1, 4),
        (0, ALL_PROGRAMS, 1, 1),
        (26, [WEB], 2, 8),
        (10, BACKGROUND, 12, 8),
    ],
)
def test_the_web_server_gets_what_the_other_programs_leave(connections, programs, processes, threads) -> None:
    limit, needs = ConnectionLimit("", connections, programs), {"worker": 46, "scheduler": 7, "monitor": 1}
    assert fit_web_server(WebServerSize(12, 8), limit, needs) == WebServerSize(processes, threads)


def test_the_doctor_compares_the_settings_with_the_servers_limit(db: None, monkeypatch: pytest.MonkeyPatch) -> None:
    assert list_warnings() == []
    monkeypatch.setattr(gunicorn_conf, "workers", 1_000)
    [warning] = list_warnings()
    assert "(web 13000, worker " in warning
    assert "max_connections" in warning


@pytest.mark.parametrize("kind", ["role", "database"])
def test_the_doctor_compares_them_with_the_limits_of_role_and_database(db: None, kind: str) -> None:
    name = ROLE if kind == "role" else fetch_value("SELECT current_database()")
    needed = sum(count_needs().values())
    execute(f"CREATE ROLE {ROLE} IN ROLE pg_read_all_data")
    execute(f"ALTER {kind} {name} CONNECTION LIMIT {needed}; SET LOCAL ROLE {ROLE}")
    assert list_warnings() == []
    execute(f"RESET ROLE; ALTER {kind} {name} CONNECTION LIMIT {needed - 1}; SET LOCAL ROLE {ROLE}")
    [warning] = list_warnings()
    assert f"the CONNECTION LIMIT of the {kind} {name} leaves the site {needed - 1}." in warning


def test_a_separate_role_needs_room_for_its_own_programs_that_are_running(db: None, settings: Any) -> None:
    settings.DATABASE_ROLES = ROLE
    execute(f"CREATE ROLE {ROLE}_web CONNECTION LIMIT {count_needs()[WEB]}")
    execute(f"CREATE ROLE {ROLE}_worker CONNECTION LIMIT {sum(count_needs()[each] for each in BACKGROUND)}")
    now = timezone.now()
    for owner, beat_at in (("host:1", now), ("host:2", now - timedelta(days=1))):
        Process.objects.create(kind="scheduler", owner=owner, started_at=beat_at, beat_at=beat_at)
    assert list_warnings() == []
    Process.objects.filter(owner="host:2").update(beat_at=now - timedelta(seconds=1))
    assert list_warnings() == [], "host:1 has replaced it, as after a crash or a restore"
    Process.objects.update(beat_at=now)
    [warning] = list_warnings()
    assert f"scheduler 14, monitor 1), but the CONNECTION LIMIT of the role {ROLE}_worker" in warning
