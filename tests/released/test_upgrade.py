"""A database filled by a released version opens whole, and so does a cellar that it exported.

Each folder beside this file is named after the commit of a release and holds what that version wrote.
"""

from __future__ import annotations

import json
import os
import re
import sys
from collections.abc import Iterable, Iterator
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from io import StringIO
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any
from zoneinfo import ZoneInfo

import psycopg
import pytest
from django.apps import apps
from django.core import mail
from django.core.management import call_command
from django.db import connection, transaction
from django.db.models import F, Q
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts.models import Alert, Channel
from alerts.services import resume
from jobs.models import DeadLetter, Delivery, ScheduledJob, Subscription, TaskRecord
from jobs.queue import Partition, batches, markers
from jobs.scheduler.job import load_schedule
from jobs.tasks import cancel
from jobs.tasks.api import task
from jobs.testing import run_job, run_pending
from pricing.catalogues.importing import importer
from pricing.corrections.services import undo
from pricing.following.sources import rates
from pricing.freshness.lapses import is_warned, senders_with_offers
from pricing.freshness.missing_prices import find_missing_prices
from pricing.history.rebuilding import compare_with_log
from pricing.models import (
    AnyOffer,
    Correction,
    DailyPrice,
    Listing,
    ListWait,
    Merchant,
    PriceHistory,
    PriceSource,
    SigningSecret,
    Wine,
)
from pricing.offers.selectors import load_offers
from pricing.vintages import find_other_vintages, members_of
from security.encryption import unseal
from tests.helpers import database_clock, databases, rights
from tests.helpers.alerts.channels import answer_with
from tests.helpers.cast import described, with_app
from tests.helpers.catalogues import uploading
from tests.helpers.catalogues.stages import OneAfterTheOther
from tests.helpers.feeds import shops
from tests.helpers.model_shops.woocommerce import LIST
from tests.helpers.pictures.shop import Answer, Shop
from tests.helpers.released.upgraded_site import ALICE, PERSON, send_price, set_clock
from tests.helpers.sources.servers import site
from tests.released import HERE, RELEASES, dumps, schema
from winecellar.accounts.models import Session, User
from winecellar.accounts.sessions import HASH_LENGTH
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.export import export_cellar
from winecellar.cellars.importing.preview.services import preview_file
from winecellar.cellars.models import Bottle, Cellar, LabelPhoto
from winecellar.deployment.grants import make_roles
from winecellar.purchases.models import Purchase
from winecellar.upgrades import CONVERSIONS

__all__ = ["site"]
pytestmark = [pytest.mark.django_db, pytest.mark.promise, pytest.mark.slow]
BOB = "bob@mailbox.example"
CHARLIE = "charlie@mailbox.example"
INES = "ines@mailbox.example"
JONAS = "jonas@mailbox.example"
MEI = "mei@mailbox.example"
NOOR = "noor@mailbox.example"
THABO = "thabo@mailbox.example"
YUSUF = "yusuf@mailbox.example"
# Written by `migrate`, which adds to them.
GROWING = {
    *("accounts_cacheentry", "auth_permission", "django_content_type", "django_migrations"),
    *("jobs_job", "jobs_lock", "jobs_partition", "jobs_subscription"),
}
# Tables and columns that an upgrade fills, empties or drops on purpose, with the reason.
DISCARDED = {
    "cellars_bottlefacts": "a cache, which cellars_rowfacts has replaced",
    "cellars_nightprice": "the prices that one night has frozen for itself, which cellars_frozenprice has replaced",
    "pricing_biggestdrop": "a projection, which pricing_reduction has replaced",
    "alerts_alertmatch.found_at": "when news that waits was found, which has moved to recheck_at",
    "alerts_alertmatch.event_id": "the event of that news, which is checked again with the offers of now",
    "alerts_alertmatch.merchant_id": "the merchant of that event",
    "alerts_alertmatch.merchant_name": "a copy of a merchant's name, which nothing shows",
    "pricing_listing.missing_since": "keeps its values, and gains those of pricing_missingrow.since",
    "pricing_specialoffer.id": "nothing refers to it, and an offer gets a new one if a plain offer has the same",
}
SIGNING_SECRET = "made-up-secret-of-the-sample-shops"

Values = dict[str, Any]


@pytest.fixture(scope="module", params=RELEASES)
def upgraded(request: pytest.FixtureRequest, django_db_setup: None, django_db_blocker: Any) -> Iterator[Values]:
    """The default connection leads to the released database, upgraded; the value is what each column held before."""
    with django_db_blocker.unblock(), dumps.connect_to(request.param):
        with connection.cursor() as cursor:
            before = digest_columns(cursor)
        call_command("migrate", verbosity=0)
        make_roles(rights.PREFIX)
        with rights.using_roles_in(connection.settings_dict["NAME"]):
            yield before


def digest_columns(session: Any) -> Values:
    """Returns the number of rows and a digest of the values, by `table.column`."""
    tables = session.execute(
        "SELECT relname, array_agg(attname::text) FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid"
        " WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p')"
        " AND relname NOT LIKE 'jobs_message_%' AND attnum > 0 AND NOT attisdropped GROUP BY 1"
    ).fetchall()
    found: Values = {}
    for table, columns in tables:
        if table not in GROWING:
            sums = ", ".join(f'sum(hashtextextended("{column}"::text, 0))' for column in columns)
            count, *digests = session.execute(f'SELECT count(*), {sums} FROM "{table}"').fetchone()
            found |= {f"{table}.{column}": (count, digest) for column, digest in zip(columns, digests, strict=True)}
    return found


def signed_in(email: str) -> Client:
    client = Client()
    client.force_login(User.objects.get(email=email))
    return client


def test_every_row_and_value_is_still_there(upgraded: Values) -> None:
    with connection.cursor() as cursor:
        after = digest_columns(cursor)
    changed = {column for column, before in upgraded.items() if after.get(column) != before}
    assert {column for column in changed - DISCARDED.keys() if column.partition(".")[0] not in DISCARDED} == set()


def test_every_clock_shows_the_time_of_its_last_message(upgraded: Values) -> None:
    with connection.cursor() as cursor:
        [(last_message_at,)] = cursor.execute("SELECT max(published_at) FROM jobs_message")
        [clocks] = cursor.execute("SELECT now(), statement_timestamp(), clock_timestamp()")
    column_default = Merchant.objects.create(id="mch_new", name="New Wines").created_at
    for time in (*clocks, column_default, timezone.now()):
        assert last_message_at <= time < last_message_at + timedelta(hours=1)


def test_each_table_has_the_rows_that_the_release_counted(upgraded: Values, request: pytest.FixtureRequest) -> None:
    counted = json.loads((HERE / request.node.callspec.params["upgraded"] / "rows.json").read_text())
    counted.pop("accounts_session", None)  # the dump of 2be6da4 has one less than was counted
    kept = counted.keys() - GROWING - DISCARDED.keys()
    with connection.cursor() as cursor:
        found = {table: cursor.execute(f'SELECT count(*) FROM "{table}"').fetchone()[0] for table in kept}
    assert {table for table in kept if found[table] != counted[table]} == set()


@pytest.fixture(scope="module")
def new_database() -> Iterator[psycopg.Connection[Any]]:
    name = f"new_{os.getpid()}"
    with psycopg.connect(databases.create(name), autocommit=True) as session:
        yield session
    databases.drop(name)


def test_it_has_the_schema_of_a_new_database(upgraded: Values, new_database: psycopg.Connection[Any]) -> None:
    """That includes the names of migrations, so a release finds its own in a new database."""
    with connection.cursor() as cursor:
        assert schema.describe_schema(cursor) == schema.describe_schema(new_database)


