"""A clock that was ahead opens an alarm, and the steps of its runbook bring the site back."""

import re
import shlex
from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from io import StringIO

import pytest
from django.apps import apps
from django.core import mail
from django.core.management import call_command
from django.db import connection, models, transaction

from alerts.models import Digest, EmailPreference
from alerts.services import AlertRequest, create_alert
from jobs.incidents import runbook_pages
from jobs.incidents.selectors import open_incidents
from jobs.lib import database
from jobs.messages import NewMessage
from jobs.models import Delivery, JobRun, ScheduledJob
from jobs.outbox import publish
from jobs.testing import run_pending
from pricing.catalogues.importing import importer
from pricing.following.sources.services import check_now
from pricing.history.rebuilding import compare_with_log
from pricing.models import AnyOffer
from tests.flows.watched_site import DAY, HOUR, MINUTE, ShippedSite, site
from tests.helpers import cast
from tests.helpers.catalogues.stages import OneAfterTheOther
from tests.helpers.cellars.cast import bottle
from tests.helpers.jobs.scheduler.runs import Inline
from tests.helpers.model_shops.products import simple
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.pictures.shop import Shop
from tests.helpers.sources.servers import site as shop_server
from winecellar.cellars.models import Valuation
from winecellar.deployment.doctor.queue import check_processes

__all__ = ["shop_server", "site"]
pytestmark = pytest.mark.slow
TITLE = "The clock was set back, and scheduled jobs have stopped"
REAL_JOBS = {"value-cellars", "weekly-digest", "daily-summaries", "due-sources", "price-drops"}
# Nothing waits for these times. They are only shown, or are replaced at their next use.
HARMLESS = {
    *("alerts_decision.decided_at", "jobs_incident.told_at", "jobs_notice.told_at"),
    *("jobs_message.published_at", "processed_messages.processed_at"),
    *("jobs_census.due", "jobs_census.oldest", "jobs_census.oldest_unreceived", "pricing_fetchhost.day"),
}


def keep_only(site: ShippedSite, names: set[str]) -> None:
    """Retires the other jobs, since planning a month of their slots takes long."""
    ScheduledJob.objects.exclude(name__in=names).update(retired_at=site.now)
    site.jobs = {name: site.jobs[name] for name in names}


def run_ahead(site: ShippedSite, ahead: timedelta) -> None:
    site.move_clock(ahead)
    site.step()
    site.move_clock(-ahead)


def follow_runbook() -> None:
    """Runs the SQL of the page that the admin shows, and then the commands under “Start again”."""
    page = runbook_pages.read("clock-was-ahead")
    with connection.cursor() as cursor:
        for statements in re.findall(r"```sql\n(.*?)```", page, re.DOTALL):
            cursor.execute(statements)
        cursor.execute("DISCARD TEMP")  # as when dbshell ends
    run_commands("4-start-again")


def run_commands(section: str) -> None:
    for command in runbook_pages.first_commands("clock-was-ahead", section).splitlines():
        call_command(*shlex.split(command.partition("manage.py ")[2]), stdout=StringIO(), stderr=StringIO())


def status() -> str:
    output = StringIO()
    with pytest.raises(SystemExit):
        call_command("status", stdout=output)
    return output.getvalue()


def ask_doctor() -> tuple[str, str]:
    [finding] = [each for each in check_processes() if each.check == "schedule"]
    return finding.level, f"{finding.message} {finding.remedy}"


def test_the_alarm_is_sent_once_for_all_jobs_and_status_and_doctor_name_it(site: ShippedSite) -> None:
    site.step()
    run_ahead(site, 2 * HOUR + MINUTE / 2)  # the clock ticks during a step, so whole minutes could be rounded down
    site.run_for(3 * MINUTE, MINUTE)

    assert [email.subject for email in site.emails] == ["The site was off for 2 hours", TITLE]
    assert status().count("PAGE  clock-was-ahead, clock: The database's clock shows") == 1
    level, text = ask_doctor()
    assert level == "fail"
    assert text.startswith("clock-was-ahead: ")
    assert text.endswith("Follow docs/runbooks/clock-was-ahead.md.")


def test_the_reminder_comes_although_the_site_seems_to_be_off_until_the_wrong_time(site: ShippedSite) -> None:
    site.step()
    run_ahead(site, DAY)
    site.run_for(3 * MINUTE, MINUTE)
    site.run_for(HOUR, HOUR)

    assert [TITLE in email.subject for email in site.emails] == [False, True, True]


