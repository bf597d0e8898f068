"""Each alarm reaches the operator and Prometheus with the shipped routes, schedule and thresholds."""

import json
from collections.abc import Callable
from dataclasses import replace
from decimal import Decimal
from io import StringIO

import psycopg
import pytest
from django.core.management import call_command
from django.db import OperationalError, connection, transaction

from jobs import maintenance, scheduled_jobs
from jobs.email import transport
from jobs.errors import RefusedError, TransientError
from jobs.incidents import prometheus
from jobs.incidents.runbooks import all_alarms
from jobs.incidents.selectors import open_incidents
from jobs.incidents.snapshot import read_metrics
from jobs.lib import database
from jobs.management.commands import prometheus_rules
from jobs.messages import NewMessage
from jobs.metrics import postgres
from jobs.metrics.counters import worker_counters
from jobs.models import Breaker, Delivery, Incident, Subscription
from jobs.outbox import publish
from jobs.scheduler import control
from jobs.testing import run_pending
from pricing.feeds import arrivals
from pricing.models import PriceSource
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.flows.watched_site import DAY, HOUR, MINUTE, STEP, site
from tests.helpers import cast, soak
from tests.helpers.catalogues.columns import BRANDS, imported_by_older_release
from tests.helpers.catalogues.importing import csv, row, taken
from tests.helpers.catalogues.stages import _leave_no_stage  # noqa: F401
from tests.helpers.deployment.disks import disk
from tests.helpers.pricing.observed import load_rates
from tests.helpers.purchases import cast as purchases
from tests.helpers.purchases import payouts, restores, webhooks
from tests.helpers.purchases.operators import unclear
from tests.helpers.purchases.provider import provider
from tests.helpers.purchases.shipping import paid
from winecellar.demo.stubs.scripts import PaymentScript
from winecellar.deployment.disk.alarms import record_samples
from winecellar.purchases.models import new_reference

__all__ = ["disk", "provider", "site", "unclear"]
pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.publishes_malformed_events]
SCENARIOS: dict[str, Callable[..., None]] = {}
# The site turns it off: see test_healthy_week.py. test_metric_blind_spots.py opens it with the queue's own defaults.
TURNED_OFF = {"arrivals-stopped"}


def opens(*alarms):
    """Declares a scenario: a function of the running site and pytest's request, after which these alarms are open."""

    def declare(scenario):
        SCENARIOS.update(dict.fromkeys(alarms, scenario))
        return scenario

    return declare


@opens("site-was-off")
def a_power_cut(site, request):
    site.move_clock(HOUR)
    site.step()


@opens("no-worker")
def the_worker_dies(site, request):
    site.running.remove("worker")
    site.run_for(MINUTE)


@opens("scheduler-silent")
def the_scheduler_dies(site, request):
    site.running.remove("scheduler")
    site.run_for(6 * MINUTE, MINUTE)


@opens("watchman-silent")
def the_monitor_dies(site, request):
    site.running.remove("watchman")
    for _ in range(2):
        site.run_for(5 * MINUTE, 5 * MINUTE)
        scheduled_jobs.evaluate_alarms(None)


@opens("subscription-unserved")
def the_worker_is_started_for_one_subscription(site, request):
    site.subscriptions = ["price-history"]
    site.run_for(MINUTE)


@opens("check-failing")
def the_monitor_lacks_a_table(site, request):
    database.execute("ALTER TABLE pricing_shoprhythm RENAME TO renamed")
    try:
        site.run_for(9 * MINUTE, 3 * MINUTE)
    finally:
        database.execute("ALTER TABLE renamed RENAME TO pricing_shoprhythm")


@opens("provider-away")
def the_email_provider_fails(site, request):
    Breaker.objects.create(name="mail", opened_at=site.now, probe_at=site.now + HOUR, last_failed_at=site.now)
    site.run_for(6 * MINUTE, 3 * MINUTE)


