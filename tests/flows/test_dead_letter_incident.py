"""An incident, from the alarm to the redrive: a broken feed adapter publishes 341 malformed events."""

from collections import Counter
from datetime import timedelta
from decimal import Decimal
from typing import Any

import pytest
from django.db import connection, transaction
from django.utils import timezone

from alerts.models import Notification
from jobs.dead_letters import dry_run, redrive, selectors, services, store
from jobs.dead_letters.advice import advise
from jobs.dead_letters.filters import Selection, siblings
from jobs.dead_letters.services import ActionRefusedError, ConfirmationNeededError
from jobs.incidents import monitor
from jobs.models import DeadLetter, Delivery, Incident
from jobs.models.dead_letters import AuditEntry, DeadLetterDecision, Redrive
from jobs.testing import run_pending
from pricing.models import AnyOffer, PriceHistory, Wine
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.helpers.cast import alert, merchant
from winecellar.demo.incident.broken_release import MESSAGES, publish_broken_events

pytestmark = [
    pytest.mark.django_db(transaction=True),
    pytest.mark.publishes_malformed_events,
    pytest.mark.promise,
    pytest.mark.slow,
]
ON_CALL = {"by": "price-pipeline on-call", "note": "feed adapter 4.1 dropped new_price_usd; 4.2 is deployed"}


FEW = 25


@pytest.fixture
def malformed(settings: Any, request: pytest.FixtureRequest) -> list[str]:
    """Publishes the events of the broken release, 341 or a few, and dead-letters them. Returns their ids."""
    settings.RETRY_BACKOFF_BASE = timedelta(hours=10)
    event_ids = publish_broken_events(merchant(), count=getattr(request, "param", FEW))
    run_pending("price-history", raise_errors=False)
    return event_ids


HISTORY = Selection(subscription="price-history")


def finish(run: Redrive | None, *subscriptions: str, steps: int = 200) -> Redrive:
    """Runs the redrive and the workers in turns until the redrive has ended, without waiting between its batches."""
    assert run is not None
    for _ in range(steps):
        if not redrive.step(run.pk).more:
            run.refresh_from_db()
            return run
        run_pending(*subscriptions or ["price-history"], raise_errors=False)
        Redrive.objects.filter(pk=run.pk).update(next_at=timezone.now() - timedelta(seconds=1))
    raise AssertionError(f"not at its end after {steps} steps: {Redrive.objects.get(pk=run.pk).counts}")


