"""After an edit, emails, pushes and summaries name and count only the wines of the alert as it is now."""

import re
from contextlib import nullcontext
from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from types import SimpleNamespace
from uuid import uuid4

import pytest
from django.core import mail
from django.utils import timezone

from alerts import edits, services
from alerts.decide import engine
from alerts.deliver.channels import apprise_services
from alerts.deliver.channels import services as channels
from alerts.deliver.digest import generate, surplus
from alerts.deliver.email import handler as email_handler
from alerts.eligibility import EmailRoute
from alerts.matching import reports
from alerts.models import Alert, AlertMatch, Digest, Notification, ReportDraft
from alerts.report import drafts
from alerts.saved_search import SavedSearch
from alerts.services import AlertRequest
from alerts.views.selectors import get_log
from jobs.email.transport import SENT
from jobs.models import LoggedMessage
from jobs.queue.message_log import find_messages
from jobs.testing import run_pending
from pricing.models import Wine
from tests.helpers.alerts import digests
from tests.helpers.alerts.market import ask, set_rates
from tests.helpers.alerts.summaries import subscriber
from tests.helpers.cast import person
from tests.helpers.jobs.consumers import turn
from tests.helpers.jobs.sessions import Open, elsewhere
from tests.helpers.searches.shops import bottle, emails, end_offer, lines, send_list, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
BEFORE_REPORTS = ("price-history", "search-index", "search-alerts", "alert-matching")
BEFORE_EMAILS = (*BEFORE_REPORTS, "found-wines")


@pytest.fixture(autouse=True)
def _small_parts(db, monkeypatch):
    set_rates()
    monkeypatch.setattr(drafts, "PART_SIZE", 20)
    monkeypatch.setattr(drafts, "ROWS_AT_ONCE", 20)


def list_wines(**counts):
    """Lists so many vintages of each name for £60, and returns them by name."""
    wines = {}
    for name, count in counts.items():
        wines[name] = [bottle(name.title(), 2000 + number) for number in range(count)]
        send_list(dict.fromkeys(wines[name], 60))
    assert emails() == []
    return wines


def reduce(wines, **prices):
    """Lets the shop send one list with a new price for all vintages of each name."""
    send_list({wine: price for name, price in prices.items() for wine in wines[name]})


def edit(alert, **changes):
    alert.refresh_from_db()
    services.change_alert(alert=alert, alert_request=replace(AlertRequest.of(alert), **changes), now=timezone.now())


def let_report_wait():
    run_pending(*BEFORE_REPORTS)
    assert Notification.objects.exclude(report_after=None).exists()


def draft_half():
    let_report_wait()
    assert turn("found-wines", reports.report)
    assert ReportDraft.objects.exists()


def let_email_wait():
    assert emails(*BEFORE_EMAILS) == []
    assert not Notification.objects.exclude(report_after=None).exists()


def names(email):
    return {line.split()[0] for line in lines(email)}


def count(email):
    more = re.search(r"and (\d+) more", email.subject)
    return 1 + int(more[1]) if more else 1


def summarize(sent):
    return sorted((sorted(names(email)), count(email)) for email in sent)


def list_weekly_lines():
    later = timezone.now() + timedelta(minutes=1)
    assert digests.make(slot=later, now=later) == 1
    return sorted(line["name"] for line in Digest.objects.get().facts["fired"])


STAGES = [let_report_wait, draft_half, let_email_wait]


@pytest.mark.cases(2)
@pytest.mark.parametrize("target", [50, None])
@pytest.mark.parametrize("stage", STAGES)
def test_a_changed_search_reports_its_new_wines_and_none_of_the_cheaper_old_ones(stage, target):
    wines = list_wines(chablis=14, malbec=12)
    alert = watch("", target, filters={"shop": "shop"})
    emails()
    reduce(wines, chablis=25, malbec=40)
    stage()

    edit(alert, search=SavedSearch("malbec"))
    emails(*BEFORE_EMAILS)  # the check comes before the old email leaves
    assert summarize(emails()) == [(["Malbec"], 12)]