def test_it_has_the_rows_of_a_new_database(upgraded: Values, new_database: psycopg.Connection[Any]) -> None:
    assert schema.find_filled_tables(new_database) == {"django_migrations", *schema.ROWS}
    with connection.cursor() as cursor:
        assert schema.describe_rows(new_database) - schema.describe_rows(cursor) == set()


@pytest.mark.parametrize("address", ["/cellar", "/alerts", "/wines", "/account", "/"])
def test_its_people_find_their_pages(upgraded: Values, address: str) -> None:
    client = signed_in(PERSON)
    assert client.get(address).status_code == 200


def test_its_wines_stay_and_its_waiting_listings_get_theirs(upgraded: Values, request: pytest.FixtureRequest) -> None:
    names = set(Wine.objects.values_list("pk", "name"))
    matched = set(
        Listing.objects.exclude(wine=None).exclude(title__regex="In Bond|Duty Paid").values_list("pk", "wine")
    )
    readable = Listing.objects.exclude(title__endswith="Jeroboam")  # that can be three litres or more
    # A draft, rows whose price may be for one bottle or for the case, and the unknown size “DBt”.
    is_held = Q(title__regex=r"\((Copy|OWC 6)\)$") | Q(merchant__in=["mch_2003", "mch_2004"])
    held = Listing.objects.filter(is_held, wine=None).in_bulk()
    waiting = list(readable.filter(wine=None, set_aside_at=None).exclude(pk__in=held).values_list("pk", flat=True))
    assert bool(waiting) == (request.node.callspec.params["upgraded"] == "beb14174")
    run = SimpleNamespace(fenced=transaction.atomic, progress=lambda *_, **__: None)
    load_schedule()["match-listings"].handler(run)
    assert names <= set(Wine.objects.values_list("pk", "name"))
    assert matched <= set(Listing.objects.values_list("pk", "wine"))
    assert Listing.objects.filter(pk__in=waiting, wine__all_offers__merchant=F("merchant")).count() == len(waiting)
    assert not Listing.objects.filter(pk__in=held).exclude(wine=None).exists()
    assert not Wine.objects.filter(keys_version=0).exists()


@pytest.mark.parametrize("upgraded", ["beb14174"], indirect=True)
def test_its_wines_in_bond_and_duty_paid_and_its_case_become_offers_of_their_wine(upgraded: Values) -> None:
    extra = list(Wine.objects.filter(name__regex="In Bond|Duty Paid").values_list("pk", flat=True))
    alerts = list(Alert.objects.filter(wine__in=extra).values_list("pk", flat=True))
    prices = list(PriceHistory.objects.filter(wine__in=extra).values_list("pk", flat=True))
    run = SimpleNamespace(fenced=transaction.atomic, progress=lambda *_, **__: None)
    load_schedule()["match-listings"].handler(run)
    assert list(Wine.objects.filter(pk__in=extra).values_list("merged_into", flat=True)) == ["wn_4417"] * 2
    offers = AnyOffer.objects.filter(wine="wn_4417")
    special = offers.exclude(terms="").values_list("merchant", "terms", "native_price")
    assert set(special) == {("mch_701", "case_6", 150), ("mch_702", "in_bond", 110)}
    assert offers.filter(terms="", merchant="mch_702", native_price=140, tax="included").exists()
    history = PriceHistory.objects.filter(pk__in=prices).values_list("wine", "terms")
    assert set(history) == {("wn_4417", ""), ("wn_4417", "in_bond")}
    assert sorted(Alert.objects.filter(pk__in=alerts, wine="wn_4417").values_list("includes_untaxed", flat=True)) == [
        False,
        True,
    ]


@pytest.mark.parametrize("upgraded", ["beb14174"], indirect=True)
def test_its_history_regains_the_shops_own_amounts(upgraded: Values) -> None:
    dollars = set(PriceHistory.objects.values_list("pk", "price_usd"))
    days = set(DailyPrice.objects.values_list("wine", "day", "close"))
    run = SimpleNamespace(fenced=transaction.atomic, progress=lambda *_, **__: None)
    load_schedule()["history-amounts"].handler(run)
    assert set(PriceHistory.objects.values_list("pk", "price_usd")) == dollars
    assert set(DailyPrice.objects.values_list("wine", "day", "close")) == days
    assert not DailyPrice.objects.filter(amounts__isnull=True).exists()
    with compare_with_log(wines=None) as difference:
        assert not difference.wrong
    riesling = PriceHistory.objects.filter(merchant_id="mch_701", wine__name__contains="Rieslingberg")
    stated = riesling.order_by("observed_at").values_list("native_price", "native_currency")
    assert [f"{amount} {currency}" for amount, currency in stated] == ["39.00 EUR", "39.50 EUR", "29.90 EUR"]
    client = Client()
    client.cookies["winecellar-timezone"] = "Europe/Berlin"
    shown = client.get(f"/wines/{riesling[0].wine_id}").content.decode()
    assert "Lowest price we’ve seen: 29,90\u00a0€" in shown
    assert not Alert.objects.filter(includes_cases=True).exists()


def test_no_session_is_stored_under_the_browsers_key(upgraded: Values) -> None:
    client = signed_in(PERSON)
    assert not Session.objects.filter(session_key=client.session.session_key).exists()
    run_job("session-keys")
    assert {len(key) for key in Session.objects.values_list("session_key", flat=True)} == {HASH_LENGTH}


def test_each_of_its_partitions_can_be_claimed(upgraded: Values) -> None:
    for subscription in Subscription.objects.all():
        assert all(batches.lock(Partition(subscription.pk, part)) for part in range(subscription.partitions))


def test_each_conversion_is_planned_and_stops_after_one_run(upgraded: Values) -> None:
    planned = ScheduledJob.objects.filter(name__in=[job.name for job in CONVERSIONS], retired_at=None)
    assert planned.count() == len(CONVERSIONS)
    for job in CONVERSIONS:
        call_command("run_job", job.name, stdout=StringIO(), stderr=StringIO())
    assert not planned.exists()


def test_its_cellar_export_imports_to_the_same_cellar(upgraded: Values, request: pytest.FixtureRequest) -> None:
    export = (HERE / request.node.callspec.params["upgraded"] / "cellar.csv").read_bytes()
    theirs = Cellar.objects.get(owner__email=PERSON)
    there = preview_file(cellar=theirs, file_name="cellar.csv", content=export, now=timezone.now())
    assert there.report["new"] == 0, "each bottle is known again"
    other = User.objects.create_user("somebody.else@winecellar.example", confirmed=True)
    anew = Cellar.objects.create(owner=other)
    preview = preview_file(cellar=anew, file_name="cellar.csv", content=export, now=timezone.now())
    apply_import(cellar=anew, import_id=preview.pk, now=timezone.now())
    assert bottles(anew) == bottles(theirs) != []
    families = set(theirs.bottles.exclude(relative=None).values_list("name", "family_id"))
    assert families <= set(anew.bottles.values_list("name", "family_id"))
    assert diary(anew) == diary(theirs) or request.node.callspec.params["upgraded"] == "2be6da4"  # it exported none
    for cellar in (anew, theirs):
        before = bottles(cellar), diary(cellar)
        for content in (export, "".join(export_cellar(theirs)).encode()):
            again = preview_file(cellar=cellar, file_name="cellar.csv", content=content, now=timezone.now())
            apply_import(cellar=cellar, import_id=again.pk, now=timezone.now())
            assert (bottles(cellar), diary(cellar)) == before
    assert "".join(export_cellar(anew)).encode().startswith(export.splitlines()[0]), "new columns come last"


def diary(cellar: Cellar) -> list[tuple[Any, ...]]:
    verdict = ("rating", "in_stars", "liked", "is_flawed", "note")
    entries = cellar.entries.values_list("bottle__name", "name", "quantity", "how", "on", *verdict)
    return sorted(entries, key=str)


