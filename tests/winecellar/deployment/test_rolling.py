"""The previous release and this version run side by side: web servers and workers of both, while prices arrive.

The previous release is taken from git, so the clone needs its history.
"""

from __future__ import annotations

import json
import os
import random
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from decimal import Decimal
from pathlib import Path
from urllib.request import urlopen

import psycopg
import pytest
from django.db import connection
from django.utils import timezone

from tests import ROOT
from tests.helpers import loaded
from tests.helpers.ports import answers, free_port
from tests.helpers.processes.running import database_url
from tests.helpers.time_limits import WAIT_TIMEOUT
from tests.helpers.waiting import wait_until
from tests.released import PREVIOUS_RELEASE, dumps, unpack_previous_release
from winecellar.demo.traffic import FeedClient
from winecellar.demo.traffic.client import SentPrice, write_body

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.processes, pytest.mark.soak, pytest.mark.promise]
NAME = f"rolling_{os.environ.get('PYTEST_XDIST_WORKER', 'main')}"
MERCHANT = "mch_rolling"
TERMS = ["", "case_6", "in_bond", "in_bond,case_6"]
LIST_OFFERS = f"""
import json
from pricing.models import Wine
from pricing.offers.selectors import load_offers

wine_ids = list(Wine.objects.values_list("pk", flat=True))
offers = [offer for offer in load_offers(wine_ids).of(*wine_ids) if offer.merchant_id == "{MERCHANT}"]
print(json.dumps(sorted([offer.wine_id, offer.terms, int(offer.price)] for offer in offers)))
"""


@pytest.fixture
def url() -> Iterator[str]:
    """A database of its own, on the tests' server."""
    base = database_url()
    with connection.cursor() as cursor:
        cursor.execute(f"DROP DATABASE IF EXISTS {NAME} WITH (FORCE)")
        cursor.execute(f"CREATE DATABASE {NAME}")
    yield base.replace(f"/{connection.settings_dict['NAME']}", f"/{NAME}", 1)
    with connection.cursor() as cursor:
        cursor.execute(f"DROP DATABASE IF EXISTS {NAME} WITH (FORCE)")


class Merchant(threading.Thread):
    """Sends one price after the other, on all kinds of terms, to any of the web servers. Remembers the answers."""

    def __init__(self, key: str) -> None:
        super().__init__(daemon=True)
        self._key = key
        self._random = random.Random(1)
        self.wines: list[str] = []
        self.ports: list[int] = []
        self.promised: list[str] = []
        self.last_prices: dict[tuple[str, str], int] = {}
        self.complaints: list[str] = []
        self.done = threading.Event()

    def run(self) -> None:
        number = 0
        while not self.done.is_set():
            number += 1
            wine, terms = self._random.choice(self.wines), self._random.choice(TERMS)
            price = 100 + number % 50
            self._send(write_body([SentPrice(wine, Decimal(price), timezone.now(), terms=terms)]), f"{number}")
            self.last_prices[wine, terms] = price
            time.sleep(0.01)

    def _send(self, body: bytes, idempotency_key: str) -> None:
        """Repeats the request until it has an answer, since a deployment takes servers away in the middle."""
        deadline = time.monotonic() + WAIT_TIMEOUT
        while time.monotonic() < deadline:
            client = FeedClient(host="127.0.0.1", port=self._random.choice(self.ports), key=self._key)
            try:
                answer = client.post(body, idempotency_key=idempotency_key)
            except OSError:
                time.sleep(0.01)
                continue
            finally:
                client.close()
            if answer.is_accepted:
                self.promised += answer.body.get("event_ids", [])
                return
            if not answer.is_temporary_error:
                self.complaints.append(answer.error)
                return
        self.complaints.append("no server accepted the price")

    def finish(self) -> None:
        self.done.set()
        self.join()