@pytest.mark.cases(1)
@pytest.mark.parametrize("stage", STAGES)
def test_a_new_name_changes_nothing(stage):
    wines = list_wines(chablis=14, malbec=12)
    alert = watch("", 50)
    emails()
    reduce(wines, chablis=25, malbec=40)
    stage()

    edit(alert, name="Cheap wines")
    assert summarize(emails()) == [(["Chablis"], 26)]


@pytest.mark.cases(2)
@pytest.mark.parametrize("stage", STAGES)
@pytest.mark.parametrize("how", ["edited", "deleted"])
def test_the_email_of_a_persons_other_searches_counts_only_their_wines_and_each_once(stage, how):
    wines = list_wines(barolo=13, chablis=14, malbec=12)
    broad = watch("", 50)
    watch("barolo", 50)
    watch("barolo", 45)
    watch("malbec", 50)
    emails()
    reduce(wines, barolo=40, chablis=25, malbec=40)
    stage()

    if how == "edited":
        edit(broad, search=SavedSearch("rioja"))
    else:
        services.delete_alert(alert=broad, now=timezone.now())
    assert summarize(emails()) == [(["Barolo", "Malbec"], 25)]


def test_a_stored_draft_without_groups_counts_all_its_wines():
    wines = list_wines(barolo=13, chablis=14, malbec=12)
    watch("", 50)
    watch("barolo", 50)
    emails()
    reduce(wines, barolo=40, chablis=25, malbec=40)
    draft_half()

    ReportDraft.objects.update(wine_groups=[])  # as `migrate` leaves it
    assert [count(email) for email in emails()] == [39]


def test_an_email_that_the_mail_server_refuses_during_the_edit_is_not_sent_later():
    wines = list_wines(chablis=2, malbec=2)
    alert = watch("", 50)
    emails()
    reduce(wines, chablis=25, malbec=40)
    let_email_wait()
    [command] = find_messages([LoggedMessage.objects.get(body__has_key="also").event_id])
    assert email_handler.prepare([command]) != [None]

    edit(alert, search=SavedSearch("malbec"))
    email_handler.on_failure(command)
    emails(*BEFORE_EMAILS)
    assert summarize(emails()) == [(["Malbec"], 2)]


@pytest.mark.parametrize("subscription", ["alert-matching", "search-alerts"])
def test_a_search_that_is_edited_while_matching_waits_for_its_lock_gets_none_of_its_old_wines(
    subscription, monkeypatch
):
    alert = watch("", 50)
    emails()
    wines = {"chablis": [bottle("Chablis")], "malbec": [bottle("Malbec")]}
    if subscription == "alert-matching":
        emails()
    reduce(wines, chablis=25, malbec=40)
    run_pending("price-history", "search-index")
    lock_alerts = engine.lock_alerts

    def edit_first(*arguments, **options):
        monkeypatch.setattr(engine, "lock_alerts", lock_alerts)
        edit(alert, search=SavedSearch("malbec"))
        return lock_alerts(*arguments, **options)

    monkeypatch.setattr(engine, "lock_alerts", edit_first)
    monkeypatch.setattr(engine, "pipelined", nullcontext)  # the edit needs its row counts
    run_pending(subscription)
    assert summarize(emails()) == [(["Malbec"], 1)]


def list_vintages(count):
    vintages = list_wines(barolo=count)["barolo"]
    Wine.objects.update(family_id=uuid4())
    return vintages


@pytest.mark.cases(2)
@pytest.mark.parametrize("stage", STAGES)
@pytest.mark.parametrize("coverage", ["any_vintage", "similar_wine_ids"])
def test_an_alert_that_loses_its_other_wines_reports_only_its_own(stage, coverage):
    *others, own = list_vintages(22)
    wide = {"any_vintage": True, "similar_wine_ids": [wine.pk for wine in others]}
    narrow = {"any_vintage": False, "similar_wine_ids": []}
    alert = ask(50, of=own, currency="GBP", **{coverage: wide[coverage]})
    emails()
    send_list({**dict.fromkeys(others, 25), own: 40})
    stage()

    edit(alert, **{coverage: narrow[coverage]})
    [email] = emails()
    assert email.subject.startswith("Barolo 2021 is £40.00 at")


