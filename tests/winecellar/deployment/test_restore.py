"""Tests that `restore` brings everything back with its rights, and that it cannot make things worse."""

from __future__ import annotations

import re
import subprocess
from io import StringIO
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import psycopg
import pytest
from django.core.management import CommandError, call_command

from security.encryption import seal
from tests.helpers import databases
from tests.helpers.cast import person
from tests.helpers.deployment.doctor import assert_names
from tests.helpers.deployment.restores import MERCHANT, MERCHANTS, NAME, Site, dump, one_restore_at_a_time, site
from tests.released import RELEASES, dumps
from winecellar.accounts.models import User
from winecellar.accounts.personal_data import erase_account
from winecellar.deployment.backups import erasures, folder, restoring, target
from winecellar.deployment.backups.programs import find_pg_dump
from winecellar.deployment.doctor.finding import FindingLevel
from winecellar.deployment.doctor.storage import check_secret_key
from winecellar.deployment.models import Erasure

__all__ = ["one_restore_at_a_time", "site"]
pytestmark = pytest.mark.slow
# Every object with its owner and rights.
OBJECTS = """
SELECT relname::text, relowner::regrole::text, ARRAY(SELECT unnest(coalesce(relacl, acldefault(
  CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner)))::text ORDER BY 1)
FROM pg_class WHERE relnamespace = 'public'::regnamespace
UNION ALL
SELECT oid::regprocedure::text, proowner::regrole::text, ARRAY(SELECT unnest(proacl)::text ORDER BY 1)
FROM pg_proc WHERE pronamespace = 'public'::regnamespace
UNION ALL
SELECT attrelid::regclass || '.' || attname, '', ARRAY(SELECT unnest(attacl)::text ORDER BY 1)
FROM pg_attribute WHERE attacl IS NOT NULL
ORDER BY 1
"""


@pytest.mark.parametrize(
    "role", [pytest.param("owner", marks=pytest.mark.promise), pytest.param("", id="superuser", marks=pytest.mark.soak)]
)
def test_a_restore_brings_back_the_data_and_the_rights(site: Site, role: str) -> None:
    site.make_roles()
    site.ask(f"CREATE ROLE {NAME}_analyst; GRANT SELECT (name), DELETE ON pricing_merchant TO {NAME}_analyst")
    before, path = site.ask(OBJECTS), site.back_up()
    site.ask(f"UPDATE pricing_merchant SET name = 'wrong'; SET ROLE {NAME}_owner; CREATE TABLE pricing_newer (id int)")
    site.ask("INSERT INTO django_migrations (app, name, applied) VALUES ('pricing', '9999_newer_release', now())")
    with psycopg.connect(site.url), pytest.raises(AssertionError, match=r"Stop the site first.*: 1 of"):
        site.run("restore", "--no-input", role=role)
    report = site.run("restore", "--no-input", role=role)
    assert f"Restored {path}.\nThere are no erasures to repeat.\nThe replaced database knew of no access" in report
    assert "No purchases differ.\nNo memberships differ." in report
    assert site.ask(MERCHANTS) == [(MERCHANT,)]
    assert site.ask(OBJECTS) == before
    (copy,) = site.backups.glob("before-restore-*")
    assert f"Saved {copy}." in report


@pytest.mark.expensive
def test_a_restore_can_be_undone_and_its_safety_copy_is_not_the_newest_backup(site: Site) -> None:
    before, path = site.ask(OBJECTS), site.back_up()
    site.ask("UPDATE pricing_merchant SET name = 'later'")
    (copy,) = re.findall(r"Saved (\S+)\. To undo", site.run("restore", "--no-input"))
    assert f"Restored {path}." in site.run("restore", "--no-input")
    site.run("restore", Path(copy).name, "--no-input")
    assert site.ask(MERCHANTS) == [("later",)]
    assert site.ask(OBJECTS) == before