def bottles(cellar: Cellar) -> list[dict[str, Any]]:
    """Returns what the owner said of each bottle."""
    own = {"id", "cellar", "imported_by", "added_by", "author", "created_at", "changed_at", "linked_by", "file_values"}
    own |= {"wants_wine", "guess", "declined_wines", "family_id", "match_keys", "matched_version"}
    own |= {"rated_at"}  # the upgrade takes it from the row's history, which no export has
    own |= {"relative"}  # no export has it either: the import finds the other vintages by the name
    names = [field.name for field in Bottle._meta.concrete_fields if field.name not in own]
    return sorted(cellar.bottles.values(*names), key=str)


@pytest.mark.parametrize("upgraded", ["df7fc0de"], indirect=True)
def test_its_bottles_keep_their_wines_and_get_those_that_are_listed_later(upgraded: Values) -> None:
    linked = set(Bottle.objects.filter(wine__isnull=False).values_list("pk", "wine"))
    waiting = Bottle.objects.filter(wine=None, vintage__isnull=False, changed_at=None).earliest("pk")
    run_job("match-bottles")
    assert linked <= set(Bottle.objects.values_list("pk", "wine"))

    label = {field: getattr(waiting, field) for field in ("name", "producer", "vintage", "size_ml")}
    listed = Wine.objects.create(id="wn_later", **label)
    described(listed)
    run_pending("bottle-matching")
    waiting.refresh_from_db()
    assert waiting.wine == listed


@pytest.mark.parametrize("upgraded", ["df7fc0de"], indirect=True)
def test_its_offers_keep_their_terms_and_currencies(upgraded: Values) -> None:
    wine_ids = list(Wine.objects.values_list("pk", flat=True))
    offers = load_offers(wine_ids).of(*wine_ids)
    assert len(offers) == 366 + 13
    assert len({offer.stated.currency for offer in offers}) == 5
    special = {
        (offer.merchant_id, offer.terms, f"{offer.stated.amount} {offer.stated.currency}")
        for offer in offers
        if offer.terms and offer.merchant_id in ("mch_801", "mch_802")
    }
    assert special == {
        ("mch_801", "case_6", "139.00 EUR"),
        ("mch_801", "gift_box", "69.00 EUR"),
        ("mch_802", "en_primeur,case_6", "33.00 GBP"),
        ("mch_802", "ex_vat", "46.00 GBP"),
        ("mch_802", "in_bond", "108.00 GBP"),
    }


@pytest.mark.parametrize("upgraded", ["df7fc0de"], indirect=True)
def test_its_merge_and_its_moved_listing_can_be_undone(upgraded: Values) -> None:
    merged = "wn_c9d7acc097c7"
    for correction in Correction.objects.all():
        undo(correction_id=correction.pk, now=timezone.now())
    offers = load_offers([merged, "wn_4405"])
    assert [offer.merchant_id for offer in offers.of(merged)] == ["mch_802"]
    assert "mch_801" in [offer.merchant_id for offer in offers.of("wn_4405")]
    assert Alert.objects.filter(wine=merged).count() == 1
    assert Bottle.objects.filter(wine=merged).count() == 1  # a row of two bottles


@pytest.mark.parametrize("upgraded", ["df7fc0de"], indirect=True)
def test_its_alert_for_any_vintage_stays_and_its_pasted_page_stays_private(upgraded: Values) -> None:
    assert Alert.objects.get(pk=85).any_vintage
    pasted = Alert.objects.get(pk=88)
    client = Client()
    assert client.get(f"/wines/{pasted.wine_id}").status_code == 404
    client.force_login(pasted.user)
    assert client.get(f"/wines/{pasted.wine_id}").status_code == 200


@pytest.mark.parametrize("upgraded", ["df7fc0de"], indirect=True)
def test_its_signing_secret_can_be_read(upgraded: Values) -> None:
    assert unseal(SigningSecret.objects.get(merchant="mch_802").sealed)


@pytest.mark.parametrize("upgraded", ["df7fc0de"], indirect=True)
@pytest.mark.parametrize("model", ["jobs.DeadLetter", "pricing.Merchant", "purchases.Purchase"])
def test_its_operator_finds_dead_letters_merchants_and_orders(upgraded: Values, model: str) -> None:
    client = Client()
    client.force_login(User.objects.create_superuser("new.operator@winecellar.example"))
    rows = apps.get_model(model).objects.all()
    assert rows
    for row in rows:
        address = reverse(f"admin:{row._meta.app_label}_{row._meta.model_name}_change", args=[row.pk])
        page = client.get(address, follow=True)
        assert page.status_code == 200
        assert "login" not in page.request["PATH_INFO"]


@pytest.mark.parametrize("upgraded", ["1f610429"], indirect=True)
def test_its_household_shares_the_cellar_with_its_diary_and_photo(upgraded: Values) -> None:
    client = signed_in(ALICE)
    assert "Dana" in client.get("/cellar/household").content.decode()
    assert "Apricot and honey" in client.get("/cellar/diary").content.decode()
    assert client.get("/cellar/bottles/21/large.webp")["Content-Type"] == "image/webp"
    assert Bottle.objects.get(pk=1).added_by.name == "Dana"


@pytest.mark.parametrize("upgraded", ["1f610429"], indirect=True)
def test_its_vintages_stay_together_and_its_alert_covers_the_joined_one(upgraded: Values) -> None:
    run_job("match-listings")
    barolo = members_of([Wine.objects.get(pk="wn_1a305cff887f").family_id])
    assert [(wine.vintage, wine.size_ml) for wine in barolo] == [(2019, 750), (2018, 750), (2018, 1500), (2017, 750)]
    alert = Alert.objects.get(pk=85)
    assert alert.any_vintage
    assert "wn_9a98d857859c" in [wine.pk for wine in find_other_vintages([alert.wine])[alert.wine_id]]


@pytest.mark.parametrize("upgraded", ["1f610429"], indirect=True)
def test_its_tasks_keep_their_priorities_and_can_be_cancelled(upgraded: Values) -> None:
    waiting = Delivery.objects.filter(subscription__name="tasks-default")
    assert set(waiting.values_list("priority", "delayed")) == {(50, False), (10, False), (-20, False), (0, True)}
    for result_id in TaskRecord.objects.filter(status="READY").values_list("pk", flat=True):
        cancel(result_id)
    assert not waiting.exists()


def collect_emails() -> list[tuple[str, str]]:
    """Handles all deliveries, and returns the recipient of each new email with the first price in its subject."""
    while run_pending(delayed=True):
        pass
    emails = sorted((email.to[0], re.findall(r"\$\d+(?:\.[1-9]\d)?", email.subject)[0]) for email in mail.outbox)
    mail.outbox.clear()
    return emails


@pytest.fixture
def without_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    """Sets the clock to the last delivery, and clears the markers of earlier tests: a rollback looks like a crash."""
    for subscription_id, part in Delivery.objects.values_list("subscription", "part"):
        markers.clear(Partition(subscription_id, part))
    set_clock(monkeypatch, Delivery.objects.latest("published_at").published_at)


@pytest.mark.parametrize("upgraded", ["11fbfea6"], indirect=True)
@pytest.mark.labels
def test_its_twelve_waiting_deliveries_give_four_emails_and_read_the_label(
    upgraded: Values, without_pauses: None
) -> None:
    assert Delivery.objects.count() == 12
    assert collect_emails() == [(ALICE, "$19"), (PERSON, "$19"), (PERSON, "$35"), (PERSON, "$66")]
    assert LabelPhoto.objects.get().state == LabelPhoto.State.READ
    assert not Delivery.objects.exists()