class Release:
    """Its processes, started from its folder."""

    def __init__(self, folder: Path, url: str, logs: Path, clock: dict[str, str]) -> None:
        self.folder, self.url, self.logs = folder, url, logs
        self.environment = os.environ | clock | {"DATABASE_URL": url, "LOG_LEVEL": "INFO", "EMAIL_URL": "memorymail://"}
        self.running: list[subprocess.Popen[bytes]] = []

    def manage(self, *arguments: str) -> str:
        """Runs a command by fork. Web servers and workers get a new Python, as in a deployment."""
        return loaded.run("manage.py", *arguments, folder=self.folder, **self.environment).strip()

    def list_offers(self) -> list[list[str | int]]:
        """Returns the wine, terms and price of each offer, as this release reads them."""
        return json.loads(self.manage("shell", "-v", "0", "-c", LIST_OFFERS))

    def start(self, *command: str, **more: str) -> subprocess.Popen[bytes]:
        with (self.logs / f"{self.folder.name}-{len(self.running)}.log").open("wb") as log:
            process = subprocess.Popen(
                [sys.executable, *command], cwd=self.folder, env={**self.environment, **more}, stdout=log, stderr=log
            )
        self.running.append(process)
        return process

    def work(self) -> None:
        self.start("manage.py", "run_worker")

    def serve(self) -> int:
        port = free_port()
        self.start(
            "-m", "gunicorn", "winecellar.wsgi", "-c", "winecellar/gunicorn_conf.py",
            BIND=f"127.0.0.1:{port}", WEB_CONCURRENCY="1",
        )  # fmt: skip
        wait_until(lambda: answers(port), what=f"{self.folder.name}'s web server answers")
        return port

    def end(self) -> list[int]:
        for process in self.running:
            process.send_signal(signal.SIGTERM)
        codes = [process.wait(timeout=WAIT_TIMEOUT) for process in self.running]
        self.running.clear()
        return codes

    def log(self) -> str:
        return "".join(path.read_text() for path in sorted(self.logs.glob(f"{self.folder.name}-*.log")))


