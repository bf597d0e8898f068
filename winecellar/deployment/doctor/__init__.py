"""Checks a deployment without changing anything, and explains how to fix each problem. Runs as `manage.py doctor`.

A check that the database role is not allowed to run gives a note. The runbooks refer to the names of its findings.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from django.db import Error, connection

from jobs.lib.database import describe_error, sqlstate
from winecellar.deployment.doctor import (
    accounts,
    alarms,
    connections,
    database,
    environment,
    proxy,
    queue,
    roles,
    schema,
    services,
    site,
    static_files,
    storage,
)
from winecellar.deployment.doctor.finding import Finding, FindingLevel, fail, note

Check = Callable[[], Iterator[Finding]]
INSUFFICIENT_PRIVILEGE = "42501"
WITHOUT_DATABASE: tuple[Check, ...] = (
    environment.check_settings_file,
    environment.check_settings,
    environment.check_paths,
    environment.check_versions,
    environment.check_packages,
    site.check_site_url,
    proxy.check_proxy,
    static_files.check_static_files,
    storage.check_backup_folder,
    alarms.check_alarm_receivers,
    services.check_email,
)
BEFORE_MIGRATE: tuple[Check, ...] = (
    database.check_version,
    database.check_encoding,
    database.check_collation,
    database.check_standby,
    database.check_clock,
    database.check_durability,
    database.check_statistics,
    connections.check_connections,
    connections.check_pooler,
    connections.check_backup_connection,
    schema.check_migrations,
)
AFTER_MIGRATE: tuple[Check, ...] = (
    connections.check_connection_budget,
    database.check_autovacuum,
    schema.check_columns,
    schema.check_indexes_and_constraints,
    schema.check_triggers,
    roles.check_own_role,
    roles.check_grants,
    accounts.check_demo_accounts,
    services.check_replicas,
    storage.check_backup,
    storage.check_other_tables,
    storage.check_disks,
    storage.check_secret_key,
    queue.check_message_partitions,
    queue.check_subscriptions,
    queue.check_processes,
    alarms.check_unheard_incidents,
    alarms.check_outside_monitor,
    queue.check_oldest_delivery,
    queue.check_incidents,
)


def run_checks() -> list[Finding]:
    findings = _run(WITHOUT_DATABASE)
    try:
        connection.ensure_connection()
    except Error as error:
        remedy = "Check DATABASE_URL, that the server is running, and that its pg_hba.conf allows this host."
        return [*findings, fail("database", f"The database does not answer: {describe_error(error)}.", remedy)]
    findings += _run(BEFORE_MIGRATE)
    if any(finding.check == "migrations" and finding.level == FindingLevel.FAIL for finding in findings):
        return [
            *findings,
            note("schema", "Tables, queue and processes were not checked.", "Fix the migrations, then run this again."),
        ]
    return findings + _run(AFTER_MIGRATE)


def _run(checks: Sequence[Check]) -> list[Finding]:
    return [finding for check in checks for finding in _run_check(check)]


def _run_check(check: Check) -> Iterator[Finding]:
    """Reports a check that fails as a finding, so that the others still run."""
    name = f"{check.__module__.rpartition('.')[2]}.{check.__name__}"
    try:
        yield from check()
    except Exception as error:
        if sqlstate(error) == INSUFFICIENT_PRIVILEGE:
            remedy = "To check it, run this with the DATABASE_URL of the role that owns the tables."
            yield note("rights", f"Not checked with this database role ({name}): {describe_error(error)}.", remedy)
            return
        message = f"The check {name} failed: {type(error).__name__}: {describe_error(error)}"
        yield fail(
            "doctor", message, "Fix the other problems and run this again. If the error remains, report it as a bug."
        )