@pytest.mark.parametrize("malformed", [41, pytest.param(MESSAGES, marks=pytest.mark.soak)], indirect=True)
def test_the_dead_letters_of_a_broken_feed_are_detected_diagnosed_decided_and_redriven(malformed: list[str]) -> None:
    count = len(malformed)
    # Detect: nobody has looked for a quarter of an hour.
    assert monitor.evaluate(timezone.now() + timedelta(minutes=16))
    opened = {i.alarm: i for i in Incident.objects.filter(subject="price-history")}
    assert set(opened) == {"dead-letters-waiting", "dead-letters-undecided"}
    assert f"{count} dead letters" in opened["dead-letters-undecided"].summary

    # Diagnose, without consuming: body, reason, receive count, siblings, the raw body.
    [group] = store.load_groups(now=timezone.now())
    assert (group.count, group.waiting, group.some_origins, sum(group.spark)) == (count, count, ["mch_082"], count)
    dead_letter = DeadLetter.objects.get(event_id=malformed[30])
    assert dead_letter.receive_count == 1
    assert dead_letter.reason == "new_price_usd required; currency 'USD ' not ISO-4217"
    details = selectors.load_details(dead_letter, now=timezone.now())
    assert {f.name: f.wrong for f in details.fields if f.wrong} == {
        "new_price_usd": "missing",
        "currency": "not 'USD'",
    }
    assert details.siblings_open == count, "it and all others: an incident about a release, not about a message"
    assert details.raw is not None
    assert '"price": 154.0' in details.raw.text
    assert DeadLetter.objects.count() == count

    # Decide: as they are all would fail again; from their raw bodies all but three pass.
    near = siblings("mch_082", dead_letter.dead_lettered_at, timedelta(minutes=20))
    as_is = dry_run.check_selection(near, kind=DeadLetterDecision.REDRIVE, now=timezone.now())
    assert (as_is.total, as_is.sendable) == (count, 0)
    readapted = dry_run.check_selection(near, kind=DeadLetterDecision.READAPT, now=timezone.now())
    assert readapted.summary == (
        f"{count - 3} of {count} can be sent. {readapted.caveat} "
        "3 would fail again: 2 because the request has no price for this wine, "
        "and 1 because the original request has been deleted."
    )

    # The three are known before the redrive.
    lost = Selection(ids=tuple(DeadLetter.objects.filter(event_id__in=malformed[:3]).values_list("pk", flat=True)))
    advice = advise(lost)
    assert advice.recommended == services.ACTIONS["discard"]
    assert advice.problem == (
        "2 because the request has no price for this wine, and 1 because the original request has been deleted"
    )
    assert advice.loss == (
        "Current prices are not affected, but price-history will miss these changes. The merchant does not have to "
        "send them again: later prices are processed as usual."
    )

    # Redrive: a row of history for each, and the three wait with their reason.
    run = finish(
        services.redrive(selection=near, kind=DeadLetterDecision.READAPT, now=timezone.now(), **ON_CALL).redrive
    )
    assert (run.state, run.counts) == (Redrive.State.DONE, {"applied": count - 3, "refused": 3})
    assert PriceHistory.objects.count() == count - 3
    assert set(PriceHistory.objects.values_list("event_id", flat=True)) == set(malformed[3:])
    waiting = DeadLetter.objects.filter(waits_from__isnull=False)
    assert Counter(waiting.values_list("note", flat=True)) == {
        "the request has no price for this wine": 2,
        "the original request has been deleted": 1,
    }
    acts = AuditEntry.objects.filter(dead_letter_ids__contains=[dead_letter.pk], action="readapt")
    assert {act.by for act in acts} == {"price-pipeline on-call"}


def test_after_a_discard_the_merchant_need_not_send_the_price_again(malformed: list[str]) -> None:
    services.discard(selection=HISTORY, now=timezone.now(), **ON_CALL)
    offer = AnyOffer.objects.get(event_id=malformed[0])
    for price, verdict, recorded in ((offer.price_usd, "unchanged", []), (Decimal("149.00"), "applied", [149])):
        sent = PriceObservation.of(offer.wine_id, price, "USD", timezone.now())
        [result] = record_observations(merchant=offer.merchant, observations=[sent], attributes={}, now=timezone.now())
        run_pending("price-history", raise_errors=False)
        assert result.verdict == verdict
        assert list(PriceHistory.objects.values_list("price_usd", flat=True)) == recorded


def test_a_redrive_sends_the_missing_email_once(malformed: list[str]) -> None:
    wine = Wine.objects.get(pk="wn_7020")
    waiting = alert("160.00", wine=wine)
    run_pending("alert-matching", raise_errors=False)
    both = Selection(event_id=malformed[20])
    assert dry_run.check_selection(both, kind=DeadLetterDecision.READAPT, now=timezone.now()).subscriptions == {
        "price-history": 1,
        "alert-matching": 1,
    }
    run = services.redrive(selection=both, kind=DeadLetterDecision.READAPT, now=timezone.now(), **ON_CALL).redrive
    finish(run, "price-history", "alert-matching")
    assert [n.event_id for n in Notification.objects.filter(alert=waiting)] == [malformed[20]]
    assert PriceHistory.objects.filter(event_id=malformed[20]).count() == 1, "each consumer got its own, once"


def test_a_redrive_before_the_fix_is_refused_and_re_adapting_is_offered(malformed: list[str]) -> None:
    with pytest.raises(services.UselessRedriveError, match="25 would fail again: new_price_usd required"):
        services.redrive(selection=HISTORY, kind=DeadLetterDecision.REDRIVE, now=timezone.now(), **ON_CALL)
    helpful = services.alternatives(HISTORY, kind=DeadLetterDecision.REDRIVE)
    assert [action.name for action in helpful] == ["readapt", "discard", "quarantine"]
    assert DeadLetter.objects.filter(waits_from__isnull=False).count() == FEW
    assert not Delivery.objects.filter(subscription__name="price-history").exists()