@pytest.mark.parametrize("upgraded", ["11fbfea6"], indirect=True)
def test_its_alerts_remember_what_they_have_reported_and_go_on(upgraded: Values, without_pauses: None) -> None:
    LabelPhoto.objects.all().delete()  # reading it takes seconds
    collect_emails()
    barolo, riesling = "wn_8092f15fc1f4", "wn_4986b4640a8a"
    awaited = Wine.objects.create(id="wn_awaited", name="Marivent", vintage=2013)
    described(awaited)
    steps = [
        ("any vintage, just below the reported price", "mch_1001", barolo, 73, []),
        ("any vintage", "mch_1001", barolo, 55, [PERSON]),
        ("two searches, just below the reported price", "mch_1001", riesling, 23, []),
        ("two searches", "mch_1001", riesling, 17, [ALICE, PERSON]),
        ("the search that waits for its wine", "mch_1001", awaited.pk, 50, [PERSON]),
        ("the similar wine", "mch_1002", "wn_9191c405f610", 30, [PERSON]),
        ("the twin of the pasted page", "mch_1002", "wn_26649f747326", 27, [PERSON]),
        ("the lapsed offer", "mch_1003", "wn_a26db47a80eb", 24, [PERSON]),
    ]
    for alert, merchant_id, wine_id, price, recipients in steps:
        send_price(merchant_id, wine_id, price)
        assert collect_emails() == [(recipient, f"${price}") for recipient in recipients], alert


@pytest.mark.parametrize("upgraded", ["11fbfea6"], indirect=True)
@pytest.mark.parametrize(
    ("user", "address", "texts"),
    [
        (PERSON, "/alerts", ["falkenried riesling", "marivent 2013", "Bricco Alto", "Torre Vieja", "$28.00"]),
        (ALICE, "/alerts", ["falkenried"]),
        (
            ALICE,
            "/cellar/diary",
            ["Do not buy again.", "I liked it more than Dana.", "Too much oak", "cedar and plums"],
        ),
        (ALICE, "/cellar/wines/bottle/21", ["Decant it.", "cedar and plums"]),
        (PERSON, "/purchases/1", ["Barolo Bricco Alto 2019 (Magnum", "$175.00"]),
    ],
)
def test_its_people_find_their_alerts_notes_and_order(
    upgraded: Values, user: str, address: str, texts: list[str]
) -> None:
    page = signed_in(user).get(address, follow=True).content.decode()
    assert [text for text in texts if text not in page] == []


@pytest.mark.parametrize("upgraded", ["11fbfea6"], indirect=True)
def test_its_ratings_keep_their_authors_and_scales(upgraded: Values) -> None:
    rated = Cellar.objects.get(owner__email=PERSON).entries.exclude(rating=None)
    assert set(rated.values_list("author__name", "rating", "in_stars", "bottle")) == {
        ("Dana", 88, False, None),
        ("Dana", 93, False, 21),
        ("Alice", 90, True, None),
        ("Alice", 60, True, None),
    }
    assert Bottle.objects.get(pk=21).rating == 90


@pytest.mark.parametrize("upgraded", ["11fbfea6"], indirect=True)
def test_its_json_link_gives_the_estimate_the_lapsed_price_and_the_spirit(upgraded: Values) -> None:
    document = Client().get("/cellar/json/dutNRCnPjU7K69bH-_pM6u4-woKJsSJvsCUeiHDpT88").json()
    rows = {row["id"]: row for row in document["bottles"]}
    assert document["totals"]["bottles"] == 46
    assert (rows[22]["bottle_value"], rows[22]["value_source"]) == (78, "own")
    assert (rows[23]["bottle_value"], rows[23]["value_source"]) == (27, "last_offer")
    assert rows[24]["drink_until"] is None


@pytest.mark.parametrize("upgraded", ["11fbfea6"], indirect=True)
def test_its_offers_stay_lapsed_and_its_silent_merchant_stays_warned(upgraded: Values) -> None:
    assert AnyOffer.objects.filter(merchant="mch_1003", state="unconfirmed").count() == 2
    assert [merchant.pk for merchant in senders_with_offers() if is_warned(merchant)] == ["mch_1004"]


@pytest.mark.parametrize("upgraded", ["11fbfea6"], indirect=True)
def test_its_order_names_the_merchants_product(upgraded: Values) -> None:
    assert Purchase.objects.values_list("state", "size_ml", "product_id", "product_title").get() == (
        "completed",
        1500,
        "HL-3",
        "Barolo Bricco Alto",
    )


@pytest.mark.parametrize("upgraded", ["1fc17b80"], indirect=True)
def test_its_thirteen_waiting_deliveries_give_four_emails_with_any_key(upgraded: Values, without_pauses: None) -> None:
    assert Delivery.objects.count() == 13
    while run_pending(delayed=True):
        pass
    [to_alice] = [email.body for email in mail.outbox if email.to == [ALICE]]
    assert re.findall(r"(\$[\d.]+) at Harrow Lane Wines", to_alice) == ["$37.00", "$48.00"]
    assert collect_emails() == [(ALICE, "$37"), (CHARLIE, "$57"), (PERSON, "$41.50"), (PERSON, "$66")]
    assert not Delivery.objects.exists()


@pytest.mark.parametrize("upgraded", ["1fc17b80"], indirect=True)
def test_its_snooze_and_its_held_back_drop_give_two_more_emails_and_a_push_when_they_are_due(
    upgraded: Values, without_pauses: None, monkeypatch: pytest.MonkeyPatch, settings: Any
) -> None:
    settings.SECRET_KEY = dumps.SECRET_KEY
    settings.ALERT_SERVERS = ["http://127.0.0.1:8160"]
    pushes = answer_with(monkeypatch, 200)
    collect_emails()
    run_job("alert-snoozes")
    assert (collect_emails(), pushes) == ([], [])

    set_clock(monkeypatch, datetime(2027, 1, 7, tzinfo=UTC))
    run_job("alert-snoozes")
    assert collect_emails() == [(ALICE, "$42"), (BOB, "$92")]
    assert [(push.url, "$92.00" in str(push.body)) for push in pushes] == [("http://127.0.0.1:8160/", True)]


@pytest.mark.parametrize("upgraded", ["1fc17b80"], indirect=True)
def test_its_alerts_of_each_kind_remember_what_they_have_reported_and_go_on(
    upgraded: Values, without_pauses: None
) -> None:
    collect_emails()
    awaited = Wine.objects.create(id="wn_awaited", name="Taurasi", producer="Cantina Ravello", vintage=2016)
    described(awaited)
    steps = [
        ("no price, just below the reported one", "wn_165ab05d8c4b", 41, []),
        ("no price", "wn_165ab05d8c4b", 35, [PERSON]),
        ("snoozed", "wn_30937e25c9e8", 30, []),
        ("any vintage, just below the reported price", "wn_a1f28c661e08", 59, []),
        ("any vintage", "wn_a1f28c661e08", 50, [PERSON]),
        ("the search, just below the noted price", "wn_25dc4a585aaa", 54, []),
        ("the search", "wn_25dc4a585aaa", 45, [ALICE]),
        ("the search's minus", "wn_0bf0535cd4db", 60, []),
        ("the wish from a file", "wn_403e7fa5de75", 30, [ALICE]),
        ("another wine of that wish's producer", "wn_409367aae7b3", 30, []),
        ("the wish for an own bottle", awaited.pk, 50, [PERSON]),
        ("the percentage, just below the reported price", "wn_576b2e0550e5", 26, []),
        ("the percentage", "wn_576b2e0550e5", 20, [CHARLIE]),
        ("the low", "wn_7e50670349cf", 25, [CHARLIE]),
        ("the reworded title", "wn_3d726b23352f", 24, [CHARLIE]),
        ("paused", "wn_c883396aee1e", 30, []),
        ("the silent one", "wn_56acbc160e0b", 29, [CHARLIE]),
    ]
    for alert, wine_id, price, recipients in steps:
        send_price("mch_1101", wine_id, price)
        assert collect_emails() == [(recipient, f"${price}") for recipient in recipients], alert


