"""Each kind of process does its work with its own role, and cannot do what is not its work."""

import re
from datetime import timedelta
from typing import Any

import pytest
from django.core import mail
from django.core.management import call_command
from django.db import DatabaseError, connection, transaction
from django.test import Client
from django.utils import timezone

from alerts.models import Alert
from alerts.pasted import upkeep
from jobs.queue import months
from jobs.scheduler.job import load_schedule
from jobs.testing import run_job
from jobs.worker.process.draining import drain
from pricing.catalogues.rows import staging
from pricing.feeds.credentials import create_key
from pricing.following.pasted import hosts
from pricing.following.pasted.checks import read_page
from pricing.following.sources import services as sources
from pricing.following.sources.checks import check_source
from pricing.history import rebuilding
from pricing.models import (
    AnyOffer,
    Correction,
    FollowedBottle,
    Listing,
    Merchant,
    PageHost,
    PriceHistory,
    PriceSource,
    Wine,
    WinePicture,
)
from tests.helpers.alerts.digests import fell, make, watcher
from tests.helpers.cast import merchant, person, wine, with_app
from tests.helpers.corrections import shops
from tests.helpers.jobs.queue import rows
from tests.helpers.pasted.user import submit
from tests.helpers.purchases.cast import buy, buyer, stock
from tests.helpers.rights import PREFIX, acting_as
from tests.helpers.sources.servers import OpenShop
from winecellar.config import payments_url
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.deployment.database_roles import RULES, Role, find_rule, role_name
from winecellar.deployment.grants import TABLES, grant_after_migrate, make_roles, remember_tables_before_migrate

pytestmark = pytest.mark.django_db
# Names of columns with secrets. Tables with such columns must be hidden from the read-only role.
SECRET_COLUMN = re.compile(r"(?:^|_)(?:password|secret|sha256|sealed|session_data|token|key)(?:_|$)")
COMMITS = pytest.mark.django_db(transaction=True)


@pytest.mark.slow
@COMMITS
def test_a_price_travels_from_the_feed_to_the_mail_with_no_process_owning_a_table() -> None:
    wine()
    client = Client()
    client.force_login(person("alice"))
    key = create_key(merchant=merchant(), note="", now=timezone.now())[1]

    def merchant_asks(price: str, minute: int) -> None:
        price_now = {
            "wine_id": "wn_4417",
            "price": price,
            "currency": "USD",
            "occurred_at": f"2026-03-14T09:{minute}:00Z",
        }
        headers = {"Authorization": f"Bearer {key}", "Idempotency-Key": f"at {minute}"}
        body = {"observations": [price_now]}
        answer = client.post("/feeds/v1/price-changes", body, "application/json", headers=headers)
        assert answer.status_code == 202, answer.content

    with acting_as(Role.WEB):
        merchant_asks("189.00", 10)
        watched = client.post("/wines/wn_4417", {"target": "160.00"})
        assert watched.status_code == 302, watched.content
    with acting_as(Role.WORKER):
        drain()
    with acting_as(Role.WEB):
        merchant_asks("154.00", 11)
    mail.outbox = []
    with acting_as(Role.WORKER):
        drain()
    with acting_as(Role.WEB):
        assert client.get("/alerts").status_code == 200
        assert b"154.00" in client.get("/wines/wn_4417").content
    assert len(mail.outbox) == 1
    assert PriceHistory.objects.count() == 2


@pytest.mark.slow
@COMMITS
def test_wines_are_corrected_with_the_web_servers_role() -> None:
    wine("a"), wine("b")
    shops.sell("x", shops.A, 35, offer_details={"image_url": "https://x.example/bottle.jpg"})
    WinePicture.objects.create(wine_id=shops.A, url="https://x.example/bottle.jpg", due_at=timezone.now())
    for correct in (shops.merge, lambda: shops.move("x"), lambda: shops.move("x", None)):
        with acting_as(Role.WEB):
            correction = correct()
        with acting_as(Role.WORKER):
            shops.work()
        assert (shops.history(correction.target_id), shops.summary(shops.A)) == ([35], (None, None))
        with acting_as(Role.WEB):
            shops.undo(correction)
        assert shops.history(shops.A) == [35]
    with acting_as(Role.ADMIN):
        shops.assert_rebuilds_the_same()