@opens("queue-behind")
def a_price_waits(site, request):
    site.stuck = "alert-matching"
    site.publish_prices(1, wines=1)
    site.run_for(3 * MINUTE, MINUTE)


@opens("queue-late")
def a_price_waits_longer(site, request):
    a_price_waits(site, request)
    site.run_for(2 * MINUTE, MINUTE)


@opens("queue-growing")
def more_arrives_than_is_handled(site, request):
    site.pace = 10  # of about 20 for each of the two partitions
    for _ in range(14):
        site.publish_prices(40, wines=40)
        site.run_for(STEP)


@opens("partition-hot")
def one_wine_has_many_prices(site, request):
    site.stuck = "price-history"
    site.publish_prices(858, wines=1)
    site.run_for(3 * MINUTE, MINUTE)


@opens("message-cycling")
def a_price_fails_again_and_again(site, request):
    def fail(*_):
        raise TransientError("try again")

    cast.price("100.00")
    with connection.execute_wrapper(lambda run, sql, *rest: fail() if "pricehistory" in sql else run(sql, *rest)):
        run_pending("price-history", raise_errors=False)
    site.run_for(3 * MINUTE, MINUTE)


@opens("subscription-suspended")
def a_pause_is_forgotten(site, request):
    maintenance.pause(name="search-index")
    site.run_for(2 * HOUR, HOUR)


@opens("type-unknown")
def newer_code_publishes_another_type(site, request):
    site.publish_prices(1, wines=1)
    database.execute("UPDATE jobs_message SET type = 'wine.sold'")
    run_pending("price-history")
    site.run_for(STEP)


@opens("connection-refused")
def a_handler_gets_no_connection(site, request):
    site.stuck = "price-history"
    site.publish_prices(1, wines=1)
    worker_counters.count_refused_connection(Subscription.objects.get(name=site.stuck).pk, "too many connections")
    site.run_for(STEP)


@opens("out-of-space")
def a_handler_meets_a_full_disk(site, request):
    site.stuck = "price-history"
    site.publish_prices(1, wines=1)
    worker_counters.count_full_disk(Subscription.objects.get(name=site.stuck).pk, "wine.price_changed: no space left")
    site.run_for(STEP)


@opens("type-unsubscribed")
def nobody_receives_a_type(site, request):
    with transaction.atomic():
        publish([NewMessage("wine.sold", "wn_1", {})])
    site.run_for(STEP)


@opens("route-not-migrated")
def migrate_is_forgotten(site, request):
    Subscription.objects.filter(name="price-history").update(message_types=[])
    site.run_for(9 * MINUTE, 3 * MINUTE)


def dead_letter_waits_for(site, time):
    with transaction.atomic():
        publish([NewMessage("wine.price_changed", "wn_1", {})])
    run_pending("alert-matching", raise_errors=False)
    site.run_for(time, time)


@opens("dead-letters-waiting")
def a_price_cannot_be_read(site, request):
    dead_letter_waits_for(site, 6 * MINUTE)


@opens("dead-letters-undecided")
def nobody_decides(site, request):
    dead_letter_waits_for(site, 16 * MINUTE)


@opens("dead-letters-overdue")
def nobody_decides_for_days(site, request):
    dead_letter_waits_for(site, 13 * DAY)


@opens("slot-unnoticed")
def the_scheduler_runs_old_code(site, request):
    site.jobs.pop("due-sources")
    site.run_for(20 * MINUTE, 10 * MINUTE)


@opens("clock-was-ahead")
def the_clock_is_a_day_ahead_and_is_corrected(site, request):
    site.move_clock(DAY)
    site.step()
    site.move_clock(-DAY)
    site.run_for(3 * MINUTE, MINUTE)


@opens("job-overdue")
def the_valuation_stays_paused(site, request):
    control.pause(job="value-cellars", by="dora")
    site.run_for(27 * HOUR, 9 * HOUR)


