"""The price history is rebuilt from the message log."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import timedelta
from decimal import Decimal
from io import StringIO
from itertools import islice, product
from pathlib import Path
from unittest.mock import patch
from urllib.parse import urlsplit

import pytest
from django.core.management import CommandError, call_command
from django.db import connection, transaction
from psycopg.conninfo import conninfo_to_dict

from jobs.messages import NewMessage
from jobs.outbox import publish
from jobs.testing import run_pending
from pricing.history import rebuilding
from pricing.models import Availability, PriceHistory, Wine
from pricing.offers import services as offers_services
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from tests.helpers import databases, rows_read
from tests.helpers.cast import NOW, merchant, price, wine
from tests.helpers.pricing.observed import seen
from tests.helpers.processes.pgbouncer import PGBOUNCER, run_pgbouncer

pytestmark = pytest.mark.django_db(transaction=True)
needs_pgbouncer = pytest.mark.skipif(PGBOUNCER is None, reason="pgbouncer is not installed")


def run(*arguments: str) -> str:
    out = StringIO()
    call_command("rebuild", "price-history", *arguments, stdout=out, stderr=StringIO())
    return out.getvalue()


def history(wine_id: str = "wn_4417") -> list[tuple[str, str, str, bool]]:
    rows = PriceHistory.objects.filter(wine_id=wine_id).order_by("id")
    return [(r.event_id, str(r.price_usd), r.merchant_id, r.late) for r in rows]


def three_prices() -> list[tuple[str, str, str, bool]]:
    for minute, amount in enumerate(["189.00", "154.00", "161.00"]):
        price(amount, minutes=minute)
    run_pending("price-history")
    return history()


def test_a_correct_history_is_not_changed() -> None:
    before = three_prices()
    assert "Missing in the history: 0. Wrong: 0. Extra: 0." in run()
    assert history() == before


def test_missing_wrong_and_duplicate_rows_are_corrected() -> None:
    before = three_prices()
    PriceHistory.objects.filter(event_id=before[0][0]).delete()
    PriceHistory.objects.filter(event_id=before[1][0]).update(price_usd="1.54")
    again = PriceHistory.objects.get(event_id=before[2][0])
    again.pk = None
    again.save()
    assert "Missing in the history: 1. Wrong: 1. Extra: 1." in run("--dry-run")
    assert history() != before
    assert "rebuilt" in run()
    assert history() == before


@contextmanager
def behind_pgbouncer(options: str, folder: Path) -> Iterator[None]:
    direct = conninfo_to_dict(databases.url(connection.settings_dict["NAME"]))
    server = " ".join(f"{key}={value}" for key, value in direct.items())
    with run_pgbouncer(folder, server, options) as url:
        connection.close()
        with patch.dict(connection.settings_dict, HOST="127.0.0.1", PORT=urlsplit(url).port, NAME="sandbox"):
            try:
                yield
            finally:
                connection.close()


@pytest.mark.slow
@needs_pgbouncer
def test_a_pooler_in_transaction_mode_is_refused_and_one_in_session_mode_works(tmp_path: Path) -> None:
    before = three_prices()
    PriceHistory.objects.all().delete()
    with behind_pgbouncer("pool_mode = transaction", tmp_path):
        for arguments in ([], ["--dry-run"]):
            with pytest.raises(CommandError, match="DATABASE_URL of the database server itself"):
                run(*arguments)
    assert history() == []
    with behind_pgbouncer("pool_mode = session", tmp_path):
        assert "rebuilt" in run()
    assert history() == before


@pytest.mark.expensive
@needs_pgbouncer
def test_a_pooler_that_is_too_full_to_show_its_mode_is_refused(tmp_path: Path) -> None:
    options = "pool_mode = session\ndefault_pool_size = 1\nquery_wait_timeout = 1"
    with behind_pgbouncer(options, tmp_path), pytest.raises(CommandError, match=r"two free connections.* itself"):
        run()


def test_only_the_selected_wines_are_rebuilt(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rebuilding, "WINES_PER_TRANSACTION", 1)
    before = three_prices()
    other = wine("9")
    price("50.00", of=other)
    run_pending("price-history")
    PriceHistory.objects.all().delete()
    run("--wine", other.pk)
    assert len(history(other.pk)) == 1
    assert history() == []
    PriceHistory.objects.all().delete()
    run()
    assert (history(), len(history(other.pk))) == (before, 1)


def test_rows_older_than_the_log_stay() -> None:
    before = three_prices()
    PriceHistory.objects.create(
        wine_id="wn_4417", merchant_id="mch_082", price_usd="99", observed_at="2020-01-01T00:00Z", event_id="evt_old"
    )
    PriceHistory.objects.filter(event_id=before[0][0]).delete()
    assert "Older than the log, kept: 1." in run()
    assert sorted(history()) == sorted([*before, ("evt_old", "99.00", "mch_082", False)])


@pytest.mark.slow
@pytest.mark.publishes_malformed_events
def test_pending_and_dead_lettered_events_are_not_rebuilt() -> None:
    three_prices()
    with transaction.atomic():
        publish([NewMessage("wine.price_changed", "wn_4417", {"wine_id": "wn_4417"})])
    run_pending(raise_errors=False)
    price("170.00", minutes=9)
    before = history()
    PriceHistory.objects.all().delete()
    run()
    assert history() == before
    run_pending(raise_errors=False)
    assert len(history()) == 4


def test_events_that_are_applied_during_a_rebuild_are_appended_once() -> None:
    three_prices()
    price("149.00", minutes=5)
    PriceHistory.objects.filter(price_usd="154.00").delete()
    with rebuilding.compare_with_log(wines=None) as found:
        run_pending("price-history")  # a worker, between our reading of the log and our writing
        price("148.00", at=merchant("2", "Another"), minutes=6)
        run_pending("price-history")
        assert found.missing == 1
        rebuilding.rebuild(progress=lambda done, wines: None)
    assert sorted(p for _, p, _, _ in history()) == ["148.00", "149.00", "154.00", "161.00", "189.00"]


def temporary_tables() -> list[str]:
    with connection.cursor() as cursor:
        cursor.execute("SELECT relname FROM pg_class WHERE relnamespace = pg_my_temp_schema() AND relkind = 'r'")
        return [name for (name,) in cursor.fetchall()]


@pytest.mark.parametrize("fails", [False, True])
def test_a_rebuild_drops_its_copy_of_the_log_even_if_it_fails(fails: bool) -> None:
    three_prices()
    before = temporary_tables()
    with suppress(ZeroDivisionError), rebuilding.compare_with_log(wines=None):
        assert temporary_tables() != before
        rebuilding.rebuild(progress=lambda done, wines: None)
        if fails:
            raise ZeroDivisionError
    assert temporary_tables() == before


def test_a_rebuild_includes_availability() -> None:
    minute = timedelta(minutes=1)
    three_prices()
    offers_services.withdraw_offers(
        merchant=merchant(), wine_ids=[wine().pk], at=NOW + 5 * minute, reason=EndReason.DELETED, now=NOW
    )
    record_observations(
        merchant=merchant(), observations=[seen("150.00", NOW + 9 * minute)], attributes={}, now=NOW + 9 * minute
    )
    run_pending("price-history")
    before = list(Availability.objects.order_by("id").values_list("event_id", "price_usd", "observed_at"))
    assert [price for _, price, _ in before] == [None, Decimal("150.00")]
    assert (
        "Prices in the message log: 6. Missing in the history: 0. Wrong: 0. Extra: 0. Older than the log, kept: 0."
        in run()
    )
    Availability.objects.filter(price_usd=None).delete()
    Availability.objects.update(price_usd="1.00")
    assert "Missing in the history: 1. Wrong: 1. Extra: 0." in run()
    assert list(Availability.objects.order_by("id").values_list("event_id", "price_usd", "observed_at")) == before
    assert len(history()) == 4


@pytest.mark.parametrize("projection", ["search-index", "analytics-rollup"])
def test_a_dry_run_of_another_projection_is_refused(projection):
    with pytest.raises(CommandError, match="only works for price-history"):
        call_command("rebuild", projection, "--dry-run")


def test_a_table_of_the_project_with_the_name_of_the_temporary_one_stays() -> None:
    with transaction.atomic(), connection.cursor() as cursor:
        cursor.execute("CREATE TABLE applied AS SELECT 7")
        run()
        cursor.execute("TABLE applied")
        assert cursor.fetchall() == [(7,)]
        transaction.set_rollback(True)


COPY_MESSAGE = """
INSERT INTO jobs_message (event_id, type, key, body)
SELECT 'copy-' || n, type, key, body || jsonb_build_object('event_id', 'copy-' || n)
FROM (SELECT * FROM jobs_message WHERE event_id = %(event_id)s) original, generate_series(1, %(count)s) AS n
"""
QUEUE_EVERY_THIRD = """
INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key)
SELECT s.id, 0, m.id, m.published_at, m.event_id, m.key FROM jobs_message m, jobs_subscription s
WHERE s.name = 'price-history' AND m.event_id ^@ 'copy-' AND m.id % 3 = 0
"""
TABLES = ["jobs_message", "jobs_delivery", "jobs_deadletter", "pricing_pricehistory", "pricing_availability"]


@pytest.mark.slow
def test_a_rebuild_is_not_quadratic_with_stale_statistics_and_little_memory() -> None:
    count, (event_id, *_) = 2_400, three_prices()[0]
    with transaction.atomic(), connection.cursor() as cursor:
        cursor.execute(COPY_MESSAGE, {"event_id": event_id, "count": count})
        cursor.execute(QUEUE_EVERY_THIRD)
        cursor.execute("SET LOCAL work_mem = '64kB'; SET LOCAL hash_mem_multiplier = 1")
        assert "Missing in the history: 1,600." in run()
        PriceHistory.objects.filter(event_id=event_id).delete()
        rows_read.analyze(TABLES)
        with rows_read.counting_rows() as counts:
            assert "Missing in the history: 1." in run("--dry-run")
            rows_read.believe_empty(TABLES)
            assert "Missing in the history: 1." in run()
        transaction.set_rollback(True)
    assert max(counts.values()) < 60 * count


PROJECTION_TABLES = ["pricing_wine", "pricing_anyoffer", "pricing_dailyprice", "pricing_winedocument"]


@pytest.mark.expensive
@pytest.mark.parametrize("projection", ["analytics-rollup", "search-index"])
def test_no_other_rebuild_is_quadratic_with_stale_statistics(projection: str) -> None:
    count = 2_000
    names = ["".join(letters) for letters in islice(product("bdfgklmnprst", "aeiou", repeat=3), count)]
    wines = Wine.objects.bulk_create(Wine(id=f"wn_{name}", name=name.title(), vintage=2016) for name in names)
    observations = [PriceObservation(each.pk, Decimal(20), NOW) for each in wines]
    record_observations(merchant=merchant(), observations=observations, attributes={}, now=NOW)
    run_pending("price-history", projection)
    with transaction.atomic():
        rows_read.believe_empty([*TABLES, *PROJECTION_TABLES, "pricing_searchword"])
        with rows_read.counting_rows() as counts:
            call_command("rebuild", projection, stdout=StringIO(), stderr=StringIO())
        transaction.set_rollback(True)
    assert {sql: rows for sql, rows in counts.items() if rows > 40 * count} == {}