@pytest.mark.parametrize("upgraded", ["1fc17b80"], indirect=True)
@pytest.mark.parametrize(
    ("user", "address", "texts"),
    [
        (ALICE, "/alerts", ["falcorosso barolo or barbaresco -riserva", "Snoozed until"]),
        (CHARLIE, "/alerts", ["Weingut Ostrau Blaufränkisch", "No prices from 127.0.0.1", "10% less", "New low"]),
        (ALICE, "/cellar/diary", ["Needs time", "4.5 stars", "With friends", "Liked", "Didn’t like", "Flawed bottle"]),
        (PERSON, "/cellar/wines/bottle/22", ["No shop price", "Matched to"]),
        (PERSON, "/cellar/wines/bottle/24", ["91/100"]),
        (PERSON, "/cellar/wines/bottle/27", ["Alice", "Needs time"]),
    ],
)
def test_its_people_find_their_alerts_bottles_and_likes(
    upgraded: Values, without_pauses: None, user: str, address: str, texts: list[str]
) -> None:
    page = signed_in(user).get(address, follow=True).content.decode()
    assert [text for text in texts if text not in page] == []


@pytest.mark.parametrize("upgraded", ["1fc17b80"], indirect=True)
def test_its_offers_stay_lapsed_and_its_missing_row_stays_warned_of(upgraded: Values) -> None:
    assert AnyOffer.objects.filter(merchant="mch_127_0_0_1_8161", state="unconfirmed").count() == 2
    assert list(Listing.objects.exclude(missing_since=None).values_list("merchant", "source_id")) == [
        ("mch_1101", "HL-13")
    ]


@pytest.fixture
def invited(monkeypatch: pytest.MonkeyPatch) -> list[tuple[int, str]]:
    """Installs the task whose calls wait in the dumps of 0.6.0 and 0.7.0. The value is the calls that have run."""
    calls = []

    def send_invitations(event_id: int, guest: str) -> str:
        calls.append((event_id, guest))
        return guest

    module = ModuleType("orders.tasks")
    send_invitations.__module__, send_invitations.__qualname__ = module.__name__, send_invitations.__name__
    module.send_invitations = task(one_at_a_time="event_id")(send_invitations)
    monkeypatch.setitem(sys.modules, module.__name__, module)
    return calls


@pytest.mark.parametrize("upgraded", ["0b39d585"], indirect=True)
def test_its_calls_that_wait_for_their_key_take_turns(upgraded: Values, invited: list[tuple[int, str]]) -> None:
    waiting = Delivery.objects.filter(subscription__name="tasks-default")
    assert list(waiting.order_by("id").values_list("waits_for_key", flat=True)) == [None, True, True, None]
    waiting.filter(waits_for_key=True).update(visible_at=timezone.now() + timedelta(days=1))  # unless they are woken
    run_pending("tasks-default")
    assert [guest for event_id, guest in invited if event_id == 7] == ["Ben", "Cai", "Dev"]
    results = TaskRecord.objects.values_list("status", "return_value")
    assert sorted(results) == [("SUCCESSFUL", json.dumps(guest)) for guest in ("Ana", "Ben", "Cai", "Dev", "Eli")]
    assert not waiting.exists()


@pytest.mark.parametrize("upgraded", ["0b39d585"], indirect=True)
@pytest.mark.usefixtures("invited", "without_pauses")
def test_its_six_other_deliveries_give_two_emails_and_leave_the_queue(upgraded: Values) -> None:
    waiting = Delivery.objects.exclude(subscription__name="tasks-default")
    assert waiting.count() == 6
    assert waiting.filter(subscription__name="search-alerts").count() == 1, "a price"
    assert collect_emails() == [(ALICE, "$48"), (INES, "$34")]
    assert not Delivery.objects.exists()
    assert DeadLetter.objects.count() == 9


@pytest.mark.parametrize("upgraded", ["0b39d585"], indirect=True)
@pytest.mark.usefixtures("invited", "without_pauses")
def test_only_the_owner_who_was_not_told_yet_hears_of_a_product_without_an_offer(upgraded: Values) -> None:
    collect_emails()
    for _ in range(2):
        run_job("silent-alerts")
        run_pending(delayed=True)
    assert [(email.to, "morvello" in email.body.lower()) for email in mail.outbox] == [([NOOR], True)]


@pytest.mark.parametrize("upgraded", ["0b39d585"], indirect=True)
@pytest.mark.usefixtures("invited", "without_pauses")
def test_its_second_sale_and_its_snoozed_sale_give_two_more_emails_when_they_are_due(
    upgraded: Values, monkeypatch: pytest.MonkeyPatch
) -> None:
    collect_emails()
    run_job("alert-snoozes")
    assert collect_emails() == []

    set_clock(monkeypatch, datetime(2027, 1, 7, 12, tzinfo=UTC))
    run_job("alert-snoozes")
    assert collect_emails() == [(BOB, "$92"), (JONAS, "$26")]


@pytest.mark.parametrize("upgraded", ["0b39d585"], indirect=True)
@pytest.mark.usefixtures("invited", "without_pauses")
def test_its_alerts_without_a_price_know_the_usual_prices_and_go_on(upgraded: Values) -> None:
    collect_emails()
    steps = [
        ("just below the reported sale", "wn_7bdc05d2aa0c", 44, []),
        ("just below the usual price, far below the highest", "wn_b965f5fe8259", 59, []),
        ("a sale", "wn_b965f5fe8259", 50, [CHARLIE]),
    ]
    for step, wine_id, price, recipients in steps:
        send_price("mch_1201", wine_id, price)
        assert collect_emails() == [(recipient, f"${price}") for recipient in recipients], step


@pytest.mark.parametrize("upgraded", ["0b39d585"], indirect=True)
def test_its_operator_finds_the_dead_letters_without_a_traceback(upgraded: Values) -> None:
    client = Client()
    client.force_login(with_app(User.objects.create_superuser("new.operator@winecellar.example")))
    dead_letter = DeadLetter.objects.get(subscription_name="price-history", key="wn_433cac0a97f9")
    assert "Tuesday" in client.get(reverse("admin:jobs_deadletter_change", args=[dead_letter.pk])).text


@pytest.mark.parametrize("upgraded", ["0b39d585"], indirect=True)
def test_its_backfills_change_no_window_and_give_no_unread_product_a_wine(upgraded: Values) -> None:
    for job in ("match-listings", "further-purchases"):
        run_job(job)
    windows = Bottle.objects.filter(pk__in=[21, 22, 25, 26]).order_by("pk").values_list("drink_from", "drink_until")
    assert list(windows) == [(2033, 2048), (2033, 2048), (2022, 2030), (2024, 2034)]
    assert Listing.objects.filter(merchant="mch_1202", wine=None).count() == 3


@pytest.mark.parametrize("upgraded", ["fd18c854"], indirect=True)
def test_its_parked_calls_follow_that_of_the_killed_worker_by_priority(
    upgraded: Values, invited: list[tuple[int, str]]
) -> None:
    waiting = Delivery.objects.filter(subscription__name="tasks-default")
    end_of_lease = waiting.get(lease_token__isnull=False).visible_at
    database_clock.move(connection.cursor(), end_of_lease)
    run_pending("tasks-default")
    assert [guest for event_id, guest in invited if event_id == 7] == ["Ben", "Eli", "Cai", "Dev"]
    assert list(TaskRecord.objects.values_list("status", flat=True)) == ["SUCCESSFUL"] * 6
    assert not waiting.exists()


@pytest.mark.parametrize("upgraded", ["fd18c854"], indirect=True)
@pytest.mark.usefixtures("invited", "without_pauses")
def test_its_nine_other_deliveries_give_three_emails_with_any_key(upgraded: Values) -> None:
    waiting = Delivery.objects.exclude(subscription__name="tasks-default")
    assert waiting.count() == 9
    assert collect_emails() == [(ALICE, "$61"), (CHARLIE, "$15"), (INES, "$27")]
    assert not waiting.exists()


