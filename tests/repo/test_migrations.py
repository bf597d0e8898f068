"""No migration holds up, or breaks, what is running: each is read by squawk, which knows what Postgres locks for what.

Released migrations are not looked at: they run on empty tables, or after an older release has stopped. A
migration that must do what a rule forbids says so, and why it may: a line `# squawk: the-rule: why` in its file.
"""

import inspect
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from django.apps import apps
from django.conf import settings
from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import connection
from django.db.migrations import Migration, RunSQL
from django.db.migrations.executor import MigrationExecutor
from django.db.migrations.loader import MigrationLoader
from django.db.migrations.state import ProjectState

from tests.released import PREVIOUS_RELEASE, dumps
from tests.repo.squawk import complaints

ROOT = Path(settings.BASE_DIR)
ALLOWED = re.compile(r"^# squawk: (?P<rule>[a-z-]+): (?P<why>.{10,})$", re.MULTILINE)


def can_run_on_a_live_site(migration: Migration) -> bool:
    folder = Path(apps.get_app_config(migration.app_label).path)
    is_ours = folder.is_relative_to(ROOT) and "site-packages" not in folder.parts
    is_released = (migration.app_label, migration.name) in dumps.list_migrations(PREVIOUS_RELEASE)
    return is_ours and not is_released and not migration.initial and not migration.replaces


def collect_sql() -> Iterator[tuple[Migration, str]]:
    """Yields those migrations with their SQL. `sqlmigrate` would build all models again for each of them."""
    executor = MigrationExecutor(connection)
    state = ProjectState(real_apps=executor.loader.unmigrated_apps)
    for migration, _ in executor.migration_plan(executor.loader.graph.leaf_nodes(), clean_start=True):
        if not can_run_on_a_live_site(migration):
            state = migration.mutate_state(ProjectState(state.models, state.real_apps), preserve=False)
            continue
        with connection.schema_editor(collect_sql=True, atomic=migration.atomic) as editor:
            state = migration.apply(state, editor, collect_sql=True)
        statements = ["BEGIN;", *editor.collected_sql, "COMMIT;"] if migration.atomic else editor.collected_sql
        yield migration, "\n".join(statements)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)  # an index that is made concurrently is made outside of one
def test_no_migration_holds_up_or_breaks_the_previous_release() -> None:
    found = []
    for migration, sql in collect_sql():
        allowed = {match["rule"] for match in ALLOWED.finditer(inspect.getsource(inspect.getmodule(migration)))}
        found += [f"{migration}: {each}" for each in complaints(sql) if each.rule not in allowed]
    assert found == [], "Keep to “Rules for releases” in CONTRIBUTING.md, or add `# squawk: the-rule: why`."


def test_a_migration_that_makes_an_index_beside_others_can_be_tried_again() -> None:
    """One that has waited too long for a transaction leaves an invalid index of that name."""
    for migration in filter(can_run_on_a_live_site, MigrationLoader(None).disk_migrations.values()):
        statements = [each.sql for each in migration.operations if isinstance(each, RunSQL)]
        for name in (each.index.name for each in migration.operations if isinstance(each, AddIndexConcurrently)):
            assert f"DROP INDEX CONCURRENTLY IF EXISTS {name}" in statements, f"Begin {migration} with this RunSQL."


def test_only_released_migrations_are_squashed() -> None:
    """Squashed ones lock their tables, and are not checked. The previous release must have applied them already."""
    released = dumps.list_migrations(PREVIOUS_RELEASE)
    assert {key for squash in MigrationLoader(None).replacements.values() for key in squash.replaces} <= released, (
        "Squash only released migrations."
    )


def test_new_migrations_come_after_those_of_the_previous_release_by_name() -> None:
    """That release takes an unknown migration with an earlier name for another project's."""
    released = dumps.list_migrations(PREVIOUS_RELEASE)
    latest = dict(sorted(released))
    new = MigrationLoader(None).disk_migrations.keys() - released
    assert [(app, name) for app, name in new if name < latest.get(app, "")] == [], (
        "Give the migration the next number of its app."
    )


@pytest.mark.parametrize(
    ("sql", "rule"),
    [
        ("ALTER TABLE pricing_wine DROP COLUMN region;", "ban-drop-column"),
        ("ALTER TABLE pricing_wine RENAME COLUMN region TO place;", "renaming-column"),
        ("ALTER TABLE pricing_wine RENAME TO wines;", "renaming-table"),
        ("DROP TABLE pricing_wine;", "ban-drop-table"),
        ("ALTER TABLE pricing_wine ADD COLUMN hue text NOT NULL;", "adding-required-field"),
        ("ALTER TABLE pricing_wine ALTER COLUMN hue SET NOT NULL;", "adding-not-nullable-field"),
        ("ALTER TABLE pricing_offer ALTER COLUMN price_usd TYPE numeric(20, 4);", "changing-column-type"),
        ("CREATE INDEX hues ON pricing_wine (hue);", "require-concurrent-index-creation"),
        ("ALTER TABLE pricing_wine ADD CONSTRAINT c CHECK (size_ml > 0);", "constraint-missing-not-valid"),
        (
            "ALTER TABLE pricing_offer ADD CONSTRAINT f FOREIGN KEY (wine_id) REFERENCES pricing_wine (id);",
            "adding-foreign-key-constraint",
        ),
    ],
)
def test_what_would_hold_up_or_break_what_is_running_is_found(sql: str, rule: str) -> None:
    assert rule in {each.rule for each in complaints(f"BEGIN; {sql} COMMIT;")}


def test_what_is_safe_while_all_runs_is_not_complained_about() -> None:
    """A new table with its keys and indexes, a column that may be empty, one with a default, a check in two steps."""
    safe = """
    BEGIN;
    CREATE TABLE alerts_new (id bigint GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, alert_id bigint NOT NULL);
    ALTER TABLE alerts_new ADD CONSTRAINT f FOREIGN KEY (alert_id) REFERENCES alerts_alert (id)
        DEFERRABLE INITIALLY DEFERRED;
    ALTER TABLE alerts_new ADD COLUMN wine_id text NOT NULL;
    CREATE INDEX alerts_new_alert ON alerts_new (alert_id);
    ALTER TABLE pricing_wine ADD COLUMN hue text;
    ALTER TABLE pricing_wine ADD COLUMN kept boolean DEFAULT false NOT NULL;
    ALTER TABLE pricing_wine ADD CONSTRAINT c CHECK (size_ml > 0) NOT VALID;
    COMMIT;
    """
    assert complaints(safe) == []