@pytest.mark.cases(1)
@pytest.mark.parametrize("stage", STAGES)
def test_a_ticked_wine_that_a_long_report_has_left_out_is_named_once_the_others_are_unticked(stage):
    *dropped, kept, own = list_vintages(22)
    alert = ask(50, of=own, currency="GBP", similar_wine_ids=[wine.pk for wine in (*dropped, kept)])
    emails()
    send_list({**dict.fromkeys(dropped, 25), kept: 39, own: 40})
    stage()

    edit(alert, similar_wine_ids=[kept.pk])
    [email] = emails()
    assert email.subject == "Barolo 2020 is £39.00, and 1 more wine"


def test_an_alert_that_loses_wines_after_its_email_does_not_repeat_it():
    dropped, kept, own = list_vintages(3)
    alert = ask(50, of=own, currency="GBP", similar_wine_ids=[dropped.pk, kept.pk])
    send_list({dropped: 25, kept: 30, own: 40})
    assert summarize(emails()) == [(["Barolo"], 3)]

    edit(alert, similar_wine_ids=[kept.pk])
    assert emails() == []


@pytest.mark.parametrize("stage", [let_report_wait, let_email_wait])
def test_unticking_a_wine_whose_email_waits_sends_nothing_and_keeps_the_others_in_the_digest(stage):
    dropped, kept, own = list_vintages(3)
    alert = ask(50, of=own, currency="GBP", similar_wine_ids=[dropped.pk, kept.pk])
    send_list({kept: 30, own: 40})
    assert summarize(emails()) == [(["Barolo"], 2)]
    send_list({dropped: 25, kept: 31})
    stage()

    edit(alert, similar_wine_ids=[kept.pk])
    assert emails() == []
    assert list_weekly_lines() == ["Barolo 2001", "Barolo 2002"]


@pytest.mark.cases(2)
@pytest.mark.parametrize("has_long_search", [False, True])
@pytest.mark.parametrize("is_search", [False, True])
def test_a_waiting_drop_without_a_price_survives_a_small_second_step_and_an_edit(is_search, has_long_search):
    subscriber("daily")
    wines = list_wines(chablis=1, malbec=1, barolo=11)
    [chablis], [malbec] = wines["chablis"], wines["malbec"]
    if has_long_search:  # the report only counts one of its wines
        watch("barolo", 50)
    if is_search:
        alert = watch("malbec or chablis")
    else:
        alert = ask(of=malbec, currency="GBP", kind=Alert.Kind.ANY, similar_wine_ids=[chablis.pk])
    emails()
    for price in (40, 39):
        reduce(wines, chablis=price, malbec=price, barolo=45)
        emails()

    edit(alert, search=SavedSearch("malbec") if is_search else None, similar_wine_ids=[])
    emails()
    create_summary()
    assert wines_in(read_summary()) - {"Barolo"} == {"Malbec"}


def test_an_alert_that_gains_a_cheaper_vintage_while_its_email_waits_reports_each_wine_once():
    other, own = list_vintages(2)
    alert = ask(50, of=own, currency="GBP")
    emails()
    send_list({other: 25, own: 40})
    let_email_wait()

    edit(alert, any_vintage=True)
    named = [line[:18] for email in emails() for line in lines(email)]
    assert sorted(named) == ["Barolo 2000 £25.00", "Barolo 2001 £40.00"]


@pytest.mark.parametrize("stage", [let_report_wait, let_email_wait])
def test_an_alert_that_gains_wines_still_sends_the_waiting_email_once(stage):
    other, own = list_vintages(2)
    alert = ask(50, of=own, currency="GBP")
    emails()
    send_list({other: 55, own: 40})
    stage()

    edit(alert, any_vintage=True)
    assert [lines(email)[0][:18] for email in emails()] == ["Barolo 2001 £40.00"]


def fail_to_send():
    [command] = find_messages([LoggedMessage.objects.get(body__has_key="notification_id").event_id])
    assert email_handler.prepare([command]) != [None]
    email_handler.on_failure(command)