@pytest.mark.promise
@pytest.mark.parametrize(
    ("damage", "error"),
    [
        ("cut off", "is damaged"),
        ("refused", "The database refused the backup"),
        ("not migratable", "cannot be updated to this release"),
    ],
)
def test_a_restore_that_fails_half_way_leaves_the_site_as_it_was(site: Site, damage: str, error: str) -> None:
    if damage == "refused":
        site.ask("CREATE SCHEMA other; CREATE TYPE other.gone AS ENUM (); ALTER TABLE jobs_pace ADD mine other.gone")
    if damage == "not migratable":
        site.ask("UPDATE django_migrations SET app = 'hidden' WHERE app = 'deployment'")
    path = Path(site.back_up())
    if damage == "cut off":
        path.write_bytes(path.read_bytes()[:-300])
    site.ask(
        "DROP SCHEMA IF EXISTS other CASCADE; UPDATE django_migrations SET app = 'deployment' WHERE app = 'hidden'"
    )
    site.ask("UPDATE pricing_merchant SET name = 'later'")
    before = site.ask(OBJECTS)
    with pytest.raises(AssertionError, match=rf"(?s){error}.*Nothing was restored"):
        site.run("restore", "--no-input")
    assert site.ask(MERCHANTS) == [("later",)]
    assert site.ask(OBJECTS) == before
    has_changed_data = damage == "not migratable"
    assert bool(list(site.backups.glob("before-restore-*"))) == has_changed_data


@pytest.mark.expensive
def test_the_safety_copy_stays_if_a_restore_loses_its_connection(site: Site) -> None:
    site.back_up()
    site.ask(
        "CREATE SCHEMA other;"
        " CREATE FUNCTION other.leave() RETURNS event_trigger LANGUAGE plpgsql"
        " AS 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); END';"
        " CREATE EVENT TRIGGER leave ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION other.leave()"
    )
    with pytest.raises(AssertionError, match="The restore was interrupted"):
        site.run("restore", "--no-input")
    assert list(site.backups.glob("before-restore-*"))


@pytest.mark.soak
@pytest.mark.parametrize("state", [pytest.param("empty", marks=pytest.mark.promise), "without a schema", "damaged"])
def test_an_empty_or_damaged_database_does_not_block_a_restore(site: Site, state: str) -> None:
    site.back_up()
    if state == "damaged":
        # As if its file were lost.
        site.ask("UPDATE pg_class SET relfilenode = 4000000000 WHERE relname = 'pricing_rawbody'")
    else:
        site.ask("DROP SCHEMA public CASCADE" + "; CREATE SCHEMA public" * (state == "empty"))
    report = site.run("restore", "--no-input")
    assert ("damaged tables: pricing_rawbody" if state == "damaged" else "did not know all erasures") in report
    assert site.ask(MERCHANTS) == [(MERCHANT,)]


@pytest.mark.soak
@pytest.mark.parametrize(
    "release",  # tests/released/ migrates each of them in CI
    [*RELEASES[:-1], pytest.param(RELEASES[-1], marks=pytest.mark.promise)],
)
def test_a_dump_of_a_release_is_restored_and_migrated(site: Site, release: str, tmp_path: Path) -> None:
    site.make_roles()
    before = site.ask(OBJECTS)
    with psycopg.connect(databases.url(), autocommit=True) as session:
        session.execute(f"CREATE DATABASE {NAME}_old")
    try:
        url = databases.url(f"{NAME}_old")
        dumps.restore(release, url)
        with psycopg.connect(url) as session:
            merchants = session.execute(f"{MERCHANTS} ORDER BY id").fetchall()
            [(ahead,)] = session.execute("SELECT max(published_at) - now() FROM jobs_message")
            version = session.info.server_version // 10_000
        # Dumped again, since the server of the tests may be older than the one that wrote the release's dump.
        path = tmp_path / "old.dump"
        subprocess.run([find_pg_dump(version), "-Fc", "--no-owner", "--no-acl", f"-f{path}", url], check=True)
    finally:
        databases.drop(f"{NAME}_old")
    as_then = {"SECRET_KEY_FALLBACKS": dumps.SECRET_KEY, **dumps.move_clock_by(ahead)}
    output = site.run("restore", str(path), "--no-input", role="owner", **as_then)
    assert "Left out" not in output
    assert site.ask(f"{MERCHANTS} ORDER BY id") == merchants != []
    site.run("migrate", "--check", role="worker")
    after = site.ask(OBJECTS)
    assert {owner for _, owner, _ in after} == {"", f"{NAME}_owner"}
    rights = {name: granted for name, _, granted in before}
    assert [name for name, _, granted in after if rights.get(name, granted) != granted] == []