def test_a_correction_of_a_few_minutes_opens_no_alarm_and_the_jobs_go_on(site: ShippedSite) -> None:
    site.step()
    run_ahead(site, 9 * MINUTE)
    assert "No problems found" in status()
    assert ask_doctor()[0] == "ok"
    site.run_for(10 * MINUTE, 5 * MINUTE)

    assert site.emails == []
    assert JobRun.objects.filter(job="due-sources", outcome="ran", scheduled_for__gt=site.now - MINUTE).exists()


def test_a_clock_that_falls_behind_and_is_corrected_needs_no_repair(site: ShippedSite) -> None:
    site.step()
    site.move_clock(-DAY)
    site.run_for(3 * MINUTE, MINUTE)
    site.move_clock(DAY)
    site.run_for(6 * MINUTE, MINUTE)

    assert [email.subject for email in site.emails] == [TITLE, f"Resolved: {TITLE}"]


def test_a_database_that_is_restored_later_in_another_time_zone_opens_no_such_alarm(site: ShippedSite) -> None:
    site.step()
    site.move_clock(HOUR)
    database.execute("SET TIME ZONE 'America/Los_Angeles'")
    try:
        site.run_for(3 * MINUTE, MINUTE)
        assert "clock-was-ahead" not in status()
    finally:
        database.execute("SET TIME ZONE 'UTC'")
    assert TITLE not in [email.subject for email in site.emails]


def test_the_runbook_frees_a_job_whose_scheduler_was_killed_while_the_clock_was_ahead(site: ShippedSite) -> None:
    keep_only(site, {"value-cellars"})
    site.step()
    site.runs.held.add("value-cellars")
    run_ahead(site, 30 * DAY)
    assert JobRun.objects.filter(outcome="running").exists()
    site.runs.held.clear()

    follow_runbook()
    site.run_for(DAY, DAY)

    assert list(JobRun.objects.values_list("scheduled_for__date", "outcome")) == [(site.now.date(), "ran")]


def test_the_runbook_keeps_the_delays_of_messages(site: ShippedSite) -> None:
    def publish_with_delay(key: str, delay: timedelta) -> None:
        with transaction.atomic():
            publish([NewMessage("send_digest_email", key, {"digest_id": 1})], delay=delay)

    publish_with_delay("before", 60 * DAY)
    site.move_clock(30 * DAY)
    publish_with_delay("at once", timedelta(0))
    publish_with_delay("in an hour", HOUR)
    site.move_clock(-30 * DAY)

    for _ in range(2):
        follow_runbook()

    waits = {each.key: round((each.visible_at - site.now) / HOUR) for each in Delivery.objects.all()}
    assert waits == {"before": 60 * 24, "at once": 0, "in an hour": 1}


def test_the_runbook_frees_the_prices_that_wait_behind_a_message_of_the_wrong_time(site: ShippedSite) -> None:
    site.move_clock(30 * DAY)
    change = cast.price("100.00")
    run_pending()
    with transaction.atomic():
        publish([replace(change, event_id="evt_ahead").as_message()], delay=MINUTE)
    site.move_clock(-30 * DAY)
    cast.price("90.00", minutes=1)
    assert run_pending("price-history") == 0

    follow_runbook()
    site.move_clock(2 * MINUTE)

    assert run_pending("price-history") == 2


class Story:
    """A followed shop with one wine. Alice owns it and gets emails at once, and Bob gets daily summaries."""

    def __init__(self, site: ShippedSite, shop: WooCommerceShop) -> None:
        self.site, self.shop = site, shop
        keep_only(site, REAL_JOBS)
        site.runs, site.pace = Inline(), 0
        shop.follow()
        wine = AnyOffer.objects.get().wine
        bottle(wine)
        EmailPreference.objects.create(user=cast.person("bob"), frequency=EmailPreference.Frequency.DAILY)
        for name in ("alice", "bob"):
            wanted = AlertRequest(target=Decimal(50), currency="USD")
            create_alert(user=cast.person(name), wine=wine, alert_request=wanted, now=site.now)
        run_pending()

    def ask(self, price: int) -> None:
        self.shop.products[0].variants[0].regular = Decimal(price)
        self.shop.publish_list()

    def live(self, time: timedelta) -> None:
        """Lets the time pass, and the scheduler and the worker do all that is due."""
        self.site.run_for(time, time)
        while JobRun.objects.filter(outcome="waiting", due_at__lte=database.now()).exists():
            self.site.step()
        for _ in range(2):  # the report of a list follows it after a pause
            run_pending()
            self.site.move_clock(MINUTE)
        run_pending()