@pytest.mark.cases(1)
@pytest.mark.parametrize("has_other_search", [False, True])
def test_wines_that_a_report_has_left_out_are_named_although_one_of_its_prices_has_risen(has_other_search):
    *dropped, kept, own = list_vintages(14)
    [malbec] = list_wines(malbec=1)["malbec"]
    alert = ask(50, of=own, currency="GBP", similar_wine_ids=[wine.pk for wine in (*dropped, kept)])
    if has_other_search:
        watch("malbec", 50)
    emails()
    send_list({**dict.fromkeys(dropped, 25), kept: 39, own: 40, malbec: 45})
    let_email_wait()
    send_list({dropped[0]: 60})
    emails(*BEFORE_EMAILS)
    fail_to_send()

    edit(alert, similar_wine_ids=[kept.pk])
    named = [line[:18] for email in emails() for line in lines(email) if line.startswith("Barolo")]
    assert named == ["Barolo 2012 £39.00", "Barolo 2013 £40.00"]


def test_the_unsent_email_about_an_unticked_wine_begins_no_cooldown(settings):
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    dropped, own = list_vintages(2)
    alert = ask(50, of=own, currency="GBP", similar_wine_ids=[dropped.pk])
    emails()
    send_list({dropped: 25})
    let_email_wait()

    edit(alert, similar_wine_ids=[])
    assert emails() == []
    send_list({own: 45})
    assert [lines(email)[0][:18] for email in emails()] == ["Barolo 2001 £45.00"]


@pytest.mark.django_db(transaction=True)
def test_an_edit_holds_no_notification_while_it_waits_for_the_worker_that_sends_them(monkeypatch):
    wines = list_wines(chablis=3)
    alert = watch("", 50)
    emails()
    reduce(wines, chablis=25)
    let_email_wait()
    first_id, middle_id, last_id = Notification.objects.order_by("pk").values_list("pk", flat=True)

    def lock(*ids):
        return list(Notification.objects.filter(pk__in=ids).select_for_update(nowait=True))

    with elsewhere() as worker:
        sending = Open(worker, lambda: lock(middle_id))

        def finish_sending(_seconds):
            worker.run(lambda: lock(first_id, last_id))
            sending.end()

        monkeypatch.setattr(edits, "time", SimpleNamespace(sleep=finish_sending))
        edit(alert, search=SavedSearch("malbec"))
    assert emails() == []


KINDS = {
    "price": {"target": 50},
    "percent": {"kind": Alert.Kind.PERCENT, "percent": Decimal(10)},
    "low": {"kind": Alert.Kind.LOW},
    "any": {"kind": Alert.Kind.ANY},
}


@pytest.mark.cases(6)
@pytest.mark.parametrize("stage", [let_report_wait, let_email_wait])
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(("target", "expected"), [(45, 1), (30, 0)])
def test_an_alert_for_one_bottle_sends_one_email_if_its_new_price_is_met_and_else_none(stage, kind, target, expected):
    other, own = list_vintages(2)
    alert = ask(of=own, currency="GBP", **KINDS[kind])
    emails()
    send_list({other: 55, own: 40})
    stage()

    edit(alert, kind=Alert.Kind.THRESHOLD, target=Decimal(target))
    emails(*BEFORE_EMAILS)
    assert [email.subject.partition(", ")[2] for email in emails()] == ["below your £45.00"] * expected


@pytest.fixture
def pushes(monkeypatch):
    received = []
    monkeypatch.setattr(apprise_services, "send", lambda _, title, text: received.append((title, text)))
    channels.add_service(user_id=person().pk, address="ntfy://my-wines", now=timezone.now())
    return received


def test_unticking_the_last_wine_sends_a_waiting_push_and_does_not_repeat_its_email(pushes, settings):
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    dropped, own = list_vintages(2)
    alert = ask(50, of=own, currency="GBP", similar_wine_ids=[dropped.pk])
    send_list({own: 40})
    assert len(emails()) == 1

    edit(alert, similar_wine_ids=[])
    assert emails() == []
    run_pending("channel-delivery")
    assert [title[:21] for title, _ in pushes] == ["Barolo 2001 is £40.00"]