@pytest.fixture(scope="module")
def old_code(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Is unpacked once, so that Python compiles it once."""
    return unpack_previous_release(tmp_path_factory.mktemp("rolling"))


@pytest.fixture
def releases(url: str, old_code: Path, tmp_path: Path) -> Iterator[tuple[Release, Release]]:
    """The previous release and this version, on the dump of the previous release."""
    dumps.restore(PREVIOUS_RELEASE, url)
    with dumps.at_its_time(url) as clock:
        both = Release(old_code, url, tmp_path, clock), Release(ROOT, url, tmp_path, clock)
        yield both
    for release in both:
        for process in release.running:
            process.kill()
            process.wait()


def test_a_rolling_upgrade_refuses_loses_and_duplicates_no_price(releases: tuple[Release, Release], url: str) -> None:
    before, after = releases
    with psycopg.connect(url, autocommit=True) as database:
        merchant = Merchant(before.manage("create_feed_key", MERCHANT, "--new-merchant", "Rolling Wines").split()[-1])
        public = "SELECT wine_id FROM pricing_winedocument ORDER BY wine_id"  # the index has no private wines
        dead_letters = "SELECT id FROM jobs_deadletter ORDER BY id"
        dead_letters_before = database.execute(dead_letters).fetchall()
        unsold = [wine for (wine,) in database.execute(public)]

        def keep_selling() -> None:
            """Adds wines, so that each step both creates offers and changes those of the steps before."""
            merchant.wines += [unsold.pop(), unsold.pop()]
            goal = len(merchant.promised) + 50
            wait_until(lambda: len(merchant.promised) >= goal or merchant.complaints, what="50 more prices")
            assert merchant.complaints == []
            for port in merchant.ports:
                with urlopen(f"http://127.0.0.1:{port}/wines/{merchant.wines[-1]}", timeout=WAIT_TIMEOUT) as page:
                    assert page.status == 200

        def in_history() -> list[str]:
            query = "SELECT event_id FROM pricing_pricehistory WHERE event_id = ANY(%s)"
            return sorted(event_id for (event_id,) in database.execute(query, [merchant.promised]))

        def wait_for_history() -> None:
            promised = set(merchant.promised)
            wait_until(lambda: promised <= set(in_history()), what="all prices so far are in the history")

        merchant.wines.append(unsold.pop())
        merchant.ports.append(before.serve())
        before.work()
        merchant.start()
        try:
            keep_selling()
            after.manage("migrate", "-v", "0")
            before.manage("migrate", "-v", "0")  # as when an old host restarts
            keep_selling()  # the old code alone, on the new schema
            wait_for_history()
            after.work()
            keep_selling()  # both workers
            new_port = after.serve()
            merchant.ports.append(new_port)
            keep_selling()  # both web servers too
            assert before.end() == [0, 0]
            merchant.ports = [new_port]
            keep_selling()
        finally:
            merchant.finish()

        assert merchant.complaints == []
        wait_for_history()
        assert in_history() == sorted(set(merchant.promised)) == sorted(merchant.promised)
        assert database.execute(dead_letters).fetchall() == dead_letters_before
    assert after.end() == [0, 0]
    last_prices = sorted([wine, terms, price] for (wine, terms), price in merchant.last_prices.items())
    for release in releases:
        assert release.list_offers() == last_prices
        assert "Traceback" not in release.log(), release.log()[-3000:]


def test_the_previous_release_imports_price_lists_and_values_cellars_on_the_new_schema(
    releases: tuple[Release, Release], url: str, tmp_path: Path
) -> None:
    """Their SQL names columns and tables that no model has."""
    before, after = releases
    after.manage("migrate", "-v", "0")
    price_list = tmp_path / "prices.csv"
    price_list.write_text("id,title,price,currency\n1,Rivetto Solenne 2019 750ml,31.00,USD\n")
    before.manage("create_feed_key", MERCHANT, "--new-merchant", "Rolling Wines")
    before.manage("import_catalogue", MERCHANT, str(price_list))
    with psycopg.connect(url, autocommit=True) as database:
        prices = database.execute("SELECT price_usd FROM pricing_anyoffer WHERE merchant_id = %s", [MERCHANT])
        assert prices.fetchall() == [(31,)]
        database.execute("TRUNCATE cellars_night, cellars_valuation")
        before.manage("value_cellars")
        assert database.execute("SELECT FROM cellars_valuation WHERE value > 0").rowcount > 0


def test_each_release_continues_the_price_lists_of_the_other(
    releases: tuple[Release, Release], url: str, tmp_path: Path
) -> None:
    before, after = releases
    before.manage("create_feed_key", MERCHANT, "--new-merchant", "Rolling Wines")

    def send(release: Release, years: range) -> None:
        rows = "".join(f"{year},Rivetto Solenne {year} 750ml,31.00,USD\n" for year in years)
        (tmp_path / "prices.csv").write_text(f"id,title,price,currency\n{rows}")
        release.manage("import_catalogue", MERCHANT, str(tmp_path / "prices.csv"))

    with psycopg.connect(url, autocommit=True) as database:

        def count(table: str, columns: str) -> set[tuple[object, ...]]:
            query = f"SELECT {columns}, count(*) FROM pricing_{table} WHERE merchant_id = %s GROUP BY {columns}"
            return set(database.execute(query, [MERCHANT]))

        send(before, range(2010, 2020))
        send(before, range(2010, 2019))
        after.manage("migrate", "-v", "0")
        assert count("listing", "state, reason") == {("on_sale", "", 9), ("unconfirmed", "missing", 1)}

        send(before, range(2010, 2015))  # it may be a part
        after.manage("run_job", "missing-rows")
        assert count("anyoffer", "state") == {("on_sale", 5), ("unconfirmed", 5)}
        assert ("missing_from_part", 31, 4) in count("listing", "reason, last_price")

        send(after, range(2010, 2015))
        assert count("cataloguefile", "coverage, shrunken") == {("whole", False, 2), ("unsure", True, 2)}
        send(before, range(2010, 2020))
        assert count("listing", "state") == count("anyoffer", "state") == {("on_sale", 10)}


ADDED_COLUMNS = (
    "merged_from of cellars_bottle",
    *(f"{column} of pricing_anyoffer" for column in ("listed_at", "reason", "state")),
    *(f"{column} of pricing_cataloguesettings" for column in ("answers_since", "has_only_wines", "offline")),
    *(f"{column} of pricing_cataloguefile" for column in ("coverage", "is_copy", "link_id")),
    *(f"{column} of pricing_listing" for column in ("is_sent_apart", "last_price", "reason", "state", "state_since")),
    *(f"{column} of pricing_listwait" for column in ("answer", "checked_at", "is_for_sale", "quantity")),
    *(f"{column} of pricing_merchant" for column in ("order_email", "phone")),
    "taken_as of pricing_missingrow",
    *(f"{column} of pricing_pricesource" for column in ("chosen_link", "digest", "entered_name", "link_choices")),
    "system_id of pricing_sitemappage",
    "settled_at of purchases_money",
    "cancel_requested_at of purchases_purchase",
)
# Deleting a wine or an account visits every table that the release's models know.
USE_CELLARS = """
from django.utils import timezone
from pricing.models import Wine
from winecellar.accounts.models import User
from winecellar.accounts.personal_data import erase_account
from winecellar.cellars.models import Bottle
from winecellar.deployment.doctor import schema

bottle = Bottle.objects.latest("pk")
bottle.consumptions.create(cellar=bottle.cellar, quantity=1, on=timezone.now().date())
bottle.delete()
Wine.objects.create(id="wn_unused", name="Unused").delete()
for email in ("alice@mailbox.example", "demo@winecellar.example"):
    erase_account(user=User.objects.get(email=email))
for check in (schema.check_columns, schema.check_indexes_and_constraints, schema.check_triggers):
    print(*(finding.message for finding in check()))
"""


def test_the_previous_release_deletes_bottles_wines_and_accounts_and_finds_its_schema_whole(
    releases: tuple[Release, Release], url: str
) -> None:
    before, after = releases
    after.manage("migrate", "-v", "0")
    columns, *others = before.manage("shell", "--no-imports", "-c", USE_CELLARS).splitlines()[-3:]
    # It lacks nothing, and only warns of the columns that were added since.
    warnings = [f"This code does not know the column {column}" for column in ADDED_COLUMNS]
    assert sorted(columns.removesuffix(".").split(". ")) == sorted(warnings)
    assert others == [
        "all are valid, and those that the models name exist",
        "those of the audit log and the dead letters exist and are enabled",
    ]


# Sends one price for three wines of the release: one that a search covers, one with an alert for any vintage, and one
# that nobody watches.
SEND_AND_WORK = """
from decimal import Decimal
from django.core import mail
from django.utils import timezone
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.services import AlertRequest, create_alert
from jobs.testing import run_pending
from pricing.models import Merchant, Wine
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from winecellar.accounts.models import User

WINES = ("wn_6f85b4bb5f60", "wn_eacf61bfeae2", "wn_51040fce62f4")

def watch():
    Alert.objects.filter(wine__in=WINES).delete()
    now, target = timezone.now(), {"kind": Alert.Kind.THRESHOLD, "target": Decimal(46), "currency": "USD"}
    bob, charlie = (User.objects.get(email=f"{name}@mailbox.example") for name in ("bob", "charlie"))
    create_alert(user=bob, wine=None, alert_request=AlertRequest(**target, search=SavedSearch("eschenhalde")), now=now)
    wine = Wine.objects.get(pk=WINES[1])
    create_alert(user=charlie, wine=wine, alert_request=AlertRequest(**target, any_vintage=True), now=now)

def sell_out():
    now, shop = timezone.now(), Merchant.objects.get(pk="mch_cave_lormeau")
    withdrawals = [PriceObservation(wine_id, None, now, withdrawn=True) for wine_id in WINES]
    record_observations(merchant=shop, observations=withdrawals, attributes={}, now=now)

def send(price):
    now, shop = timezone.now(), Merchant.objects.get(pk="mch_cave_lormeau")
    for wine_id in WINES:
        record_observations(
            merchant=shop, observations=[PriceObservation(wine_id, Decimal(price), now)], attributes={}, now=now
        )

def finish():
    from alerts.report import waiting
    waiting.PAUSE *= 0
    mail.outbox = []
    names = ("search-index", "alert-matching", "search-alerts", "found-wines", "notification-delivery")
    while run_pending(*names, delayed=True):
        pass
    print("emails:", *sorted(email.subject.partition("$")[2][:2] for email in mail.outbox))
    assert not any("Valserena" in email.body for email in mail.outbox)
"""


def test_a_price_is_reported_once_whichever_release_takes_which_of_its_subscriptions(
    releases: tuple[Release, Release], url: str
) -> None:
    def run(release: Release, steps: str) -> list[str]:
        output = release.manage("shell", "--no-imports", "-c", SEND_AND_WORK + steps)
        return [line for line in output.splitlines() if line.startswith("emails:")]

    before, after = releases
    after.manage("migrate", "-v", "0")
    for release in releases:
        code = release.manage("shell", "-v", "0", "-c", "import alerts; print(alerts.__file__)")
        assert Path(code) == release.folder / "alerts/__init__.py", "each release runs its own code"
    assert run(before, "send(50); finish(); watch(); finish(); send(44)") == ["emails: 55 66", "emails:"]
    assert run(after, "finish(); send(42); finish()") == ["emails: 44 44", "emails:"]
    before.manage("migrate", "-v", "0")  # as when an old host restarts
    run(before, "send(30)")
    run(after, "assert run_pending('alert-matching') == 3")
    assert run(before, "finish(); sell_out(); finish()") == ["emails: 30 30", "emails:"]
    # Each release knows of a sell-out that the other has seen, so the return is no news.
    assert run(after, "send(30); finish(); sell_out(); finish()") == ["emails:", "emails:"]
    assert run(before, "send(30); finish(); send(24); finish()") == ["emails:", "emails: 24 24"]


# Works on the one purchase of the release, whose buyer wants to cancel it.
USE_PURCHASE = """
from django.utils import timezone
from winecellar.purchases import services
from winecellar.purchases.models import Money, Purchase
from winecellar.purchases.selectors import select_owed_refunds
from winecellar.purchases.state_machine import Event

purchase, now = Purchase.objects.get(), timezone.now()

def cancel():
    assert not services.cancel_order(buyer=purchase.buyer, purchase_id=purchase.pk, now=now)

def fail_refund(refund_id):
    purchase.money.create(kind=Money.Kind.RETURNED, amount=1, currency="USD", provider_id=refund_id, at=now)

def resolve():
    services.intervene(purchase_id=purchase.pk, event=Event.RESOLVE, by="1", note="By bank transfer", now=now)

def list_owed():
    return sorted(select_owed_refunds().values_list("provider_id", flat=True))
"""


def use_purchase(release: Release, steps: str) -> str:
    return release.manage("shell", "--no-imports", "-c", USE_PURCHASE + steps)


def test_each_release_knows_which_failed_refunds_the_other_has_paid(
    releases: tuple[Release, Release], url: str
) -> None:
    before, after = releases
    with psycopg.connect(url, autocommit=True) as database:
        database.execute("UPDATE purchases_purchase SET doubt = ''")
    use_purchase(before, "fail_refund('re_10'); resolve(); fail_refund('re_1')")
    after.manage("migrate", "-v", "0")
    assert use_purchase(after, "print(list_owed())") == "['re_1']"

    use_purchase(before, "resolve(); fail_refund('re_2')")
    assert use_purchase(after, "print(list_owed())") == "['re_2']"

    use_purchase(after, "resolve(); fail_refund('re_3')")
    assert use_purchase(before, "print(list_owed())") == "['re_3']"


def test_each_release_sees_a_cancellation_that_the_other_has_taken(releases: tuple[Release, Release], url: str) -> None:
    before, after = releases
    after.manage("migrate", "-v", "0")
    with psycopg.connect(url, autocommit=True) as database:
        logged = database.execute("SELECT at FROM purchases_entry WHERE kind = 'requested'").fetchall()
        assert database.execute("SELECT cancel_requested_at FROM purchases_purchase").fetchall() == logged

        for writer, reader in ((before, after), (after, before)):
            database.execute("UPDATE purchases_purchase SET doubt = ''")  # as a restore by the previous release can
            use_purchase(writer, "assert not purchase.awaits_cancellation; cancel()")
            assert use_purchase(reader, "print(purchase.awaits_cancellation)") == "True"
