"""The doctor names each thing that is broken, and says what to do. Every test breaks one thing and mends it again."""

import json
import re
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from datetime import timedelta
from importlib.metadata import version
from io import StringIO
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from django.core.management import call_command
from django.db import OperationalError, connection, connections
from django.utils import timezone

from jobs.apps import sync_after_migrate
from jobs.lib.database import fetch_tuples
from jobs.models import Delivery, Incident, Process, Subscription
from tests.helpers.deployment.doctor import Check, assert_names, broken, read_only, sql, worst
from tests.helpers.mailers import use_email_url
from tests.helpers.ports import CLOSED_PORT
from tests.helpers.rights import PREFIX, acting_as
from tests.helpers.waiting import wait_until
from winecellar.config.setups import Setup
from winecellar.deployment import doctor, serve
from winecellar.deployment.database_roles import Role, role_name
from winecellar.deployment.doctor import database, environment, queue, run_checks, schema, services
from winecellar.deployment.doctor.finding import Finding, FindingLevel, exit_code
from winecellar.deployment.doctor.roles import check_grants, check_own_role
from winecellar.deployment.grants import make_roles

pytestmark = pytest.mark.django_db
COMMITS = pytest.mark.django_db(transaction=True)


@pytest.fixture(autouse=True)
def _durable(monkeypatch: pytest.MonkeyPatch) -> None:
    """The tests' server runs without fsync, which is faster."""
    get_setting = database.get_setting
    monkeypatch.setattr(database, "get_setting", lambda name: "on" if name == "fsync" else get_setting(name))


@pytest.fixture
def well(settings: Any, tmp_path: Path) -> None:
    """A deployment in which everything runs, as far as a test has one."""
    settings.BACKUP_FOLDER = tmp_path
    (tmp_path / f"winecellar-{timezone.now():%Y-%m-%d-%H%M%S}.dump").touch()
    sync_after_migrate()
    now = timezone.now()
    for kind in ("worker", "scheduler", "watchman"):
        Process.objects.update_or_create(kind=kind, owner="host:1", defaults={"started_at": now, "beat_at": now})


@pytest.mark.slow
def test_a_healthy_deployment_has_no_problems(well: None) -> None:
    findings = run_checks()
    assert [finding for finding in findings if finding.level != FindingLevel.OK] == []
    assert len({finding.check for finding in findings}) >= 17, "everything was looked at"