def test_the_redrive_subscription_runs_a_redrive_in_the_background(malformed: list[str], settings: Any) -> None:
    services.redrive(
        selection=Selection(
            ids=tuple(DeadLetter.objects.filter(event_id__in=malformed[10:15]).values_list("pk", flat=True))
        ),
        kind=DeadLetterDecision.READAPT,
        now=timezone.now(),
        **ON_CALL,
    )
    for _ in range(20):
        run_pending("dead-letter-redrive", "price-history", raise_errors=False)
        with connection.cursor() as cursor:
            cursor.execute("UPDATE jobs_delivery SET visible_at = clock_timestamp()")
    run = Redrive.objects.get()
    assert (run.state, run.counts) == (Redrive.State.DONE, {"applied": 5})


def test_dead_letters_that_the_ledger_has_as_applied_are_suppressed(malformed: list[str]) -> None:
    with connection.cursor() as cursor:
        cursor.execute("INSERT INTO processed_messages VALUES ('price-history', %s)", [malformed[15]])
    one = Selection(event_id=malformed[15])
    assert dry_run.check_selection(one, kind=DeadLetterDecision.READAPT, now=timezone.now()).in_ledger == 1
    run = finish(
        services.redrive(selection=one, kind=DeadLetterDecision.READAPT, now=timezone.now(), **ON_CALL).redrive
    )
    assert run.counts == {"suppressed": 1}
    assert not PriceHistory.objects.exists()


def test_repeated_and_competing_decisions_have_one_effect(malformed: list[str]) -> None:
    first = services.redrive(selection=HISTORY, kind=DeadLetterDecision.READAPT, now=timezone.now(), **ON_CALL)
    again = services.redrive(selection=HISTORY, kind=DeadLetterDecision.READAPT, now=timezone.now(), **ON_CALL)
    other = services.discard(selection=HISTORY, by="somebody else", note="noise", now=timezone.now())
    assert (len(first.ids), len(again.ids), len(other.ids)) == (FEW, 0, 0)
    finish(first.redrive)
    finish(first.redrive)
    assert PriceHistory.objects.count() == FEW - 3
    assert Redrive.objects.count() == 1


def test_the_unsent_dead_letters_of_a_stopped_redrive_are_undecided_again(malformed: list[str]) -> None:
    run = services.redrive(selection=HISTORY, kind=DeadLetterDecision.READAPT, now=timezone.now(), **ON_CALL).redrive
    assert run is not None
    redrive.step(run.pk)
    assert services.stop(redrive_id=run.pk, now=timezone.now(), **ON_CALL)
    assert not services.stop(redrive_id=run.pk, now=timezone.now(), **ON_CALL), "the second click finds it stopping"
    run = finish(run)
    assert run.state == Redrive.State.STOPPED
    assert "15 not reached before the stop" in run.progress
    refused = run.counts.get("refused", 0)
    assert DeadLetter.objects.filter(waits_from__isnull=False).count() == 15 + refused
    assert PriceHistory.objects.count() == 10 - refused


def test_dead_letters_older_than_the_ledger_need_a_confirmation(malformed: list[str]) -> None:
    old = DeadLetter.objects.filter(event_id__in=malformed[10:12])
    old.update(published_at=timezone.now() - timedelta(days=8))
    selection = Selection(ids=tuple(old.values_list("pk", flat=True)))
    assert dry_run.check_selection(selection, kind=DeadLetterDecision.READAPT, now=timezone.now()).old == 2
    with pytest.raises(ConfirmationNeededError, match="2 of these messages are older than 7 days"):
        services.redrive(selection=selection, kind=DeadLetterDecision.READAPT, now=timezone.now(), **ON_CALL)
    assert old.filter(waits_from__isnull=False).count() == 2, "nothing was decided"
    services.redrive(
        selection=selection, kind=DeadLetterDecision.READAPT, told="support, by phone", now=timezone.now(), **ON_CALL
    )
    entry = AuditEntry.objects.filter(dead_letter_ids__contains=list(selection.ids), action="readapt").get()
    assert entry.details["told"] == "support, by phone"


