"""The statements that every price, purchase and form runs keep their plans: these must suit tables that will grow."""

import json
import re
from typing import Any

import pytest
from django.db import connection, transaction

from alerts.cover import wines
from alerts.decide import candidates, loading
from jobs.lib import database
from jobs.queue import leases, ready
from jobs.tasks import store as task_store
from pricing.history import daily_store
from pricing.search import index as search_index
from tests.helpers.plans import nodes
from winecellar.accounts import cache
from winecellar.purchases import emails, transitions
from winecellar.purchases import services as purchases_services
from winecellar.purchases.payments import handler as payments_handler

pytestmark = pytest.mark.django_db(transaction=True)
# The statements that run within jobs.lib.database.by_index. Without searches.CURRENCIES, which reads an index from its
# end and stops at the first row.
STATEMENTS = {
    "partitions with work": ready.READY_PARTITIONS,
    "ack": leases.ACK.format(record=leases.NO_RECORD.sql),
    "ack of tasks": leases.ACK.format(record=task_store.SUCCEED_WITH_ACK),
    "watched wines": wines.WINES_WITH_OWN_ALERTS,
    "offers": loading.OFFERS,
    "lowest offers": candidates.LOWEST_OFFERS,
    "alerts for any vintage": wines.ALERTS_FOR_ANY_VINTAGE,
    "decided events": loading.DECIDED_EVENTS,
    "a document's price": search_index.UPDATE_OFFERS,
    "a wine's days": daily_store.READ,
    "lock the item": purchases_services.LOCK_ITEM,
    "look": purchases_services.READ_ORDER,
    "lock": transitions.LOCK_PURCHASES,
    "lock the stock": transitions.LOCK_STOCK,
    "write": transitions.SAVE,
    "ask": payments_handler.RECORD_REQUESTS,
    "lock of mails": emails.LOCK_PURCHASES,
    "settle": emails.SAVE_STATES,
    "still waiting": emails.READ_UNFINISHED,
}
# A volatile function in a condition would keep these from their indexes.
CACHE_STATEMENTS = {
    "read the cache": cache.READ,
    "write to the cache": cache.WRITE,
    "touch an entry": cache.TOUCH,
    "delete expired entries": cache.DELETE_EXPIRED,
}


def kept_plan(sql: str) -> dict[str, Any]:
    """The plan that is kept: the one for any parameters, which EXPLAIN shows of a prepared statement alone."""
    names: list[str | None] = []

    def number(found: re.Match[str]) -> str:
        if found[1] is None or found[1] not in names:
            names.append(found[1])
            return f"${len(names)}"
        return f"${names.index(found[1]) + 1}"

    prepare = re.sub(r"%(?:\((\w+)\))?s", number, sql)
    with connection.cursor() as cursor:
        cursor.execute(f"PREPARE kept AS {prepare}")
        arguments = f"({', '.join(['NULL'] * len(names))})" if names else ""
        cursor.execute(f"EXPLAIN (FORMAT JSON) EXECUTE kept {arguments}")
        (answer,) = cursor.fetchone()
        cursor.execute("DEALLOCATE kept")
    found: dict[str, Any] = (json.loads(answer) if isinstance(answer, str) else answer)[0]["Plan"]
    return found


@pytest.mark.parametrize("name", STATEMENTS | CACHE_STATEMENTS)
def test_it_goes_by_its_indexes_in_tables_that_are_empty_yet(name: str) -> None:
    sql = (STATEMENTS | CACHE_STATEMENTS)[name]
    with transaction.atomic(), connection.cursor() as cursor:
        # As new as after `migrate`: of a table that is only emptied, what autovacuum has seen in it is remembered.
        for table in connection.introspection.table_names(cursor):
            if re.search(rf"\b{table}\b", sql):
                cursor.execute(f"CREATE TEMP TABLE {table} (LIKE public.{table} INCLUDING ALL) ON COMMIT DROP")
        cursor.execute(database.USE_INDEXES)
        plan = list(nodes(kept_plan(sql)))
        transaction.set_rollback(True)
    assert not [node["Node Type"] for node in plan if node["Node Type"] in ("Seq Scan", "Hash Join", "Merge Join")]
    looked_up = [node for node in plan if "Index" in node["Node Type"]]
    assert looked_up
    assert all("Index Cond" in node for node in looked_up), "none reads all of an index"