@pytest.mark.parametrize(
    ("check", "how", "repair", "level", "words"),
    [
        (
            schema.check_triggers,
            "ALTER TABLE jobs_audit DISABLE TRIGGER jobs_audit_row",
            "ALTER TABLE jobs_audit ENABLE ALWAYS TRIGGER jobs_audit_row",
            FindingLevel.FAIL,
            ("jobs_audit_row", "is disabled"),
        ),
        (
            schema.check_triggers,
            "ALTER TABLE jobs_audit ENABLE TRIGGER jobs_audit_row",  # fires, but not for replication's role
            "ALTER TABLE jobs_audit ENABLE ALWAYS TRIGGER jobs_audit_row",
            FindingLevel.FAIL,
            ("jobs_audit_row",),
        ),
        (
            schema.check_columns,
            "ALTER TABLE pricing_wine RENAME COLUMN region TO regio",
            "ALTER TABLE pricing_wine RENAME COLUMN regio TO region",
            FindingLevel.FAIL,
            ("pricing_wine has no column region",),
        ),
        (
            schema.check_columns,
            "ALTER TABLE pricing_wine ADD COLUMN hue text",
            "ALTER TABLE pricing_wine DROP COLUMN hue",
            FindingLevel.WARN,
            ("does not know the column hue",),
        ),
        (
            schema.check_columns,
            "ALTER TABLE alerts_mailwish RENAME TO alerts_gone",
            "ALTER TABLE alerts_gone RENAME TO alerts_mailwish",
            FindingLevel.FAIL,
            ("alerts_mailwish was removed",),
        ),
        (
            schema.check_indexes_and_constraints,
            "ALTER INDEX jobs_deadletter_waits RENAME TO somewhere",
            "ALTER INDEX somewhere RENAME TO jobs_deadletter_waits",
            FindingLevel.FAIL,
            ("jobs_deadletter_waits on jobs_deadletter",),
        ),
        (
            schema.check_indexes_and_constraints,
            "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'jobs_audit_letters'::regclass",
            "UPDATE pg_index SET indisvalid = true WHERE indexrelid = 'jobs_audit_letters'::regclass",
            FindingLevel.FAIL,
            ("jobs_audit_letters is invalid",),
        ),
        (
            schema.check_indexes_and_constraints,
            "ALTER TABLE pricing_wine ADD CONSTRAINT odd CHECK (size_ml > 0) NOT VALID",
            "ALTER TABLE pricing_wine DROP CONSTRAINT odd",
            FindingLevel.WARN,
            ("odd on pricing_wine",),
        ),
        (
            schema.check_migrations,
            "DELETE FROM django_migrations WHERE app = 'pricing' AND name = '0010_stage_functions'",
            "INSERT INTO django_migrations (app, name, applied) VALUES ('pricing', '0010_stage_functions', now())",
            FindingLevel.FAIL,
            ("pricing.0001_first_release",),
        ),
        (
            schema.check_migrations,
            "INSERT INTO django_migrations (app, name, applied) VALUES ('pricing', '9999_of_tomorrow', now())",
            "DELETE FROM django_migrations WHERE name = '9999_of_tomorrow'",
            FindingLevel.WARN,
            ("pricing.9999_of_tomorrow",),
        ),
        (
            database.check_durability,
            "SET synchronous_commit = off",
            "RESET synchronous_commit",
            FindingLevel.FAIL,
            ("synchronous_commit is off",),
        ),
        (
            database.check_autovacuum,
            "ALTER TABLE pricing_offer SET (autovacuum_enabled = off)",
            "ALTER TABLE pricing_offer RESET (autovacuum_enabled)",
            FindingLevel.FAIL,
            ("off for pricing_offer",),
        ),
        (
            database.check_autovacuum,
            "ALTER TABLE jobs_delivery RESET (autovacuum_vacuum_scale_factor)",
            "ALTER TABLE jobs_delivery SET (autovacuum_vacuum_scale_factor = 0.01)",
            FindingLevel.WARN,
            ("jobs_delivery",),
        ),
    ],
    ids=lambda value: (
        value if isinstance(value, str) and value.startswith(("ALTER", "DELETE", "SET", "UPD", "INS")) else ""
    ),
)
def test_database_problems_are_reported(
    well: None, check: Check, how: str, repair: str, level: FindingLevel, words: tuple[str, ...]
) -> None:
    assert worst(check).level == FindingLevel.OK, worst(check)
    with broken(how, repair):
        assert_names(check, level, *words)


@COMMITS
@pytest.mark.slow
def test_the_advice_for_interrupted_reindexing_leaves_the_index_once() -> None:
    def list_indexes() -> list[tuple[str]]:
        return fetch_tuples("SELECT relname FROM pg_class WHERE relname ^@ 'jobs_delivery_timed' ORDER BY 1")

    def interrupt_reindexing() -> list[tuple[str]]:
        """Leaves a copy of the index, unless it times out before that, as behind autovacuum's lock."""
        with broken("SET lock_timeout = 20", "RESET lock_timeout"), pytest.raises(OperationalError):
            sql("REINDEX INDEX CONCURRENTLY jobs_delivery_timed")
        return list_indexes()

    with closing(connection.copy()) as writer, writer.cursor() as cursor:
        cursor.execute("BEGIN; LOCK jobs_delivery IN ROW EXCLUSIVE MODE")
        wait_until(lambda: len(interrupt_reindexing()) == 3, what="the index and two copies of it")
    for finding in list(schema.check_indexes_and_constraints()):
        sql(*re.findall(r"\w+ INDEX CONCURRENTLY \w+", finding.remedy))
    assert list_indexes() == [("jobs_delivery_timed",)]
    assert worst(schema.check_indexes_and_constraints).level == FindingLevel.OK


@pytest.mark.parametrize(
    ("name", "advice"), [("wines_ccold", "DROP"), ("wines_ccold2", "DROP"), ("wines_ccnewest", "REINDEX")]
)
def test_only_a_copy_that_reindex_has_left_is_dropped(name: str, advice: str) -> None:
    sql(f"CREATE INDEX {name} ON pricing_wine (name)")
    sql(f"UPDATE pg_index SET indisvalid = false WHERE indexrelid = '{name}'::regclass")
    assert f"{advice} INDEX CONCURRENTLY {name};" in worst(schema.check_indexes_and_constraints).remedy