def test_superseded_dead_letters_are_counted_and_can_be_discarded(malformed: list[str]) -> None:
    AnyOffer.objects.filter(wine="wn_7020").update(occurred_at=timezone.now(), event_id="evt_newer")
    chosen = Selection(ids=tuple(DeadLetter.objects.filter(event_id__in=malformed[20:22]).values_list("pk", flat=True)))
    assert dry_run.check_selection(chosen, kind=DeadLetterDecision.READAPT, now=timezone.now()).superseded == 1
    done = services.discard_superseded(selection=chosen, now=timezone.now(), **ON_CALL)
    assert (len(done.ids), done.left_out) == (1, 1)
    assert DeadLetter.objects.get(event_id=malformed[20]).decision == DeadLetterDecision.SUPERSEDED
    assert DeadLetter.objects.get(event_id=malformed[21]).decision == ""
    AnyOffer.objects.filter(wine="wn_7021").update(occurred_at=timezone.now(), event_id="evt_newer")
    run = finish(
        services.redrive(selection=chosen, kind=DeadLetterDecision.READAPT, now=timezone.now(), **ON_CALL).redrive
    )
    assert run.counts == {"older": 1}, "it is history now, and was told apart"


def test_discarding_superseded_dead_letters_of_a_filter_without_dead_letters_changes_no_others(
    malformed: list[str],
) -> None:
    AnyOffer.objects.update(occurred_at=timezone.now(), event_id="evt_newer")
    done = services.discard_superseded(selection=Selection(origin="mch_other"), now=timezone.now(), **ON_CALL)
    assert done.ids == []
    assert not DeadLetter.objects.exclude(decision="").exists()


def test_a_rebuild_of_the_price_history_counts_each_redriven_price_once(malformed: list[str]) -> None:
    from jobs.queue.message_log import applied_messages

    finish(services.redrive(selection=HISTORY, kind=DeadLetterDecision.READAPT, now=timezone.now(), **ON_CALL).redrive)
    with applied_messages("price-history", None) as count:
        assert count == FEW - 3
    with applied_messages("alert-matching", None) as count:
        assert count == 0


def test_decisions_need_a_name_a_reason_and_a_filter(malformed: list[str]) -> None:
    now = timezone.now()
    with pytest.raises(ActionRefusedError, match="note: give a reason"):
        services.discard(selection=HISTORY, by="x", note=" ", now=now)
    with pytest.raises(ActionRefusedError, match="by: give your name"):
        services.discard(selection=HISTORY, by="", note="n", now=now)
    with pytest.raises(ActionRefusedError, match="Select dead letters"):
        services.discard(selection=Selection(decision="open", up_to=10**9), by="x", note="n", now=now)
    with pytest.raises(ActionRefusedError, match="has passed"):
        services.quarantine(selection=HISTORY, wake_at=now - timedelta(days=1), by="x", note="n", now=now)
    assert not DeadLetter.objects.exclude(decision="").exists()


def test_quarantined_dead_letters_raise_no_alarm_until_their_date(malformed: list[str]) -> None:
    now = timezone.now()
    services.quarantine(selection=HISTORY, wake_at=now + timedelta(days=3), now=now, **ON_CALL)
    monitor.evaluate(now + timedelta(days=2))
    assert not Incident.objects.filter(alarm="dead-letters-undecided").exists()
    monitor.evaluate(now + timedelta(days=3, minutes=16))
    assert Incident.objects.filter(alarm="dead-letters-undecided", subject="price-history").exists()


def test_the_owner_of_the_audit_log_cannot_change_it(malformed: list[str]) -> None:
    services.comment(selection=Selection(event_id=malformed[0]), now=timezone.now(), **ON_CALL)
    before = AuditEntry.objects.count()
    for sql in (
        "UPDATE jobs_audit SET note = ''",
        "DELETE FROM jobs_audit",
        "TRUNCATE jobs_audit",
        "SET LOCAL session_replication_role = replica; DELETE FROM jobs_audit",
    ):
        with pytest.raises(Exception, match="append-only"), transaction.atomic(), connection.cursor() as cursor:
            cursor.execute(sql)
    assert AuditEntry.objects.count() == before