def take_subjects(name: str) -> list[str]:
    taken = [email for email in mail.outbox if email.to == [f"{name}@winecellar.example"]]
    mail.outbox = [email for email in mail.outbox if email not in taken]
    return [email.subject for email in taken]


def find_future_times(site: ShippedSite) -> set[str]:
    """Returns all columns that still have a date of the wrong clock."""
    found = set()
    for model in apps.get_models():
        if getattr(model, "TABLELESS", False):
            continue
        for field in model._meta.concrete_fields:
            is_date = isinstance(field, models.DateField)
            if is_date and model._base_manager.filter(**{f"{field.name}__gt": site.now + DAY}).exists():
                found.add(f"{model._meta.db_table}.{field.column}")
    return found


@pytest.fixture
def story(site: ShippedSite, shop_server: Shop, monkeypatch: pytest.MonkeyPatch) -> Story:
    # Only this connection has the clock that we move.
    monkeypatch.setattr(importer, "Prefetcher", OneAfterTheOther)
    monkeypatch.setattr(connection, "close", lambda: None)
    return Story(site, WooCommerceShop(shop_server, [simple(1, 1, 60)]))


def test_after_the_runbook_nobody_is_told_a_price_that_the_shop_has_raised_meanwhile(
    site: ShippedSite, story: Story
) -> None:
    story.ask(45)
    site.move_clock(30 * DAY)
    site.step()
    check_now(source=story.shop.source)
    run_pending("source-checking", "catalogue-refresh")
    assert story.shop.offers() == story.shop.best_prices()
    site.move_clock(-30 * DAY)
    story.ask(60)
    story.live(DAY)
    mail.outbox.clear()

    follow_runbook()
    site.restart_scheduler()
    site.move_clock(10 * MINUTE)
    run_pending()
    story.live(5 * MINUTE)
    run_commands("5-resume-the-alerts")
    story.live(MINUTE)
    story.live(DAY)

    assert story.shop.offers() == story.shop.best_prices()
    assert take_subjects("alice") + take_subjects("bob") == []


def test_after_the_runbook_each_night_is_valued_once_and_shops_alerts_and_summaries_go_on(
    site: ShippedSite, story: Story
) -> None:
    monday = site.now.date()
    story.live(DAY)

    story.ask(45)
    site.move_clock(30 * DAY)
    site.step()
    story.live(MINUTE)
    story.live(DAY)
    site.move_clock(-31 * DAY)
    assert story.shop.offers() == story.shop.best_prices()
    assert Valuation.objects.filter(day__gt=site.now).exists()
    assert Digest.objects.filter(monday__gt=site.now).exists()

    story.ask(60)
    story.live(3 * MINUTE)
    story.live(DAY)  # nobody reads the alarm before Wednesday
    assert TITLE in [email.subject for email in site.emails]
    assert story.shop.offers() != story.shop.best_prices()
    mail.outbox.clear()

    follow_runbook()
    site.restart_scheduler()
    assert find_future_times(site) - HARMLESS == set()
    with compare_with_log(wines=None) as difference:
        assert not difference.any
    story.live(5 * MINUTE)
    assert story.shop.offers() == story.shop.best_prices()
    run_commands("5-resume-the-alerts")
    story.live(6 * MINUTE)
    assert f"Resolved: {TITLE}" in [email.subject for email in site.emails]

    story.ask(44)  # so close to the emailed $45 that it has to wait for six hours after that email
    story.live(DAY)
    story.live(DAY)
    assert ["$44.00" in subject for subject in take_subjects("alice")] == [True]
    assert len(take_subjects("bob")) == 1
    values = Valuation.objects.filter(cellar__owner=cast.person("alice")).order_by("day").values_list("day", "value")
    assert [((day - monday).days, value) for day, value in values] == [(1, 60), (2, 60), (3, 60), (4, 44)]

    story.live(3 * DAY)
    assert Digest.objects.filter(user=cast.person("alice"), state="sent").get().monday == monday + 7 * DAY
    site.run_for(6 * MINUTE, 6 * MINUTE)
    assert list(open_incidents()) == []