@opens("job-failed")
def the_valuation_fails(site, request):
    site.runs.failing.add("value-cellars")
    site.run_for(DAY, DAY)


@opens("job-stuck")
def a_run_hangs(site, request):
    site.runs.held.add("due-sources")
    site.run_for(15 * MINUTE, 5 * MINUTE)


@opens("job-slow")
def a_run_takes_long(site, request):
    site.run_for(7 * MINUTE, MINUTE)
    site.runs.held.add("purchase-upkeep")
    site.run_for(3 * MINUTE, MINUTE)


@opens("database-away")
def the_database_refuses_connections(site, request):
    def refuse():
        raise OperationalError("connection failed: Connection refused")

    with pytest.MonkeyPatch.context() as outage:
        outage.setattr(database, "now", refuse)
        for _ in range(2):
            site.move_clock(MINUTE)
            with pytest.raises(OperationalError):
                site.monitor.run_once()
    site.monitor.run_once()


@opens("horizon-held")
def a_session_keeps_its_snapshot(site, request):
    parameters = connection.get_connection_params()
    parameters.pop("cursor_factory", None)
    parameters.pop("context", None)
    with psycopg.connect(**parameters) as holder:
        holder.isolation_level = psycopg.IsolationLevel.REPEATABLE_READ
        holder.execute("SELECT 1")
        site.run_for(11 * MINUTE, 11 * MINUTE)


@opens("connections-short", "dead-rows", "notify-queue-filling")
def the_server_is_at_its_limits(site, request):
    """Replaces the server's figures: real ones would take gigabytes, and the connections of other tests."""
    server = postgres.read_server()
    tables = [replace(table, dead=1_000_001) for table in server.tables]
    strained = replace(server, connections=server.max_connections - 1, tables=tables, notify_queue=0.3)
    request.getfixturevalue("monkeypatch").setattr(postgres, "read_server", lambda: strained)
    site.run_for(4 * MINUTE, 2 * MINUTE)


def fill_disk(site, request, percent):
    request.getfixturevalue("disk").used = percent
    record_samples(site.now)
    site.run_for(2 * MINUTE, MINUTE)


@opens("disk-filling")
def the_disk_fills(site, request):
    fill_disk(site, request, 96)


@opens("disk-almost-full")
def the_disk_fills_further(site, request):
    fill_disk(site, request, 99)


@opens("disk-full")
def the_disk_is_full(site, request):
    fill_disk(site, request, 100)


def stop_after_eight_days(site, system):
    for days in range(8, -1, -1):
        arrivals.record_arrival(merchant=cast.merchant(), system=system, now=site.now - days * DAY)
    site.run_for(3 * DAY, 3 * DAY)


@opens("prices-missing")
def a_merchant_stops(site, request):
    stop_after_eight_days(site, arrivals.API)


def webhooks_stop(site, request):
    stop_after_eight_days(site, "shopify")


def a_shop_is_never_read(site, request):
    PriceSource.objects.create(address="https://shop.example", kind="feed", followed_at=site.now)
    site.run_for(4 * DAY, 4 * DAY)


@opens("columns-unclear")
def a_column_is_in_doubt(site, request):
    shop = cast.merchant()
    shop.adds_wines = True
    shop.save()
    imported_by_older_release(shop, BRANDS, brand="")
    taken(shop, BRANDS, hours=(site.now - cast.NOW) / HOUR)
    site.run_for(5 * MINUTE, 5 * MINUTE)


@opens("rates-old")
def nobody_renews_the_rates(site, request):
    load_rates(str(site.now.date()), USD="1.1", GBP="0.85")
    seen = [PriceObservation.of(cast.wine().pk, Decimal(50), "GBP", site.now)]
    record_observations(merchant=cast.merchant(), observations=seen, attributes={}, now=site.now)
    cast.alert(currency="EUR")
    site.run_for(8 * DAY, 8 * DAY)