@pytest.mark.expensive
def test_the_check_restores_into_a_temporary_database_and_says_what_to_grant(site: Site) -> None:
    site.make_roles()
    site.run("shell", "-c", "User.objects.create_user(email='a@cellar.example')")
    site.ask(
        "INSERT INTO pricing_wine (id, name, producer, size_ml, colour, country, region, gtin, lwin)"
        " VALUES ('wn_1', 'Montrose', '', 750, '', '', '', '', '')"
    )
    site.ask(
        "INSERT INTO pricing_anyoffer (wine_id, merchant_id, terms, price_usd, occurred_at, seen_at, event_id)"
        " SELECT 'wn_1', id, unnest(ARRAY['', 'in_bond']), 100, now(), now(), 'evt_1' FROM pricing_merchant"
    )
    site.run("run_job", "backup", NIGHTLY_BACKUP="true")  # its run is in the backup, unfinished
    (path,) = site.backups.glob("*.dump")
    site.ask("UPDATE pricing_merchant SET name = 'later'")
    with pytest.raises(AssertionError, match="cannot replace the tables"):
        site.run("restore", "--no-input", role="web")
    with pytest.raises(AssertionError, match=r"(ALTER ROLE \w+ CREATEDB;)") as refused:
        site.run("check_backup", role="owner")
    site.ask(re.findall(r"ALTER ROLE \w+ CREATEDB;", str(refused.value))[0])
    with psycopg.connect(site.url):  # the site keeps running
        assert "The backup restores: 1 account, 0 alerts, 1 wine, 2 offers." in site.run("check_backup", role="owner")
    path.write_bytes(path.read_bytes()[:-300])
    with pytest.raises(AssertionError, match="is damaged"):
        site.run("check_backup", role="owner")
    assert site.ask(MERCHANTS) == [("later",)]
    assert site.ask(f"SELECT datname FROM pg_database WHERE starts_with(datname, '{NAME}')") == [(NAME,)]


@pytest.fixture
def not_loading(monkeypatch: pytest.MonkeyPatch, settings: Any, tmp_path: Path) -> Mock:
    """Stops a restore in this process before it changes the database."""
    settings.BACKUP_FOLDER = tmp_path
    load = Mock(side_effect=restoring.BackupError("Loading."))
    monkeypatch.setattr(restoring, "load", load)
    monkeypatch.setattr(target, "refuse_running_site", lambda site: None)
    return load


def assert_stops(error: str, *arguments: str) -> str:
    output = StringIO()
    with pytest.raises(CommandError, match=rf"(?s){error}.*Nothing was restored\.$"):
        call_command("restore", *arguments, stdout=output)
    return output.getvalue()


@pytest.mark.promise
@pytest.mark.django_db
def test_anything_but_a_whole_winecellar_dump_is_refused(not_loading: Mock, tmp_path: Path) -> None:
    assert_stops("There is no backup in")
    assert_stops("Cannot read .*none.dump: No such file or directory", "none.dump")
    assert_stops("Is a directory", str(tmp_path))
    file = tmp_path / "file"
    for content, error in ((b"", "not a backup"), (b"-- SQL\n", "not a backup"), (b"PGDMP\x09\x09", "newer Postgres")):
        file.write_bytes(content)
        assert_stops(error, str(file))
    assert_stops("not a backup of a whole winecellar", dump(file, url=databases.url()))
    for part in ("--schema-only", "--data-only", "--table=pricing_*"):
        assert_stops("not a backup of a whole winecellar", dump(file, part))
    not_loading.assert_not_called()