@pytest.mark.slow
@COMMITS
def test_an_upgrade_moves_a_listing_with_the_workers_role() -> None:
    wine("a", name="Gufo Barolo", producer="Gufo", region="")
    Wine.objects.update(created_at=timezone.now() - timedelta(days=1))
    shops.sell("x", shops.A, 35)
    Listing.objects.update(sent_wine_id="", matched_by="name")
    with acting_as(Role.WORKER):
        run_job("match-listings")
        shops.work()
    assert shops.offers(Correction.objects.get().target_id) == {"x": 35}


@pytest.mark.slow
@COMMITS
def test_a_shop_is_followed_and_a_page_read_with_the_workers_role(open_shop: OpenShop) -> None:
    shop, other = open_shop(), open_shop("pages")
    client = Client()
    client.force_login(person("alice"))
    with acting_as(Role.WEB):
        source = sources.add_source(address=shop.address)
        asked = client.post("/alerts/add", {"url": other.page_of(other.bottles[0])})
    with acting_as(Role.WORKER):
        check_source(source.pk)
    with acting_as(Role.WEB):
        sources.follow(source=source, now=timezone.now())
    page = PriceSource.objects.get(kind="page")
    with acting_as(Role.WORKER):
        drain(["catalogue-refresh"])
        read_page(page.pk)
    with acting_as(Role.WEB):
        submit(client, asked["Location"])
        hosts.decide(host=PageHost.objects.get(), decision=PageHost.Decision.TRUSTED)
    with acting_as(Role.WORKER):
        read_page(page.pk)
        upkeep.settle_page(page.pk)
    assert FollowedBottle.objects.get().listing_id
    assert AnyOffer.objects.filter(merchant__sources=source).count() == 3
    assert Alert.live.count() == 1


@pytest.mark.slow
@COMMITS
def test_a_shop_that_is_not_followed_is_forgotten_with_the_workers_role(open_shop: OpenShop) -> None:
    with acting_as(Role.WEB):
        source = sources.add_source(address=open_shop().address)
    with acting_as(Role.WORKER):
        check_source(source.pk)
        source.refresh_from_db()
        sources.discard(source=source)
    assert source.merchant_id is not None
    assert not Merchant.objects.exists()


@pytest.mark.cases(6)
@COMMITS
@pytest.mark.parametrize("job", sorted(load_schedule()))
def test_every_scheduled_job_runs_as_the_worker(job: str) -> None:
    from jobs.apps import sync_after_migrate

    sync_after_migrate()
    with acting_as(Role.WORKER):
        call_command("run_job", job)
    assert rows("SELECT outcome FROM jobs_run WHERE job = %s", job) == [("ran",)]


@pytest.mark.slow
@pytest.mark.parametrize(
    "page", ["/admin/", "/admin/jobs/deadletter/", "/admin/jobs/scheduledjob/", "/admin/pricing/feedkey/"]
)
def test_operators_pages_are_read_with_the_web_servers_role(page: str) -> None:
    from winecellar.accounts.models import User

    charlie = with_app(person("charlie"))
    User.objects.filter(pk=charlie.pk).update(is_staff=True, is_superuser=True)
    charlie.refresh_from_db()
    client = Client()
    with acting_as(Role.WEB):
        client.force_login(charlie)
        assert client.get(page).status_code == 200


@COMMITS
def test_an_operator_rebuilds_a_projection_with_the_admin_role() -> None:
    with acting_as(Role.ADMIN), rebuilding.compare_with_log(wines=None) as found:
        assert not found.any


@COMMITS
def test_a_worker_creates_partitions_and_staging_tables_through_owner_functions() -> None:
    month = f"jobs_message_{timezone.now():%Y_%m}"
    rows_of(f"DROP TABLE IF EXISTS {month}")  # its messages were the tests'
    with acting_as(Role.WORKER):
        months.ensure_message_partitions()
        staging.create("pricing_stage_7_abc")
        staging.finish("pricing_stage_7_abc")
        assert staging.count_rows("pricing_stage_7_abc") == 0
        staging.drop("pricing_stage_7_abc")
        assert staging.count_rows("pricing_stage_7_abc") is None
    owner = role_name(PREFIX, Role.OWNER)
    assert rows("SELECT pg_get_userbyid(relowner) FROM pg_class WHERE oid = %s::regclass", month) == [(owner,)]


WRITE_A_MONTH = "UPDATE jobs_message_default SET body = '{}'"
PEOPLE = (Role.WEB, Role.WORKER, Role.ADMIN, Role.READ)


