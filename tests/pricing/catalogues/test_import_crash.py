"""An interrupted import continues, and two workers never import files of one merchant at the same time."""

import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from decimal import Decimal

import pytest
from django.db import connection
from django.utils import timezone

from jobs.errors import LeaseLostError
from jobs.models import Delivery
from pricing.catalogues import leases
from pricing.catalogues.importing import importer
from pricing.catalogues.importing.prefetcher import Prefetcher
from pricing.catalogues.rows import staging
from pricing.listings import recording
from pricing.models import AnyOffer, CatalogueFile, CatalogueRemark
from pricing.names.listed import ListedPrice, read_listing
from tests.faults.crash import Points, sweep
from tests.helpers import cast
from tests.helpers.catalogues.importing import at, counts, csv, go_on, prices, received, row, shelf, stages, taken
from tests.helpers.catalogues.stages import OneAfterTheOther
from tests.helpers.pricing.observed import published
from tests.jobs.model.stage import wait_until

pytestmark = [
    pytest.mark.django_db(transaction=True),
    pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning"),
    pytest.mark.slow,
]
BEFORE = [row(n) for n in range(1, 5)]
AFTER = [row(1, 18), row(2), row(3, "a lot"), "sku-2,too short", row(5)]
EXPECTED = {"changed": 2, "unchanged": 1, "rejected": 1, "unread": 1, "absent": 1, "withdrawn": 1}


def let_the_lease_end():
    CatalogueFile.objects.update(leased_until=timezone.now() - timedelta(seconds=1))


@pytest.mark.sampled
def test_a_crash_at_any_point_counts_each_row_and_publishes_each_change_once(merchant, settings, monkeypatch):
    monkeypatch.setattr(importer, "Prefetcher", OneAfterTheOther)
    settings.CATALOGUE_WINDOW, settings.CATALOGUE_CHUNK = 3, 2
    shelf(5)
    taken(merchant, csv(*BEFORE), smallest_share=50)
    pk = received(merchant, csv(*AFTER), hours=24, absent="withdraw").pk

    def act(_: Points):
        importer.run(file_id=pk, now=at(24))

    def check_after_crash():
        """What is counted as changed, withdrawn or rejected is what is published, at every moment."""
        file = CatalogueFile.objects.get(pk=pk)
        assert len(published()) == len(BEFORE) + file.changed + file.withdrawn + file.rejected
        assert CatalogueRemark.objects.filter(file=file, kind="rejected").count() == file.rejected

    def recover():
        let_the_lease_end()
        go_on(CatalogueFile.objects.get(pk=pk), hours=24)

    def check_end(where):
        file = CatalogueFile.objects.get(pk=pk)
        assert (file.status, counts(file)) == ("done", EXPECTED), where
        assert prices() == {"wn_1": "18.00", "wn_2": "20.00", "wn_5": "20.00"}, where
        assert len(published()) == len(BEFORE) + 4, where
        staging.drop_unused()
        assert stages() == [], where

    sweep(act=act, check_after_crash=check_after_crash, recover=recover, check_end=check_end)


@pytest.mark.parametrize(
    "damage", ["TRUNCATE {}", "ALTER TABLE {} ADD more text"], ids=["crash", "columns of another release"]
)
def test_a_lost_staging_table_is_filled_again_and_the_import_continues(merchant, settings, damage):
    settings.CATALOGUE_WINDOW, settings.CATALOGUE_CHUNK = 2, 2
    shelf(7)
    file = received(merchant, csv(*map(row, range(1, 8))))
    leased, ahead = leases.claim(file_id=file.pk, now=at(0)), Prefetcher()
    while leased.cursor < 4:
        importer.step(leased, ahead, now=at(0))
    ahead.close()
    with connection.cursor() as cursor:
        cursor.execute(damage.format(leased.stage))
    let_the_lease_end()
    assert counts(go_on(file)) == {"changed": 7}
    assert len(published()) == 7


def test_only_one_file_of_a_merchant_is_imported_at_a_time(merchant):
    shelf(1)
    first, second = received(merchant, csv(row(1))), received(merchant, csv(row(1, 18)), hours=1)
    leases.claim(file_id=first.pk, now=at(0))
    for file in (first, second):
        with pytest.raises(leases.ImportRunningError, match=f"File {first.pk} of mch_082 is being imported"):
            importer.run(file_id=file.pk, now=at(1))
    assert published() == []


def test_files_of_two_merchants_are_imported_at_the_same_time(merchant):
    shelf(1)
    first, second = received(merchant, csv(row(1))), received(cast.merchant("083", "Y"), csv(row(1)))
    leases.claim(file_id=first.pk, now=at(0))
    assert counts(go_on(second)) == {"changed": 1}


def test_the_next_file_replaces_an_interrupted_one_after_its_lease(merchant):
    shelf(1)
    first, second = received(merchant, csv(row(1))), received(merchant, csv(row(1, 18)), hours=1)
    leases.claim(file_id=first.pk, now=at(0))
    let_the_lease_end()
    assert counts(go_on(second, hours=1)) == {"changed": 1}
    first.refresh_from_db()
    assert (first.status, first.error) == (
        "refused",
        f"The import was interrupted, and file {second.pk} was imported instead.",
    )
    assert stages() == []