@opens("purchase-needs-person")
def a_charge_stays_unclear(site, request):
    request.getfixturevalue("unclear")
    site.run_for(STEP)


@opens("purchase-slow")
def a_purchase_is_never_charged(site, request):
    purchases.buy(purchases.buyer(request.getfixturevalue("provider")), purchases.stock())
    site.run_for(2 * HOUR, 2 * HOUR)


@opens("purchase-disputed")
def a_buyer_disputes(site, request):
    provider = request.getfixturevalue("provider")
    purchase = paid(provider)
    purchase.refresh_from_db()
    provider.bank.dispute(purchase.intent_id, "needs_response", None)
    webhooks.send(provider.bank.events[-1])
    site.run_for(STEP)


@opens("seller-paused", "order-unsent")
def the_merchants_address_is_refused(site, request):
    send = transport.send_email

    def refuse_the_merchant(email, **more):
        if email.to == ["orders@merchant.example"]:
            raise RefusedError("unknown mailbox")
        return send(email, **more)

    request.getfixturevalue("monkeypatch").setattr(transport, "send_email", refuse_the_merchant)
    paid(request.getfixturevalue("provider"))
    site.run_for(STEP)


@opens("order-unshipped")
def an_order_is_not_shipped(site, request):
    paid(request.getfixturevalue("provider"))
    site.run_for(8 * DAY, 8 * DAY)


@opens("order-unchecked")
def a_restored_order_is_not_looked_up(site, request):
    purchase = paid(request.getfixturevalue("provider"))
    with restores.lost_in_a_restore():
        purchases.buy(purchase.buyer, purchase.item)
    site.run_for(16 * MINUTE, 16 * MINUTE)


@opens("order-in-doubt")
def a_restore_loses_a_cancellation(site, request):
    purchase = paid(request.getfixturevalue("provider"))
    with restores.lost_in_a_restore():
        restores.compensate(purchase)
    purchases.work()
    site.run_for(STEP)


@opens("payment-without-order")
def a_payment_has_no_order(site, request):
    provider = request.getfixturevalue("provider")
    restores.charge(provider, new_reference())
    webhooks.send(provider.bank.events[-1])
    site.run_for(STEP)


@opens("transfer-unsettled")
def the_provider_skips_a_transfer(site, request):
    provider = request.getfixturevalue("provider")
    provider.script = PaymentScript("confirm: pending")
    payouts.order(provider)
    purchases.work()
    provider.bank.accounts[purchases.ACCOUNT] = "restricted"
    provider.bank.succeed(*provider.bank.intents)
    webhooks.report(provider)
    site.run_for(payouts.LATER, payouts.LATER)


def test_every_alarm_has_a_scenario():
    assert SCENARIOS.keys() == all_alarms().keys() - TURNED_OFF


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.sampled
@pytest.mark.parametrize("alarm", soak.choose(list(SCENARIOS), 12))
def test_an_alarm_opens_by_itself_and_is_reported(site, request, alarm):
    site.step()
    assert not Incident.objects.exists()
    SCENARIOS[alarm](site, request)
    incidents = {each.alarm: each for each in open_incidents()}
    assert alarm in incidents, list(Incident.objects.values_list("alarm", "summary", "opened_at", "cause__alarm"))
    assert str(incidents[alarm]) in [email.subject for email in site.emails]
    if alarm not in prometheus_rules.OUTSIDE_ALARMS:
        series = f'jobs_incident_open_seconds{{alarm="{alarm}"'
        assert series in prometheus_rules.render()
        assert series in exported(site)


@pytest.mark.expensive
@pytest.mark.parametrize("scenario", [webhooks_stop, a_shop_is_never_read])
def test_silent_webhooks_and_a_failing_shop_are_reported_as_missing_prices(site, request, scenario):
    scenario(site, request)
    [incident] = [each for each in open_incidents() if each.alarm == "prices-missing"]
    assert str(incident) in [email.subject for email in site.emails]
    assert f'jobs_incident_open_seconds{{alarm="prices-missing",subject="{incident.subject}"' in exported(site)


