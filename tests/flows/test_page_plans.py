"""Checks that pages read growing tables by index, never by a sequential scan."""

import json
from typing import Any

import pytest
from django.db import connection
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from alerts.models import Decision, Digest, Notification
from tests.helpers.cast import NOW, alert, merchant, person, wine
from tests.helpers.cellars.cast import bottle
from tests.helpers.pages.cellar import fill_cellar, left, project, refresh_price_drops
from tests.helpers.plans import nodes
from winecellar.cellars.matching.facts import describe_bottles
from winecellar.cellars.models import BottlePhoto, Cellar, Consumption, LabelPhoto, Valuation, ValuationLines
from winecellar.purchases.models import Entry, Purchase, StockItem

pytestmark = pytest.mark.django_db
OTHERS = 1_000
# Rows of other users: each table gets OTHERS copies of one row, which differ in these columns.
COPIES = {
    "pricing_wine": {"id": "'wn_o' || n", "family_id": "gen_random_uuid()"},
    "pricing_winedocument": {
        "wine_id": "'wn_o' || n",
        "place": "'o' || n",
        "words": "('w' || n)::tsvector",
        "family_id": "gen_random_uuid()",
    },
    "pricing_offer": {"id": "1000000 + n", "wine_id": "'wn_o' || n"},
    "pricing_pricehistory": {"wine_id": "'wn_o' || n % 100"},
    "pricing_availability": {"wine_id": "'wn_o' || n % 100"},
    "pricing_dailyprice": {"wine_id": "'wn_o' || n"},
    "pricing_reduction": {"wine_id": "'wn_o' || n"},
    "alerts_alert": {"id": "1000000 + n", "user_id": "1000000 + n % 100", "wine_id": "'wn_o' || n % 100"},
    "alerts_decision": {"alert_id": "1000000 + n", "event_id": "'evt_o' || n"},
    "alerts_notification": {"alert_id": "1000000 + n % 100", "event_id": "'evt_o' || n", "read_at": "now()"},
    "alerts_digest": {"user_id": "1000000 + n"},
    "cellars_cellar": {"id": "1000000 + n", "owner_id": "1000000 + n"},
    "cellars_bottle": {"cellar_id": "1000000 + n % 100", "wine_id": "'wn_o' || n % 100"},
    "cellars_rowfacts": {
        "id": "1000000 + n",
        "bottle_id": "1000000 + n",
        "entry_id": "1000000 + n",
        "cellar_id": "1000000 + n % 100",
        "wine_id": "'wn_o' || n % 100",
    },
    "cellars_bottlephoto": {"bottle_id": "1000000 + n"},
    "cellars_consumption": {"bottle_id": "1000000 + n", "cellar_id": "1000000 + n % 100"},
    "cellars_valuation": {"cellar_id": "1000000 + n"},
    "cellars_valuationlines": {"cellar_id": "1000000 + n"},
    "purchases_stockitem": {"wine_id": "'wn_o' || n"},
    "purchases_purchase": {"id": "1000000 + n", "reference": "'o' || n", "buyer_id": "1000000 + n % 100", "token": "n"},
    "purchases_entry": {"purchase_id": "1000000 + n % 100"},
}
# Indexes that the pages must use, besides primary keys. Without one of them Postgres may use another, slower one.
NEEDED = {
    "alerts_alert_user_id_f5648313",
    "alerts_decision_identity",
    "alerts_digest_identity",
    "alerts_notification_identity",
    "alerts_notification_unread",
    "cellars_bottle_cellar_id_c5abed03",
    "cellars_rowfacts_by_name",
    "cellars_cellar_owner_id_key",
    "cellars_valuation_identity",
    "pricing_availability_of_wine",
    "pricing_document_family",
    "pricing_document_price",
    "pricing_document_rank",
    "pricing_document_words",
    "pricing_history_of_wine",
    "pricing_offer_key",
    "purchases_entries_of",
    "purchases_of_buyer",
}