@pytest.mark.parametrize(
    ("who", "statement"),
    [
        *((role, "UPDATE jobs_audit SET note = 'nothing'") for role in PEOPLE),
        *((role, "DELETE FROM jobs_audit") for role in PEOPLE),
        *((role, "TRUNCATE jobs_audit") for role in PEOPLE),
        *((role, "ALTER TABLE jobs_audit DISABLE TRIGGER jobs_audit_row") for role in PEOPLE),
        *((role, "DROP TABLE jobs_audit") for role in PEOPLE),
        *((role, "DELETE FROM jobs_message") for role in PEOPLE),
        *((role, WRITE_A_MONTH) for role in PEOPLE),
        *((role, "CREATE TABLE mine (x int)") for role in PEOPLE),
        *((role, "SELECT pricing_stage_drop('pricing_wine')") for role in PEOPLE),
        *((role, "DELETE FROM django_migrations") for role in PEOPLE),
        (Role.WEB, "INSERT INTO processed_messages (consumer_name, event_id) VALUES ('price-history', 'evt_1')"),
        (Role.WEB, "UPDATE pricing_pricehistory SET price_usd = 1"),
        (Role.WEB, "UPDATE jobs_lock SET expires_at = now()"),
        (Role.WEB, "SELECT jobs_drop_months(now())"),
        (Role.WEB, "CREATE TEMPORARY TABLE mine (x int)"),
        (Role.WEB, "UPDATE pricing_pricehistory SET wine_id = 'wn_1'"),
        (Role.READ, "SELECT FROM pricing_wrongwinereport"),
        (Role.WEB, "DELETE FROM pricing_pricehistory"),
        (Role.WORKER, "SELECT data FROM mfa_authenticator"),
        (Role.WORKER, "SELECT sealed FROM pricing_signingsecret"),
        (Role.WORKER, "SELECT secret_sha256 FROM pricing_feedkey"),
        (Role.WORKER, "UPDATE account_emailaddress SET verified = true"),
        (Role.WORKER, "SELECT session_key FROM accounts_session"),
        (Role.WORKER, "SELECT session_data FROM accounts_session"),
        (Role.WORKER, "SELECT password FROM accounts_user"),
        (Role.WORKER, "UPDATE accounts_user SET is_staff = true"),
        (Role.WORKER, "DELETE FROM django_admin_log"),
        (Role.WORKER, "SELECT * FROM django_admin_log"),
        (Role.READ, "SELECT email FROM accounts_user"),
        (Role.READ, "SELECT sealed_address FROM alerts_channel"),
        (Role.READ, "SELECT body FROM jobs_message"),
        (Role.READ, "DELETE FROM pricing_wine"),
    ],
)
def test_roles_cannot_exceed_their_rights(who: Role, statement: str) -> None:
    with acting_as(who), pytest.raises(DatabaseError) as refused, transaction.atomic(), connection.cursor() as cursor:
        cursor.execute(statement)
    assert getattr(refused.value.__cause__, "sqlstate", None) == "42501", refused.value


@pytest.mark.slow
@COMMITS
def test_recent_partitions_are_never_dropped() -> None:
    ((old, late),) = rows(
        "SELECT to_char(now() - interval '90 days', 'YYYY_MM'), to_char(now() - interval '1 month', 'YYYY_MM')"
    )
    for month in (old, late):
        first = f"{month.replace('_', '-')}-01"
        rows_of(
            f"CREATE TABLE IF NOT EXISTS jobs_message_{month} PARTITION OF jobs_message"
            f" FOR VALUES FROM ('{first}T00:00Z') TO ('{first}T00:00:01Z')"
        )
    make_roles(PREFIX)
    with acting_as(Role.WORKER):
        assert rows("SELECT jobs_drop_months('infinity')") == [(f"jobs_message_{old}",)]
    rows_of(f"DROP TABLE jobs_message_{late}")


@COMMITS
def test_a_table_without_a_rule_is_open_to_processes_and_hidden_from_readers() -> None:
    """Made by its owner, as a migration makes it: nobody edits a list."""
    try:
        with acting_as(Role.OWNER):
            rows_of("CREATE TABLE alerts_brand_new (id bigint GENERATED ALWAYS AS IDENTITY, x int)")
        for role in (Role.WEB, Role.WORKER):
            with acting_as(role):
                rows_of("INSERT INTO alerts_brand_new (x) VALUES (1)")
                rows_of("DELETE FROM alerts_brand_new")
        with acting_as(Role.READ), pytest.raises(DatabaseError):
            rows_of("SELECT * FROM alerts_brand_new")
    finally:
        rows_of("DROP TABLE IF EXISTS alerts_brand_new")