@pytest.mark.expensive
def test_a_shop_whose_wines_mostly_get_no_offer_is_reported(site):
    shop = cast.merchant()
    shop.adds_wines = True
    shop.save()
    jeroboams = [row(n, title=f"Domaine Essai Malbec {n} Jeroboam", size="") for n in range(3)]
    taken(shop, csv(*jeroboams), hours=(site.now - cast.NOW) / HOUR)
    site.run_for(5 * MINUTE, 5 * MINUTE)
    [email] = site.emails
    assert (email.subject, "The size is unclear" in email.body) == ("Most wines of Merchant X get no offer", True)
    assert 'jobs_incident_open_seconds{alarm="prices-missing",subject="mch_082 unread"' in exported(site)


def exported(site):
    return prometheus.render_metrics(read_metrics(site.now)).decode()


def status(*arguments):
    output = StringIO()
    with pytest.raises(SystemExit):
        call_command("status", *arguments, stdout=output)
    return output.getvalue()


@pytest.mark.expensive
def test_a_hot_partition_of_two_is_named_everywhere_also_when_it_is_late(site, request):
    site.step()
    one_wine_has_many_prices(site, request)
    [part] = set(Delivery.objects.values_list("part", flat=True))
    name = f"price-history, partition {part}"
    assert [email.subject for email in site.emails] == [f"A partition is hot: {name}"]
    site.run_for(2 * MINUTE, MINUTE)
    assert site.emails[-1].subject == "price-history is late"
    assert f"  hot partition {part}: 858 waiting" in status()
    below_the_problem = status().partition("PAGE  queue-late, price-history: ")[2]
    assert f"\n        partition-hot, {name}: This partition has 858 of the 858" in below_the_problem
    partitions = json.loads(status("--json"))["subscriptions"]["price-history"]["partitions"]
    assert [each["partition"] for each in partitions if each["hot"]] == [part]
    assert f'jobs_incident_open_seconds{{alarm="partition-hot",subject="{name}"' in exported(site)


@pytest.mark.expensive
def test_without_a_worker_the_hot_partition_is_named_as_a_symptom(site):
    site.running.remove("worker")
    site.publish_prices(858, wines=1)
    site.run_for(5 * MINUTE, MINUTE)
    assert [email.subject for email in site.emails] == ["No worker is running"]
    assert open_incidents().get().symptoms.filter(alarm="partition-hot", subject__startswith="alert-matching").exists()
    assert "hot partition" in status()


@pytest.mark.expensive
@pytest.mark.parametrize("pace", [0, 240])
def test_a_burst_over_many_wines_is_never_hot_not_even_at_its_end(site, pace):
    site.pace = pace
    site.publish_prices(2_000, wines=300)
    for _ in range(5):
        site.run_for(MINUTE, MINUTE)
        assert "hot partition" not in status()
    assert not Incident.objects.filter(alarm="partition-hot").exists()


@pytest.mark.expensive
def test_a_backlog_that_falls_too_slowly_is_not_said_to_grow(site):
    site.step()
    site.pace = 10
    site.publish_prices(775, wines=775)
    site.run_for(10 * STEP)
    summaries = Incident.objects.filter(alarm="queue-growing").values_list("summary", flat=True)
    assert summaries
    assert all("Processing them takes" in summary and "The queue shrinks by" in summary for summary in summaries)


@pytest.mark.expensive
def test_a_problem_that_one_check_has_seen_gets_no_duration(site, request):
    site.step()
    a_handler_gets_no_connection(site, request)
    site.stuck = ""
    site.run_for(10 * MINUTE, 5 * MINUTE)
    assert site.emails[-1].subject.startswith("Resolved: ")
    assert "The problem ended at" in site.emails[-1].body
    assert "lasted" not in site.emails[-1].body