def fill() -> dict[str, Any]:
    """Creates one row of everything for alice, and the copies. Returns the ids for the addresses."""
    fill_cellar()
    left("083", days=1)
    project()
    refresh_price_drops()
    alice, montrose = person("alice"), wine()
    price_alert, mine = alert("140.00"), bottle(montrose)
    Decision.objects.create(alert=price_alert, event_id="evt_1", outcome="mailed", reason="below your price")
    Notification.objects.create(
        alert=price_alert, event_id="evt_1", new_price=1, merchant_name="Merchant X", occurred_at=NOW
    )
    digest = Digest.objects.create(user=alice, monday=NOW.date(), facts={}, created_at=NOW)
    Consumption.objects.create(cellar=mine.cellar, bottle=mine, quantity=1, on=NOW.date(), note="Superb")
    describe_bottles([mine.pk])
    BottlePhoto.objects.create(bottle=mine, small=b"small", large=b"large")
    photo = LabelPhoto.objects.create(
        user=alice, state="read", small=b"small", large=b"large", matches=[montrose.pk], created_at=timezone.now()
    )
    night = {"cellar": Cellar.objects.get(), "day": timezone.now().date()}
    Valuation.objects.create(**night, currency="USD", usd_rate=1, value=160, bottles=1, without_value=0)
    ValuationLines.objects.create(
        **night, bottle_ids=[mine.pk], quantities=[1], unit_values=[160], sources=[2], seen_on=[None]
    )
    item = StockItem.objects.create(merchant=merchant(), wine=montrose, on_hand=9, price=160, currency="USD")
    purchase = Purchase.objects.create(
        buyer=alice, token="t", item=item, quantity=1, unit_price=160, amount=160, currency="USD", state="completed",
        reserved_until=NOW, created_at=NOW, changed_at=NOW,
    )  # fmt: skip
    Entry.objects.create(purchase=purchase, kind="begun", state="charging", at=NOW)
    with connection.cursor() as cursor:
        cursor.execute("SET LOCAL session_replication_role = replica")  # no foreign keys: the other users do not exist
        for table, changed in COPIES.items():
            cursor.execute(
                "SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = %s::regclass AND attnum > 0"
                " AND NOT attisdropped AND attgenerated = '' AND (attidentity = '' OR attname = ANY(%s))",
                [table, list(changed)],
            )
            names = [name for (name,) in cursor.fetchall()]
            values = ", ".join(changed.get(name, f"one.{name}") for name in names)
            cursor.execute(
                f"INSERT INTO {table} ({', '.join(names)})"
                f" SELECT {values} FROM (SELECT * FROM {table} LIMIT 1) one, generate_series(1, {OTHERS}) n"
            )
        cursor.execute("SET LOCAL session_replication_role = origin")
        cursor.execute("SET LOCAL jit = off")
        cursor.execute("SET LOCAL enable_seqscan = off")  # so Postgres scans a table only if no index helps
        cursor.execute(f"ANALYZE {', '.join(COPIES)}")
    return {"alert": price_alert.pk, "bottle": mine.pk, "digest": digest.pk, "purchase": purchase.pk, "photo": photo.pk}


@pytest.mark.slow
def test_pages_read_growing_tables_by_index() -> None:
    ids = fill()
    client = Client()
    client.force_login(person("alice"))
    scanned, used = set(), set()
    for address in (
        "/",
        "/wines",
        "/wines?q=montrose",
        "/wines/suggestions?q=montr",
        "/wines?shop=merchant",
        "/wines?order=price",
        "/wines/wn_4417",
        "/alerts",
        "/alerts/{alert}",
        "/notifications",
        "/notifications/weeks/{digest}",
        "/cellar",
        "/cellar?q=montrose",
        "/cellar/move?bottles={bottle}",
        "/cellar/value",
        "/cellar/bottles/{bottle}/edit",
        "/cellar/diary",
        "/cellar/wines/bottle/{bottle}",
        "/cellar/household",
        "/cellar/matches",
        "/cellar/photos/{photo}?vintage=2016",
        "/purchases",
        "/purchases/{purchase}",
    ):
        with CaptureQueriesContext(connection) as queries:
            assert client.get(address.format(**ids)).status_code == 200
        for query in queries.captured_queries:
            if not query["sql"].lstrip().startswith(("SELECT", "WITH")):
                continue
            with connection.cursor() as cursor:
                cursor.execute("EXPLAIN (FORMAT JSON) " + query["sql"].replace("%", "%%"), [])
                (plan,) = cursor.fetchone()
            for node in nodes((json.loads(plan) if isinstance(plan, str) else plan)[0]["Plan"]):
                used.add(node.get("Index Name"))
                if node["Node Type"] == "Seq Scan" and node["Relation Name"] in COPIES:
                    scanned.add((address, node["Relation Name"], node.get("Filter")))
    assert scanned == set()
    assert NEEDED - used == set()