@pytest.mark.cases(1)
@pytest.mark.parametrize("stage", STAGES)
def test_a_push_names_and_counts_only_the_wines_of_the_alerts_as_they_are_now(stage, pushes):
    wines = list_wines(barolo=13, chablis=14, malbec=12)
    alert = watch("chablis", 50)
    watch("barolo or malbec", 50)
    emails()
    reduce(wines, barolo=40, chablis=25, malbec=41)
    stage()

    edit(alert, search=SavedSearch("rioja"))
    emails()
    run_pending("channel-delivery")
    [(title, text)] = pushes
    assert title.startswith("Barolo")
    assert "also found 24 more wines" in text


def test_unticking_a_wine_does_not_repeat_a_long_email_whose_push_waits(pushes):
    *others, own = list_vintages(13)
    alert = ask(50, of=own, currency="GBP", similar_wine_ids=[wine.pk for wine in others])
    emails()
    send_list(dict.fromkeys([*others, own], 40))
    assert len(emails()) == 1

    edit(alert, similar_wine_ids=[wine.pk for wine in others[1:]])
    assert emails() == []


def test_a_wine_that_was_pushed_stays_in_the_waiting_summary_when_its_alert_gains_a_cheaper_one(pushes):
    subscriber("daily")
    other, own = list_vintages(2)
    alert = ask(50, of=own, currency="GBP")
    emails()
    send_list({own: 40})
    emails()
    run_pending("channel-delivery")
    assert len(pushes) == 1

    edit(alert, any_vintage=True)
    emails()
    send_list({other: 25})
    emails()
    create_summary()
    assert sorted(line["name"] for line in Digest.objects.get().facts["fired"]) == ["Barolo 2000", "Barolo 2001"]


def create_summary():
    generate.settle_surplus(Notification.objects.all(), digests.fenced)
    with digests.fenced():
        assert generate.create_summaries([person().pk], day=timezone.now().date(), now=timezone.now()) == 1


def read_summary():
    run_pending("digest-delivery")
    [summary] = mail.outbox
    return summary


def wines_in(summary):
    return set(re.findall(r"Barolo|Chablis|Malbec", summary.body))


def test_a_summary_has_only_the_wines_of_a_search_as_it_is_now():
    subscriber("daily")
    wines = list_wines(chablis=3, malbec=2)
    alert = watch("", 50)
    reduce(wines, chablis=25, malbec=40)
    assert emails() == []

    edit(alert, search=SavedSearch("malbec"))
    assert emails() == []
    create_summary()
    assert wines_in(read_summary()) == {"Malbec"}
    assert Digest.objects.get().facts["fired_count"] == 2


def test_a_summary_that_waits_for_the_mail_server_no_longer_counts_the_wines_of_an_edited_search(monkeypatch):
    monkeypatch.setattr(surplus, "NOTIFICATIONS_PER_SUMMARY", 4)
    subscriber("daily")
    wines = list_wines(barolo=5, chablis=6)
    alert = watch("chablis", 50)
    watch("barolo", 50)
    reduce(wines, barolo=40, chablis=25)
    assert emails() == []
    create_summary()
    assert Digest.objects.get().facts["fired_count"] == 11

    edit(alert, search=SavedSearch("rioja"))
    assert wines_in(read_summary()) == {"Barolo"}
    assert Digest.objects.get().facts["fired_count"] == 5


def test_the_weekly_digest_does_not_repeat_what_a_search_had_emailed_before_its_edit():
    wines = list_wines(chablis=1, malbec=1)
    alert = watch("", 50)
    reduce(wines, chablis=25, malbec=40)
    emails()
    edit(alert, search=SavedSearch("malbec"))
    emails()
    assert list_weekly_lines() == ["Malbec 2000"]


def test_an_alert_that_gains_its_first_further_wine_while_the_mail_server_takes_its_email_does_not_repeat_it():
    _, own = list_vintages(2)
    alert = ask(50, of=own, currency="GBP")
    emails()
    send_list({own: 40})
    let_email_wait()
    [command] = find_messages([LoggedMessage.objects.get(body__has_key="notification_id").event_id])
    assert email_handler.prepare([command]) != [None]

    edit(alert, any_vintage=True)
    email_handler.record([(command, SENT)])
    assert emails() == []