def test_a_clock_that_is_off_is_named(well: None, settings: Any) -> None:
    assert worst(database.check_clock).level == FindingLevel.OK
    settings.DOCTOR_CLOCK_DIFFERENCE = timedelta(seconds=-1)  # as if a second less than none were allowed
    assert_names(database.check_clock, FindingLevel.FAIL, "differ by")


def test_connections_that_run_out_are_named(well: None, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(doctor.connections, "CONNECTIONS_WARN", 0.0)
    assert_names(doctor.connections.check_connections, FindingLevel.WARN, "connections are in use")


@pytest.mark.expensive
@COMMITS
def test_excess_and_missing_rights_are_reported(well: None, settings: Any) -> None:
    settings.DATABASE_ROLES = PREFIX
    assert worst(check_grants).level == FindingLevel.OK, worst(check_grants)
    web, read = role_name(PREFIX, Role.WEB), role_name(PREFIX, Role.READ)
    sql(f"GRANT DELETE ON jobs_audit TO {web}", f"REVOKE SELECT ON pricing_wine FROM {read}")
    assert_names(check_grants, FindingLevel.FAIL, f"{web} has too many rights (DELETE) on jobs_audit")
    assert_names(check_grants, FindingLevel.FAIL, f"{read} is missing rights (SELECT) on pricing_wine")
    make_roles(PREFIX)
    assert worst(check_grants).level == FindingLevel.OK


def test_in_production_a_process_that_owns_the_tables_is_named(well: None, settings: Any) -> None:
    settings.PRODUCTION = True
    assert_names(check_own_role, FindingLevel.NOTE, "change the audit log")


@contextmanager
def as_new_role(user: str) -> Iterator[None]:
    """Gives a new role what a database administrator might: READ or WRITE on all tables, or the tables themselves."""
    role = f"{PREFIX}_{user}"
    with connection.cursor() as cursor:
        cursor.execute(f"CREATE ROLE {role}")
        if user == "plain_owner":
            cursor.execute("SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind = 'r'")
            for (table,) in cursor.fetchall():
                cursor.execute(f'ALTER TABLE "{table}" OWNER TO {role}')
        rights = {"reader": "SELECT", "writer": "SELECT, INSERT, UPDATE, DELETE"}.get(user)
        if rights:
            cursor.execute(f"GRANT {rights} ON ALL TABLES IN SCHEMA public TO {role}")
        cursor.execute(f"SET ROLE {role}")
    try:
        yield
    finally:
        with connection.cursor() as cursor:
            cursor.execute("RESET ROLE")


def test_a_role_that_cannot_see_other_sessions_is_shown_the_grant_that_helps() -> None:
    with as_new_role("plain"):
        finding = worst(database.check_statistics)
    assert finding.level == FindingLevel.NOTE
    sql(finding.remedy.partition(" run ")[2], f"SET LOCAL ROLE {PREFIX}_plain")
    assert worst(database.check_statistics).level == FindingLevel.OK


@pytest.mark.slow
@pytest.mark.parametrize("user", ["plain_owner", "writer", "reader"])
def test_a_healthy_site_is_healthy_for_every_role(
    well: None, settings: Any, monkeypatch: pytest.MonkeyPatch, user: str
) -> None:
    """The released version advised to restore a backup, because it did not see the tables of others."""
    settings.PRODUCTION = True
    monkeypatch.setattr(doctor, "WITHOUT_DATABASE", ())
    with as_new_role(user):
        findings = run_checks()
    assert exit_code(findings) == 0, [finding for finding in findings if finding.level != FindingLevel.OK]
    assert len({finding.check for finding in findings}) >= 15


@pytest.mark.cases(2)
@pytest.mark.slow
@COMMITS
@pytest.mark.parametrize("role", Role)
def test_a_healthy_site_is_healthy_for_the_roles_of_make_roles(
    well: None, settings: Any, monkeypatch: pytest.MonkeyPatch, role: Role
) -> None:
    settings.PRODUCTION, settings.DATABASE_ROLES = True, PREFIX
    monkeypatch.setattr(doctor, "WITHOUT_DATABASE", ())
    with acting_as(role):
        findings = run_checks()
    assert exit_code(findings) == 0, [finding for finding in findings if finding.level != FindingLevel.OK]


def test_a_role_that_lacks_rights_on_some_tables_is_named(well: None, settings: Any) -> None:
    """As after an upgrade with new tables."""
    settings.PRODUCTION = True
    with as_new_role("writer"):
        sql("RESET ROLE", f"REVOKE INSERT ON jobs_delivery FROM {PREFIX}_writer", f"SET ROLE {PREFIX}_writer")
        assert_names(check_own_role, FindingLevel.FAIL, "jobs_delivery")


def test_tables_in_a_schema_that_the_role_does_not_use_are_no_reason_to_migrate(well: None) -> None:
    with broken("SET search_path = pg_catalog", "RESET search_path"):
        assert_names(schema.check_migrations, FindingLevel.FAIL, "The tables are in the schema public")


@COMMITS
def test_a_missing_monthly_partition_is_reported(well: None) -> None:
    following = (timezone.now().replace(day=1) + timedelta(days=32)).strftime("%Y_%m")
    with broken(f"DROP TABLE jobs_message_{following}", "SELECT jobs_make_months(3)"):
        assert_names(queue.check_message_partitions, FindingLevel.FAIL, "no partition for the next month")


def test_processes_that_are_silent_or_never_ran_are_named(well: None, settings: Any) -> None:
    Process.objects.filter(kind="watchman").delete()
    Process.objects.filter(kind="scheduler").update(beat_at=timezone.now() - 2 * settings.PROCESS_SILENT_AFTER)
    Process.objects.filter(kind="worker").delete()
    assert_names(queue.check_processes, FindingLevel.FAIL, "No monitor is running", "Problems are not reported")
    assert_names(queue.check_processes, FindingLevel.FAIL, "The last scheduler stopped responding at")
    assert_names(queue.check_processes, FindingLevel.FAIL, "No worker is running", "no emails are sent")


def test_paused_outdated_and_orphaned_subscriptions_are_reported(well: None) -> None:
    Subscription.objects.filter(name="price-history").update(paused_at=timezone.now())
    Subscription.objects.filter(name="search-index").update(message_types=[])
    Subscription.objects.create(name="of-old-code", message_types=["x"], ordered=False, partitions=250)
    try:
        assert_names(queue.check_subscriptions, FindingLevel.WARN, "partitions. Above 256")
        assert_names(queue.check_subscriptions, FindingLevel.WARN, "price-history has been paused")
        assert_names(queue.check_subscriptions, FindingLevel.FAIL, "search-index differs between database and code")
        assert_names(
            queue.check_subscriptions,
            FindingLevel.WARN,
            "subscription of-old-code has no handler",
        )
    finally:
        Subscription.objects.filter(name="of-old-code").delete()
        Subscription.objects.filter(name="price-history").update(paused_at=None)
        sync_after_migrate()


def test_overdue_messages_and_open_incidents_are_reported(well: None) -> None:
    assert worst(queue.check_oldest_delivery).level == FindingLevel.OK
    long_ago = timezone.now() - timedelta(hours=1)
    subscription = Subscription.objects.get(name="price-history")
    Delivery.objects.create(
        subscription_id=subscription.pk,
        part=0,
        id=1,
        message_id=1,
        published_at=long_ago,
        event_id="evt_1",
        key="k",
        visible_at=long_ago,
        receive_count=0,
    )
    assert_names(queue.check_oldest_delivery, FindingLevel.FAIL, "A message has been waiting for 60 minutes")
    times = {"since": long_ago, "last_true_at": long_ago, "opened_at": long_ago}
    cause = Incident.objects.create(
        alarm="queue-late", subject="price-history", severity="page", summary="3 wait", **times
    )
    Incident.objects.create(alarm="queue-growing", subject="price-history", severity="warn", cause=cause, **times)
    (finding,) = queue.check_incidents()
    assert (finding.level, finding.message) == (FindingLevel.WARN, "queue-late, price-history: 3 wait")


@pytest.mark.parametrize("url", ["smtp://127.0.0.1:{port}", "resend://re_key@127.0.0.1:{port}/?tls=false"])
def test_an_unreachable_email_provider_is_reported(settings: Any, url: str) -> None:
    use_email_url(settings, url.format(port=CLOSED_PORT))
    assert_names(services.check_email, FindingLevel.FAIL, "127.0.0.1 cannot be reached")


def test_replicas_that_are_unavailable_or_not_standbys_are_reported(well: None, settings: Any) -> None:
    settings.REPLICAS = {"default": connections.settings["default"]}
    assert_names(services.check_replicas, FindingLevel.FAIL, "default is not a standby")


@pytest.mark.skipif(sys.platform != "linux", reason="only glibc has a version for every locale")
def test_a_changed_collation_is_reported_and_stops_a_container(settings: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    migrations, heartbeat = Mock(), Mock()
    monkeypatch.setattr(serve, "call_command", migrations)
    monkeypatch.setattr(serve, "make_roles", Mock())
    settings.SETUP = Setup.CONTAINER
    record = "UPDATE pg_database SET datcollversion = {} WHERE datname = current_database()"
    sql(
        # The test's transaction undoes this. The locale C has no version.
        "UPDATE pg_database SET datlocprovider = 'c', datcollate = 'en_US.utf8' WHERE datname = current_database()",
        record.format("pg_database_collation_actual_version(oid)"),
    )
    assert worst(database.check_collation).level == FindingLevel.OK
    assert (serve._migrate(heartbeat), migrations.call_count) == (0, 1)
    sql(record.format("'2.17'"))
    assert_names(database.check_collation, FindingLevel.FAIL, "created with collation version 2.17")
    assert (serve._migrate(heartbeat), migrations.call_count) == (1, 1)
    settings.SETUP = Setup.SERVER
    assert (serve._migrate(heartbeat), migrations.call_count) == (0, 2)


def test_a_package_that_is_not_the_pinned_one_is_named(settings: Any, tmp_path: Any) -> None:
    (tmp_path / "requirements.txt").write_text("django==1.0 \\\n    --hash=sha256:0\nno-such-thing==2\n")
    settings.BASE_DIR = tmp_path
    assert_names(environment.check_packages, FindingLevel.WARN, "(pinned: 1.0)", "no-such-thing missing")


def test_production_settings_are_checked(settings: Any) -> None:
    settings.PRODUCTION, settings.STAFF_NEED_SECOND_FACTOR = True, False
    assert_names(environment.check_settings, FindingLevel.FAIL, "accounts.E001")


@pytest.mark.slow
def test_other_checks_run_without_a_database(well: None, monkeypatch: pytest.MonkeyPatch) -> None:
    from django.db import OperationalError

    def unavailable() -> None:
        raise OperationalError("connection refused\nwith a second line")

    with monkeypatch.context() as patch:
        patch.setattr(connection, "ensure_connection", unavailable)
        findings = run_checks()
    (finding,) = [each for each in findings if each.check == "database"]
    assert "connection refused" in finding.message
    assert {each.check for each in findings} >= {"settings", "packages", "mail"}


@pytest.mark.slow
@COMMITS
def test_a_crashing_check_does_not_stop_the_others(well: None) -> None:
    with broken("ALTER TABLE jobs_process RENAME TO jobs_proces", "ALTER TABLE jobs_proces RENAME TO jobs_process"):
        findings = run_checks()
    assert any(each.check == "doctor" and "queue.check_processes" in each.message for each in findings)
    assert any(each.check == "incidents" for each in findings)


@pytest.mark.parametrize(
    ("levels", "code_"),
    [([FindingLevel.OK], 0), ([FindingLevel.OK, FindingLevel.WARN], 2), ([FindingLevel.WARN, FindingLevel.FAIL], 1)],
)
def test_the_exit_code_reflects_the_worst_finding(levels: list[FindingLevel], code_: int) -> None:
    assert exit_code([Finding("x", level, "", "") for level in levels]) == code_


@pytest.mark.slow
def test_the_command_prints_text_or_json_and_changes_nothing(well: None) -> None:
    out = StringIO()
    with read_only(), pytest.raises(SystemExit) as ended:
        call_command("doctor", "--json", stdout=out)
    assert ended.value.code == 0
    found = json.loads(out.getvalue())
    assert {"check", "level", "says", "do"} == set(found[0])
    Process.objects.all().delete()
    out = StringIO()
    with pytest.raises(SystemExit) as ended:
        call_command("doctor", stdout=out, no_color=True)
    assert ended.value.code == 1
    assert re.search(r"→ Run \S+ \S+/manage.py serve$", out.getvalue(), re.MULTILINE)


def test_the_exact_versions_of_postgres_and_django_are_shown(db: None) -> None:
    with connection.cursor() as cursor:
        [(server_version,)] = cursor.execute("SHOW server_version").fetchall()
    [postgres] = database.check_version()
    assert postgres.message == f"Postgres {server_version.split()[0]}"
    [others] = environment.check_versions()
    assert f"Django {version('django')}," in others.message