@pytest.mark.parametrize("steps", [0, 1, 2])
def test_a_worker_that_lost_its_lease_writes_nothing(merchant, steps):
    shelf(3)
    file = received(merchant, csv(*map(row, range(1, 4))))
    old, ahead = leases.claim(file_id=file.pk, now=at(0)), Prefetcher()
    for _ in range(steps):
        importer.step(old, ahead, now=at(0))
    let_the_lease_end()
    leases.claim(file_id=file.pk, now=at(0))
    before = CatalogueFile.objects.values().get(), published(), prices()
    with pytest.raises(LeaseLostError):
        while importer.step(old, ahead, now=at(0)):
            pass
    ahead.close()
    assert (CatalogueFile.objects.values().get(), published(), prices()) == before


def test_an_import_that_failed_can_be_retried_immediately(merchant, monkeypatch):
    shelf(1)
    file = received(merchant, csv(row(1)))
    with monkeypatch.context() as broken:
        broken.setattr(recording, "record_prices", lambda **_: 1 / 0)
        with pytest.raises(ZeroDivisionError):
            importer.run(file_id=file.pk, now=at(0))
    other = received(merchant, csv(row(1, 18)), hours=1)
    with pytest.raises(leases.ImportRunningError):  # nor is it forgotten for the next one
        leases.claim(file_id=other.pk, now=at(1))
    assert counts(go_on(file)) == {"changed": 1}


@pytest.mark.soak
def test_imports_and_webhooks_of_the_same_listings_do_not_deadlock(merchant, settings):
    """The webhooks ask for the listings in another order than the file, and for prices of before and after it."""
    settings.CATALOGUE_WINDOW, settings.CATALOGUE_CHUNK = 20, 10
    wines, rounds = 60, 6
    shelf(wines)
    taken(merchant, csv(*map(row, range(1, wines + 1))))
    errors, done = [], threading.Event()

    def webhooks(step):
        turn = 0
        try:
            while not done.is_set() or turn < 3:
                turn += 1
                numbers = [1 + (n * step + turn) % wines for n in range(15)]
                asks = [
                    ListedPrice(
                        f"sku-{n}",
                        read_listing(f"Cuvée {n}", size="75cl", vintage="2019"),
                        Decimal(15 + turn % 9),
                        "USD",
                        at(1 + turn / 50),
                    )
                    for n in dict.fromkeys(numbers)
                ]
                recording.record_prices(merchant=merchant, prices=asks, attributes={}, now=at(1))
        except Exception as error:
            errors.append(error)
        finally:
            connection.close()

    threads = [threading.Thread(target=webhooks, args=(step,)) for step in (7, 53)]
    for thread in threads:
        thread.start()
    try:
        for night in range(1, rounds + 1):
            file = taken(merchant, csv(*(row(n, 20 + (n + night) % 3) for n in range(1, wines + 1))), hours=night)
            assert sum(counts(file).values()) == wines
    finally:
        done.set()
        for thread in threads:
            thread.join(timeout=60)
    assert errors == []
    last = {message["key"]: message for message in published() if message["type"] == "wine.price_changed"}
    current = {offer.wine_id: (offer.price_usd, offer.event_id) for offer in AnyOffer.objects.all()}
    assert {key: (each["body"]["new_price_usd"], each["event_id"]) for key, each in last.items()} == current


def is_lock_awaited():
    waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND datname = current_database()"
    with connection.cursor() as cursor:
        cursor.execute(waiting)
        return cursor.fetchone()[0]


@pytest.mark.parametrize(("hours", "expected", "stands"), [(12, "changed", "20.00"), (25, "stale", "18.00")])
def test_a_feed_price_during_a_comparison_is_not_overwritten(merchant, hours, expected, stands):
    """A feed holds the wine, and the file's comparison waits: of its 20 and the feed's 18 the later must stand."""
    shelf(1)
    data = csv(row(1))
    taken(merchant, data)
    file = received(merchant, data, hours=24)
    has_lock, let_go = threading.Event(), threading.Event()

    def feed():
        from django.db import transaction

        with transaction.atomic():
            listed = read_listing("Cuvée 1", size="75cl", vintage="2019")
            asks = [ListedPrice("sku-1", listed, Decimal("18.00"), "USD", at(hours))]
            recording.record_prices(merchant=merchant, prices=asks, attributes={}, now=at(25))
            has_lock.set()
            let_go.wait()
        connection.close()

    def take():
        importer.run(file_id=file.pk, now=at(24))
        connection.close()

    with ThreadPoolExecutor(2) as threads:
        fed = threads.submit(feed)
        try:
            assert has_lock.wait(60)
            refreshed = threads.submit(take)
            wait_until(is_lock_awaited, "the refresh to wait for the wine")
        finally:
            let_go.set()
        fed.result()
        refreshed.result()
    file.refresh_from_db()
    assert counts(file) == {expected: 1}
    assert prices() == {"wn_1": stands}
    assert not Delivery.objects.filter(subscription__name="catalogue-refresh").exists()