@pytest.mark.expensive
@pytest.mark.django_db
def test_a_restore_takes_the_newest_backup_and_asks_for_confirmation(
    not_loading: Mock, settings: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    newest = dump(tmp_path / "winecellar-2026-01-02-030000.dump")
    for name in ("winecellar-2026-01-01-030000", "winecellar-before-upgrade", "before-restore-2026-01-03-030000"):
        (tmp_path / f"{name}.dump").touch()
    assert f"{newest} has the data of 2026-01-02 03:00" in assert_stops("Add --no-input")
    monkeypatch.setattr("sys.stdin.isatty", lambda: True, raising=False)
    for answer in ("", "n", EOFError()):
        monkeypatch.setattr("builtins.input", Mock(side_effect=[answer]))
        assert_stops("You did not confirm")
    settings.BACKUP_FOLDER = Path(newest, "unwritable")
    assert_stops("Cannot write to .* add --no-safety-copy", newest, "--no-input")
    not_loading.assert_not_called()
    monkeypatch.setattr("builtins.input", lambda question: "yes")
    assert_stops("Loading", newest, "--no-safety-copy")
    assert folder.find_backups(folder.SAFETY_COPY_NAME) == {}


@pytest.mark.promise
@pytest.mark.django_db(transaction=True)
def test_another_secret_key_is_named_before_anything_changes(not_loading: Mock, settings: Any, tmp_path: Path) -> None:
    person("alice").authenticator_set.create(type="totp", data={"secret": seal(b"x")})
    options = dump(tmp_path / "file"), "--no-input", "--no-safety-copy"
    key, settings.SECRET_KEY = settings.SECRET_KEY, "another"
    assert_stops("SECRET_KEY cannot decrypt 1 of 1 .*--lost-secret-key", *options)
    assert_names(check_secret_key, FindingLevel.FAIL, "cannot decrypt 1 of 1")
    not_loading.assert_not_called()
    assert "Warning: SECRET_KEY cannot" in assert_stops("Loading", *options, "--lost-secret-key")
    settings.SECRET_KEY_FALLBACKS = [key]
    assert "SECRET_KEY" not in assert_stops("Loading", *options)
    assert [finding.level for finding in check_secret_key()] == [FindingLevel.OK]


@pytest.mark.promise
@pytest.mark.django_db
def test_only_erased_accounts_are_listed_and_not_others_with_their_number() -> None:
    returns, replaced, stays_away, _ = map(person, ("alice", "bob", "carol", "dave"))
    rows = list(User.objects.filter(pk__in=[returns.pk, replaced.pk]).order_by("pk"))
    for user in (returns, replaced, stays_away):
        erase_account(user=user)
    known = erasures.read_erasures()
    Erasure.objects.all().delete()  # the backup is older
    rows[1].joined_at = rows[1].joined_at.replace(year=2020)
    User.objects.bulk_create(rows)
    assert erasures.deactivate_returned_accounts(known) == [rows[0]]
    assert list(User.objects.filter(is_active=False)) == [rows[0]]
    assert erasures.deactivate_returned_accounts(erasures.read_erasures()) == [rows[0]], "a second restore lists it"


@pytest.mark.expensive
def test_the_printed_command_repeats_the_erasures(site: Site) -> None:
    create = "for name in 'ab': User.objects.create_user(email=f'{name}@cellar.example')"
    site.run("shell", "-c", create)
    site.back_up()
    (first,), _ = site.ask("SELECT id FROM accounts_user ORDER BY id")
    site.run("erase_accounts", "--restored-to", "2100-01-01 00:00", str(first))
    report = site.run("restore", "--no-input")
    ((time, numbers),) = re.findall(r"erase_accounts --restored-to '(.*)' (.*)", report)
    site.run("erase_accounts", "--restored-to", time, *numbers.split())
    assert site.ask("SELECT email FROM accounts_user") == [("b@cellar.example",)]

    site.ask("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    assert f"{first}: a@cellar.example" in site.run("restore", "--no-input"), "also after the database was lost"
    assert site.ask("SELECT email FROM accounts_user WHERE is_active") == [("b@cellar.example",)]


@pytest.mark.expensive
@pytest.mark.django_db
def test_a_restore_keeps_the_message_log_in_its_publications_or_says_how_to(site: Site, tmp_path: Path) -> None:
    published = "SELECT pubname, tablename, attnames, rowfilter FROM pg_publication_tables ORDER BY 1"
    options = "WITH (publish = 'insert', publish_via_partition_root = true)"
    site.make_roles()
    site.ask(f"CREATE PUBLICATION ours FOR TABLE jobs_message (key, type) WHERE (type LIKE 'price%') {options}")
    site.ask(f"ALTER PUBLICATION ours OWNER TO {NAME}_owner")
    site.ask(f"CREATE PUBLICATION theirs FOR TABLE jobs_message {options}")
    ours, theirs = site.ask(published)
    path = dump(tmp_path / "by-hand.dump", url=site.url)  # unlike a backup, it names the publications

    report = site.run("restore", path, "--no-input", "--no-safety-copy", role="owner")
    assert site.ask(published) == [ours]

    (statement,) = re.findall("ALTER PUBLICATION.*", report)
    site.ask(statement)
    assert site.ask(published) == [ours, theirs]