@pytest.mark.parametrize("upgraded", ["fd18c854"], indirect=True)
@pytest.mark.usefixtures("invited", "without_pauses")
def test_its_channels_on_discord_and_slack_can_be_read_and_stay_turned_off(
    upgraded: Values, monkeypatch: pytest.MonkeyPatch, settings: Any
) -> None:
    settings.SECRET_KEY = dumps.SECRET_KEY
    pushes = answer_with(monkeypatch, 200)
    discord, slack = Channel.objects.filter(user__email=BOB)
    assert re.match(rb"discord://.*thread=\d+", unseal(discord.sealed_address))
    assert unseal(slack.sealed_address).startswith(b"slack://")

    collect_emails()
    send_price("mch_1301", "wn_093faddc9bf7", 16)
    assert collect_emails() == [(BOB, "$16")]
    assert pushes == []


@pytest.mark.parametrize("upgraded", ["fd18c854"], indirect=True)
def test_its_backfills_keep_the_wines_of_listings_and_what_owners_have_chosen(upgraded: Values) -> None:
    for job in ("match-listings", "match-bottles", "further-purchases"):
        run_job(job)
    listings = Listing.objects.filter(source_id__in=["EW-4", "EW-5"], set_aside_at=None)
    assert dict(listings.values_list("source_id", "wine")) == {"EW-4": "wn_19ad11d91414", "EW-5": "wn_39a8a2b5cace"}
    matches = Bottle.objects.filter(pk__in=[21, 22, 24]).order_by("pk").values_list("wine", "relative")
    assert list(matches) == [(None, "wn_69f1405aceaf"), ("wn_e3f7a3f4d61b", "wn_69f1405aceaf"), (None, None)]
    grapes = Bottle.objects.filter(pk__in=[25, 26]).values_list("vintage", "grapes")
    assert dict(grapes) == {2013: "60% Syrah, 40% Grenache", 2020: "70% Syrah, 30% Grenache"}


@pytest.mark.parametrize("upgraded", ["fd18c854"], indirect=True)
def test_its_people_find_the_prices_of_their_pasted_pages(upgraded: Values) -> None:
    assert "$64.00" in signed_in(PERSON).get("/cellar/wines/bottle/27", follow=True).text
    for alert_id, price in ((86, "$54.00"), (87, "$90.00")):
        alert = Alert.objects.get(pk=alert_id)
        assert price in signed_in(alert.user.email).get(f"/wines/{alert.wine_id}").text