def test_an_alert_that_gains_its_first_further_wine_measures_a_drop_in_the_shops_currency():
    _, own = list_vintages(2)
    alert = ask(55, of=own, currency="EUR")
    send_list({own: 40})
    assert len(emails()) == 1

    edit(alert, any_vintage=True)
    set_rates(GBP="0.95")
    for price, expected in ((39, 0), (38, 1)):
        send_list({own: price})
        assert len(emails()) == expected


@pytest.mark.parametrize("is_retired", [False, True])
def test_an_alert_that_loses_its_last_further_wine_measures_from_the_price_of_its_own(is_retired):
    other, own = list_vintages(2)
    alert = ask(55, of=own, currency="EUR", any_vintage=True)
    for wine, price in ((own, 40), (other, 25)):
        send_list({wine: price})
        assert len(emails()) == 1
    if is_retired:
        Wine.objects.filter(pk=other.pk).update(retired_at=timezone.now())

    edit(alert, any_vintage=False)
    set_rates(GBP="0.95")
    for price, expected in ((39, 0), (38, 1)):
        send_list({own: price})
        assert len(emails()) == expected


@pytest.mark.parametrize("had_any_vintage", [False, True])
def test_a_tick_keeps_a_rise_that_the_history_does_not_have_yet(had_any_vintage):
    without_history = ("alert-matching", "found-wines", "notification-delivery")
    _, own = list_vintages(2)
    alert = ask(50, of=own, currency="GBP", any_vintage=had_any_vintage)
    send_list({own: 45})
    assert len(emails()) == 1
    send_list({own: 60})
    assert emails(*without_history) == []

    end_offer(own)
    edit(alert, any_vintage=not had_any_vintage)
    assert emails(*without_history) == []
    send_list({own: 45})
    assert len(emails(*without_history)) == 1


@pytest.mark.parametrize("had_any_vintage", [False, True])
def test_a_tick_keeps_the_time_at_which_news_that_was_held_back_is_due(had_any_vintage):
    _, own = list_vintages(2)
    alert = ask(50, of=own, currency="GBP", any_vintage=had_any_vintage)
    assert emails() == []
    tomorrow = timezone.now() + timedelta(days=1)
    Alert.objects.update(snoozed_until=tomorrow)
    send_list({own: 45})
    assert emails() == []

    edit(alert, any_vintage=not had_any_vintage)
    memory = Alert.objects.get() if had_any_vintage else AlertMatch.objects.get(wine=own)
    assert memory.recheck_at == tomorrow


def test_a_stored_alert_whose_memory_is_still_in_its_row_keeps_it_when_it_loses_its_further_wines():
    _, own = list_vintages(2)
    alert = ask(50, of=own, currency="GBP")
    send_list({own: 40})
    assert len(emails()) == 1
    services.pause(alert=alert, now=timezone.now())
    Alert.objects.update(vintage_name="any")

    edit(alert, any_vintage=False)
    services.resume(alert=alert, now=timezone.now())
    assert emails() == []


def test_an_alert_whose_own_wine_was_met_without_an_email_reports_it_when_it_loses_the_others():
    other, own = list_vintages(2)
    send_list({own: 45, other: 40})
    alert = ask(50, of=own, currency="GBP", any_vintage=True)
    emails()
    Notification.objects.filter(vintage=None).delete()
    AlertMatch.objects.filter(wine=own).update(price=None, last_notified_at=None, reported_at=None)

    edit(alert, any_vintage=False)
    [email] = emails()
    assert "£45.00" in email.subject


def test_the_history_of_an_alert_keeps_its_reasons_when_it_loses_its_further_wines():
    other, own = list_vintages(2)
    send_list({own: 45, other: 40})
    alert = ask(50, of=own, currency="GBP", any_vintage=True)
    emails()

    edit(alert, any_vintage=False)
    emails()
    reasons = [entry.reason for entry in get_log(alert, EmailRoute.IMMEDIATE) if entry.notification]
    assert len(reasons) == 2
    assert all(reasons)