@pytest.mark.slow
@COMMITS
def test_after_a_migrate_the_owners_new_tables_get_their_own_rule(settings: Any) -> None:
    settings.DATABASE_ROLES = PREFIX
    try:
        with acting_as(Role.OWNER):
            rows_of("CREATE TABLE pricing_stage_1_new (x int)")
            rows_of("CREATE TABLE pricing_new (x int)")
            grant_after_migrate()
        with acting_as(Role.READ):
            rows_of("SELECT * FROM pricing_new")
            with pytest.raises(DatabaseError):
                rows_of("SELECT * FROM pricing_stage_1_new")
    finally:
        rows_of("DROP TABLE IF EXISTS pricing_stage_1_new, pricing_new")


@pytest.mark.slow
@COMMITS
def test_workers_send_every_kind_of_email_and_charge_with_their_own_role(settings: Any) -> None:
    """Of people they read what is on an envelope, and no password or session."""
    fell()
    alice = watcher().user
    with PaymentServer() as payments:
        payments.start()
        settings.PAYMENTS = payments_url.read(payments.url)
        purchase = buy(buyer(payments), stock(5))
        Client().post("/new-password", {"email": alice.email})
        make()
        mail.outbox = []
        with acting_as(Role.WORKER):
            drain()
        payments.shutdown()
    purchase.refresh_from_db()
    assert purchase.state == "completed"
    subjects = " ".join(message.subject for message in mail.outbox)
    for part in ("Your week", "Your order", "Sold", "password"):
        assert part in subjects, subjects


@pytest.mark.slow
@COMMITS
def test_a_migrate_takes_no_right_that_the_previous_release_may_need_and_make_roles_does(settings: Any) -> None:
    settings.DATABASE_ROLES = PREFIX
    worker = role_name(PREFIX, Role.WORKER)
    rows_of(f"GRANT SELECT ON accounts_user TO {worker}")  # as it was before
    with acting_as(Role.OWNER):
        remember_tables_before_migrate()
        grant_after_migrate()
    with acting_as(Role.WORKER):
        rows_of("SELECT password FROM accounts_user")
    make_roles(PREFIX)
    with acting_as(Role.WORKER), pytest.raises(DatabaseError):
        rows_of("SELECT password FROM accounts_user")


@pytest.mark.slow
@COMMITS
def test_making_the_roles_again_changes_nothing() -> None:
    rights = (
        "SELECT relname, relowner, relacl::text FROM pg_class WHERE relnamespace = 'public'::regnamespace ORDER BY 1"
    )
    before = rows(rights)
    assert make_roles(PREFIX) == []
    assert rows(rights) == before
    assert ("jobs_audit",) in rows(TABLES)


def test_every_table_has_a_rule_and_every_rule_matches_a_table(db: None) -> None:
    tables = [table for (table,) in rows(TABLES)]
    assert [table for table in tables if find_rule(table) is None] == []
    assert [rule.tables for rule in RULES if not any(find_rule(table) is rule for table in tables)] == []


def test_no_column_that_looks_like_a_secret_is_open_to_the_read_only_role(db: None) -> None:
    columns = rows(
        "SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = 'public'"
        " AND table_name <> ALL (SELECT relname FROM pg_class WHERE relispartition)"
    )
    open_to_read = [
        f"{table}.{column}"
        for table, column in columns
        if SECRET_COLUMN.search(column) and (rule := find_rule(table)) and rule.read
    ]
    assert sorted(open_to_read) == NO_SECRETS


# So named, and opening nothing: numbers and names of leases, a message's key, the digest of a public file.
NO_SECRETS = [
    *(
        "jobs_breaker.probe_token",
        "jobs_delivery.key",
        "jobs_delivery.lease_token",
        "jobs_delivery.waits_for_key",
        "jobs_lock.token",
        "jobs_run.token",
    ),
    *("pricing_cataloguefile.lease_token", "pricing_cataloguefile.sha256", "pricing_winekey.key"),
]


def rows_of(statement: str) -> None:
    with connection.cursor() as cursor:
        cursor.execute(statement)