@pytest.mark.parametrize("upgraded", ["ae1b4f3a"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_its_six_waiting_deliveries_give_three_emails_and_prepare_the_imported_cellar(upgraded: Values) -> None:
    assert Delivery.objects.count() == 6
    assert collect_emails() == [(CHARLIE, "$18"), (INES, "$51"), (NOOR, "$51")]
    assert list(TaskRecord.objects.values_list("status", flat=True)) == ["SUCCESSFUL"]
    assert not Delivery.objects.exists()
    assert Bottle.objects.filter(cellar__owner__email=ALICE).count() == 200


@pytest.mark.parametrize("upgraded", ["ae1b4f3a"], indirect=True)
def test_its_backfills_keep_a_chosen_wine_a_removed_match_and_the_wines_of_its_sitemap(upgraded: Values) -> None:
    for job in CONVERSIONS:
        call_command("run_job", job.name, stdout=StringIO(), stderr=StringIO())
    matches = Bottle.objects.filter(pk__in=[21, 22]).order_by("pk").values_list("wine", "relative")
    assert list(matches) == [("wn_6ec45235d603", "wn_6ec45235d603"), (None, None)]
    offers = AnyOffer.objects.filter(merchant="mch_127_0_0_1_8164", withdrawn_at=None)
    assert dict(offers.values_list("wine", "price_usd")) == {"wn_7d0145285ae5": 33, "wn_f904978f0dc7": 29}


@pytest.mark.parametrize("upgraded", ["ae1b4f3a"], indirect=True)
def test_its_pasted_pages_keep_their_prices_beside_a_longer_title_a_stock_and_a_charge(upgraded: Values) -> None:
    assert "$68.00" in signed_in(PERSON).get("/cellar/wines/bottle/23", follow=True).text
    for alert_id, price in ((86, "$42.00"), (87, "$31.00")):
        alert = Alert.objects.get(pk=alert_id)
        assert price in signed_in(alert.user.email).get(f"/wines/{alert.wine_id}").text


@pytest.fixture
def quayside(upgraded: Values, site: Shop, monkeypatch: pytest.MonkeyPatch) -> Shop:
    """Moves the followed shop to a server without a list, and keeps its check within the test's transaction."""
    followed = PriceSource.objects.filter(kind=PriceSource.Kind.WOOCOMMERCE)
    followed.update(address=site.url(""), url=site.url("/wp-json/wc/store/v1/products"))
    monkeypatch.setattr(importer, "Prefetcher", OneAfterTheOther)
    monkeypatch.setattr(connection, "close", lambda: None)
    return site


def listed_product(product_id: int, price: int, *, in_stock: bool = True) -> dict[str, Any]:
    return {
        "id": product_id,
        "type": "simple",
        "name": Listing.objects.get(system_id=f"woocommerce/{product_id}").title,
        "prices": {"price": str(price * 100), "currency_code": "USD", "currency_minor_unit": 2},
        "is_in_stock": in_stock,
    }


@pytest.mark.parametrize("upgraded", ["7e3a12c6"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_six_waiting_deliveries_give_two_emails_while_its_shop_has_no_list(upgraded: Values) -> None:
    assert Delivery.objects.count() == 6
    assert collect_emails() == [(CHARLIE, "$66"), (NOOR, "$33")]
    assert not Delivery.objects.exists()


@pytest.mark.parametrize("upgraded", ["7e3a12c6"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_its_waiting_price_gives_a_third_email_when_the_list_answers(upgraded: Values, quayside: Shop) -> None:
    products = [
        listed_product(101, 30),
        listed_product(102, 24, in_stock=False),
        listed_product(103, 42),
        listed_product(104, 66),
    ]
    quayside.shows(
        f"{LIST}&catalog_visibility=catalog", json.dumps(products).encode(), headers={"X-WP-TotalPages": "1"}
    )

    assert collect_emails() == [(CHARLIE, "$66"), (JONAS, "$42"), (NOOR, "$33")]
    offers = AnyOffer.objects.filter(merchant="mch_127_0_0_1_8165", withdrawn_at=None)
    assert sorted(offers.values_list("price_usd", flat=True)) == [30, 42, 66]
    assert not Delivery.objects.exists()
    assert not ListWait.objects.exists()


@pytest.mark.parametrize("upgraded", ["dd5524d2"], indirect=True)
def test_its_shop_that_only_sends_webhooks_loses_their_prices_and_its_operator_is_warned(upgraded: Values) -> None:
    assert list_prices("mch_1602") != []
    run_job("webhook-prices")
    assert list_prices("mch_1602") == []
    assert "mch_1602 unasked" in [condition.subject for condition in find_missing_prices(timezone.now())]


@pytest.mark.parametrize("upgraded", ["dd5524d2"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_seven_waiting_deliveries_finish_the_half_drafted_report_and_give_three_emails(upgraded: Values) -> None:
    assert Delivery.objects.count() == 7
    while run_pending(delayed=True):
        pass

    emails = {email.to[0]: email for email in mail.outbox}
    assert (len(mail.outbox), emails.keys()) == (3, {CHARLIE, JONAS, MEI})
    assert "$66.00" in emails[CHARLIE].subject
    assert emails[JONAS].subject.endswith("$11.00, and 1 more wine")
    assert emails[MEI].subject.endswith("$11.00, and 399 more wines")
    assert "$13.00" in emails[JONAS].body
    assert "$13.00" in emails[MEI].body


@pytest.mark.parametrize("upgraded", ["dd5524d2"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_its_waiting_prices_give_two_more_emails_when_the_list_answers(upgraded: Values, quayside: Shop) -> None:
    products = [
        listed_product(401, 42),
        listed_product(402, 24),
        listed_product(403, 60, in_stock=False),
        listed_product(404, 66),
    ]
    quayside.shows(
        f"{LIST}&catalog_visibility=catalog", json.dumps(products).encode(), headers={"X-WP-TotalPages": "1"}
    )

    assert collect_emails() == [(CHARLIE, "$66"), (INES, "$42"), (JONAS, "$11"), (MEI, "$11"), (THABO, "$24")]


@pytest.mark.parametrize("upgraded", ["dd5524d2"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_waiting_prices_go_on_waiting_after_half_an_hour_without_its_list(
    upgraded: Values, monkeypatch: pytest.MonkeyPatch
) -> None:
    collect_emails()
    set_clock(monkeypatch, timezone.now() + timedelta(minutes=31))
    waits = ListWait.objects.filter(is_unanswered=True)
    waiting = set(waits.values_list("system_id"))
    run_job("due-sources")
    assert collect_emails() == []
    assert set(waits.values_list("system_id")) == waiting != set()


@pytest.mark.parametrize("upgraded", ["39240695"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_its_eight_waiting_deliveries_give_six_emails_with_the_wines_of_its_edited_searches(upgraded: Values) -> None:
    assert Delivery.objects.count() == 8
    while run_pending(delayed=True):
        pass

    sent = []
    for email in mail.outbox:
        more = re.search(r"and (\d+) more", email.subject)
        sent.append((email.to[0], re.search(r"\$\d+", email.subject)[0], int(more[1]) if more else 0))
    assert sorted(sent) == [
        (ALICE, "$27", 0),
        (CHARLIE, "$66", 0),
        (JONAS, "$17", 13),
        (JONAS, "$31", 2),
        (MEI, "$11", 109),
        (MEI, "$31", 2),
    ]


@pytest.mark.parametrize("upgraded", ["1ba2d2e0"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_price_with_foreign_vat_gives_no_email_while_its_shop_has_no_list(upgraded: Values) -> None:
    assert Delivery.objects.count() == 2
    assert collect_emails() == [(CHARLIE, "$66")]


@pytest.mark.parametrize("upgraded", ["1ba2d2e0"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_its_price_with_foreign_vat_is_emailed_as_the_list_has_it(
    upgraded: Values, quayside: Shop, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_clock(monkeypatch, max(timezone.now(), ListWait.objects.get().began_at + timedelta(minutes=15)))  # of a cache
    products = [listed_product(601, 36), listed_product(602, 30), listed_product(603, 60)]
    quayside.shows(
        f"{LIST}&catalog_visibility=catalog", json.dumps(products).encode(), headers={"X-WP-TotalPages": "1"}
    )

    assert collect_emails() == [(CHARLIE, "$66"), (THABO, "$30")]


@pytest.mark.parametrize("upgraded", ["1ba2d2e0"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_its_summaries_have_the_news_that_waited_and_that_of_a_paused_alert_once_it_is_resumed(
    upgraded: Values, monkeypatch: pytest.MonkeyPatch
) -> None:
    def read_summary(*, day: int) -> list[str]:
        morning = datetime(2027, 1, day, 8, tzinfo=ZoneInfo(User.objects.get(email=JONAS).time_zone or "UTC"))
        set_clock(monkeypatch, morning)
        run_job("daily-summaries", scheduled_for=morning)
        mail.outbox.clear()
        run_pending("digest-delivery", delayed=True)
        [summary] = mail.outbox
        assert summary.to == [JONAS]
        return sorted(re.findall(r"(\$\d+)\.00 at ", summary.body))

    assert read_summary(day=5) == ["$41", "$43"]
    resume(alert=Alert.objects.get(pk=93), now=timezone.now())
    while run_pending("alert-matching", "found-wines", "notification-delivery", delayed=True):
        pass
    assert read_summary(day=6) == ["$45"]


@pytest.mark.parametrize("upgraded", ["d84541d0"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_two_waiting_products_give_no_email_while_their_shop_fails(upgraded: Values) -> None:
    assert Delivery.objects.count() == 2
    assert collect_emails() == [(CHARLIE, "$66")]


def answer_for_products(shop: Shop, *products: dict[str, Any], others: Iterable[dict[str, Any]] = ()) -> None:
    """Lets the shop answer the request for these products. A cut of exactly a rate of VAT also needs its list."""
    ids = "".join(f",{product['id']}" for product in products)
    body = json.dumps([*products, *others]).encode()
    shop.shows(f"{LIST}&catalog_visibility=catalog", body, headers={"X-WP-TotalPages": "1"})

    def answer(path: str) -> Answer:
        if path.endswith(ids):
            return Answer(json.dumps(products).encode(), headers={"X-WP-TotalPages": "1"})
        return Answer(status=404)

    shop.otherwise = answer


def import_list(merchant_id: str, folder: Path, *lines: str) -> None:
    price_list = folder / "list.csv"
    price_list.write_text("".join(f"{line}\n" for line in lines))
    call_command("import_catalogue", merchant_id, str(price_list), stdout=StringIO())


@pytest.mark.parametrize("upgraded", ["d84541d0"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_its_two_waiting_products_are_online_once_their_shop_answers(upgraded: Values, quayside: Shop) -> None:
    answer_for_products(quayside, listed_product(702, 54), listed_product(703, 48), others=[listed_product(701, 42)])

    assert collect_emails() == [(CHARLIE, "$66"), (THABO, "$48")]
    offers = AnyOffer.objects.filter(merchant="mch_127_0_0_1_8169", withdrawn_at=None)
    assert sorted(offers.values_list("price_usd", flat=True)) == [42, 48, 54]


@pytest.mark.parametrize("upgraded", ["d84541d0"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_expired_alert_stays_silent_when_a_later_list_meets_it(upgraded: Values, tmp_path: Path) -> None:
    collect_emails()
    import_list("mch_1902", tmp_path, "id,title,price,currency", "B0,Domaine Beldanet Morgon 2022,17.00,USD")

    assert collect_emails() == [(YUSUF, "$17")]


def list_prices(merchant_id: str) -> list[Decimal]:
    """Returns the price per bottle of each of the merchant's current offers."""
    offers = AnyOffer.objects.filter(merchant=merchant_id, withdrawn_at=None)
    return sorted(offers.values_list("price_usd", flat=True))


@pytest.mark.parametrize("upgraded", ["0402a33b"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_six_waiting_deliveries_give_two_emails_and_none_of_the_cut_while_its_shop_fails(upgraded: Values) -> None:
    assert Delivery.objects.count() == 6
    assert collect_emails() == [(ALICE, "$27"), (CHARLIE, "$66")]


@pytest.mark.parametrize("upgraded", ["0402a33b"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_its_waiting_cut_is_emailed_once_its_shop_answers(upgraded: Values, quayside: Shop) -> None:
    answer_for_products(quayside, listed_product(802, 30))

    assert collect_emails() == [(ALICE, "$27"), (CHARLIE, "$66"), (THABO, "$30")]


@pytest.mark.parametrize("upgraded", ["0402a33b"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_a_webhook_without_a_listed_variation_ends_its_offer_while_the_shop_fails(
    upgraded: Values, quayside: Shop, settings: Any
) -> None:
    settings.SECRET_KEY = dumps.SECRET_KEY
    shop = "mch_127_0_0_1_8530"
    offers = AnyOffer.objects.filter(merchant=shop, wine__name__contains="Chinon", withdrawn_at=None)
    assert sorted(offers.values_list("wine__size_ml", flat=True)) == [750, 1500]

    product = shops.woo_product(
        id=801,
        type="variable",
        name="Domaine Sorvanel Chinon 2021",
        price="40.00",
        variations=[811],
        date_modified_gmt=timezone.now().replace(tzinfo=None).isoformat(),
    )
    body = json.dumps(product).encode()
    headers = {
        "X-WC-Webhook-Signature": shops.signature(body, SIGNING_SECRET),
        "X-WC-Webhook-Source": quayside.url("/"),
    }
    assert shops.send("woocommerce", body, headers, merchant=shop).status_code == 202

    assert list(offers.values_list("wine__size_ml", "price_usd")) == [(750, 48)]


@pytest.mark.parametrize("upgraded", ["0402a33b"], indirect=True)
@pytest.mark.parametrize(
    ("merchant_id", "lines", "email", "prices"),
    [
        pytest.param(
            "mch_2002",
            [
                "sku,name,pack,price,currency",
                "A1,Domaine Quervalle Morgon 2022,6,19.00,USD",
                "A2,Bodega Almenzar Bierzo 2020,12,31.00,USD",
                "A3,Tenuta Solmarino Etna Rosso 2021,6,37.00,USD",
            ],
            (YUSUF, "$19"),
            [19, 31, 37],
            id="the answer is one bottle",
        ),
        pytest.param(
            "mch_2003",
            [
                "sku,name,pack,price,currency",
                "U1,Domaine Hestrel Fleurie 2022,1,21.00,USD",
                "U2,Château Pradelune Pauillac 2016,6,348.00,USD",
                "U3,Quinta do Ribalvo Bairrada 2018,6,138.00,USD",
            ],
            (NOOR, "$21"),
            [21],
            id="cases wait without an answer",
        ),
        pytest.param(
            "mch_2004",
            [
                "Wine,Type,Bottle price",
                "Château Lormevigne Margaux 2016,Blle,62.00",
                "Château Lormevigne Margaux 2016,Magnum,105.00",
                "Château Lormevigne Margaux 2016,DBt,33.00",
                "Château Ferrolane Pomerol 2018,Blle,74.00",
                "Château Ombrecour Fronsac 2019,Blle,29.00",
            ],
            (JONAS, "$105"),
            [29, 62, 74, 105],
            id="sizes in its own words",
        ),
    ],
)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_a_later_list_is_read_by_its_saved_columns(
    upgraded: Values, tmp_path: Path, merchant_id: str, lines: list[str], email: tuple[str, str], prices: list[int]
) -> None:
    collect_emails()
    import_list(merchant_id, tmp_path, *lines)

    assert collect_emails() == [email]
    assert list_prices(merchant_id) == prices


@pytest.mark.parametrize("upgraded", ["0402a33b"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_waiting_cases_get_offers_after_the_answer_that_prices_are_for_the_whole_case(upgraded: Values) -> None:
    collect_emails()
    assert list_prices("mch_2003") == [26]

    preview = uploading.sign_in(Client()).get("/admin/pricing/cataloguefile/7/columns/", follow=True)
    uploading.publish(preview, tax="included", since="start", **{"sheet0-unit": "case"})
    while run_pending(delayed=True):
        pass

    assert list_prices("mch_2003") == [23, 26, 58]
    assert AnyOffer.objects.get(wine__name__contains="Pradelune").price_usd == 58


@pytest.mark.parametrize("upgraded", ["a4b64f2a"], indirect=True)
@pytest.mark.usefixtures("without_pauses")
def test_its_six_waiting_deliveries_give_two_emails_and_one_is_for_its_converted_alert(upgraded: Values) -> None:
    assert Delivery.objects.count() == 6
    assert Alert.objects.values_list("target", "currency").get(pk=89) == (Decimal("54.85"), "EUR")
    assert collect_emails() == [(CHARLIE, "$66"), (INES, "$55")]
    assert not Delivery.objects.exists()


@pytest.mark.parametrize("upgraded", ["a4b64f2a"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_kept_list_is_read_again_after_the_answer_that_prices_are_for_the_whole_case(upgraded: Values) -> None:
    collect_emails()
    assert list_prices("mch_cave_lormeau") == [18, 23, 24, 26, 37, 348]

    merchant_page = uploading.sign_in(Client()).get("/shops/merchants/mch_cave_lormeau")
    preview = uploading.press(merchant_page, "Change answers")
    asked = uploading.press(preview, "Show offers", **{"sheet0-unit": "case"})
    uploading.press(uploading.press(asked, "Show offers", since="start"), "Publish prices")
    while run_pending(delayed=True):
        pass

    assert list_prices("mch_cave_lormeau") == [18, 23, 24, 26, 37, 58]
    assert AnyOffer.objects.get(wine__name__contains="Marlevigne", withdrawn_at=None).price_usd == 58
    assert DeadLetter.objects.count() == 3


@pytest.mark.parametrize("upgraded", ["a4b64f2a"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_lapsed_offers_return_and_only_new_prices_are_emailed(upgraded: Values, tmp_path: Path) -> None:
    collect_emails()
    import_list(
        "mch_cave_lormeau",
        tmp_path,
        "sku,name,pack,price",
        "L1,Domaine Corvelane Morgon 2022,1,19.00",
        "L2,Bodega Arnedillo Bierzo 2020,1,28.00",
        "L3,Domaine Tessandier Fleurie 2022,1,39.00",
        "L4,Château Marlevigne Pauillac 2016,6,348.00",
        "L5,Quinta do Sobralvo Bairrada 2018,1,23.00",
        "L6,Weingut Eschenhalde Silvaner 2022,1,18.00",
        "L7,Mas Rocallosa Montsant 2020,1,26.00",
        "L8,Tenuta Valserena Etna Rosso 2021,1,37.00",
    )

    assert collect_emails() == [(JONAS, "$39"), (YUSUF, "$19")]
    assert list_prices("mch_cave_lormeau") == [18, 19, 23, 26, 28, 37, 39, 348]


@pytest.mark.parametrize("upgraded", ["a4b64f2a"], indirect=True)
@pytest.mark.usefixtures("quayside", "without_pauses")
def test_its_waiting_preview_can_be_answered_and_published(upgraded: Values) -> None:
    assert list_prices("mch_maison_ardel") == []
    preview = uploading.sign_in(Client()).get(reverse("list-preview", args=[3]), follow=True)
    uploading.publish(preview, currency="USD", tax="included")
    assert list_prices("mch_maison_ardel") == [16, 31]


@pytest.mark.parametrize("upgraded", ["a4b64f2a"], indirect=True)
def test_retention_deletes_only_its_discarded_dead_letter(upgraded: Values, monkeypatch: pytest.MonkeyPatch) -> None:
    set_clock(monkeypatch, timezone.now() + timedelta(days=31))
    run_job("dead-letter-retention")
    assert dict(DeadLetter.objects.values_list("pk", "decision")) == {1: "", 2: "quarantine"}


@pytest.mark.parametrize("upgraded", ["a4b64f2a"], indirect=True)
def test_its_merchants_link_shows_that_the_buyer_wants_to_cancel(upgraded: Values, settings: Any) -> None:
    settings.SECRET_KEY = dumps.SECRET_KEY
    page = Client().get("/ship/pur_ee2dab203ebc1163767a:N2k4gUXVGPFrSCRQrwrgzWJC4eycoNeM2Cv1ZZRC5dM")
    assert "The buyer wants to cancel this order." in page.text


@pytest.mark.parametrize("upgraded", ["a4b64f2a"], indirect=True)
def test_its_daily_exchange_rates_stay_declined(upgraded: Values) -> None:
    run_job("needed-rates")
    assert not rates.subscriptions().exists()
