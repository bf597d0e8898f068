"""Lists the bugs that are planted in the real code, each with the scenario that must detect it.

README.md describes them; `name` is a row of its table. `rule` is the beginning of the expected failure, so that
a mutation that merely breaks a statement's syntax does not count as detected.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any
from uuid import uuid4

import pytest
from django.db import Error as DatabaseError
from django.db import connection, transaction
from django.db.backends.base.base import BaseDatabaseWrapper

from alerts.deliver.email import compose
from jobs import outbox
from jobs.dead_letters import redrive, store
from jobs.messages import Message, dumps
from jobs.queue import Partition, batches, leases, ledger, markers, settle
from jobs.queue.scans import ScanResult
from jobs.worker.partitions import PartitionTracker
from jobs.worker.transactional.executor import BatchExecutor
from pricing import price_rules
from pricing.offers import store as offers_store
from tests.jobs.model import redriving
from tests.jobs.model import scenarios_batches as taking
from tests.jobs.model import scenarios_leases as leasing
from tests.jobs.model import scenarios_pipeline as pipeline
from tests.jobs.model import scenarios_redrive as redrives
from tests.jobs.model.planting import Plant, edit_source, edit_sql, replace_attribute, replace_text

LEDGER = "SELECT %(consumer)s, event_id FROM taken WHERE"
OWN = " AND d.lease_token = h.token"


@dataclass(frozen=True)
class Mutation:
    name: str
    rule: str
    scenario: Callable[[], None]
    plant: Plant


# --- Bugs that need more than an edit --------------------------------------------------------------------------------

# As many queues write it. The subquery may run again for each row it is compared with, and lock further rows.
BY_ARRAY = "d.ctid = ANY (ARRAY(SELECT ctid FROM chosen))"
BY_SUBQUERY = """(d.subscription_id, d.part) = (%(subscription)s, %(part)s) AND d.id IN (
        SELECT id FROM jobs_delivery WHERE (subscription_id, part) = (%(subscription)s, %(part)s)
          AND NOT delayed AND lease_token IS NULL AND visible_at <= clock_timestamp()
        LIMIT %(batch)s FOR UPDATE SKIP LOCKED)"""


def _all(*plants: Plant) -> Plant:
    def plant(patch: pytest.MonkeyPatch) -> None:
        for one in plants:
            one(patch)

    return plant


def _by_a_cursor(self: PartitionTracker, partition: Partition, scan: ScanResult, *, claimed: int, **_: object) -> bool:
    if claimed and scan.first_id is not None:
        self._state(partition).low_water_mark = scan.first_id + claimed
    return claimed > 0


STAGE = '__import__("tests.jobs.model.stage", fromlist=["stage"])'
EFFECT = "self._call_handler(fresh)"
FRESH = "fresh = messages if batch.fresh is None else first_of_each(messages, batch.fresh)"


def _dead_letter_in_two(*, delete_first: bool) -> Callable[..., int | None]:
    """Splits the statement into two that commit separately. The row is kept in memory between them."""
    insert = replace_text(settle.DEAD_LETTER, "DELETE FROM jobs_delivery d", "SELECT * FROM kept d").replace(
        "    RETURNING *\n", ""
    )

    def dead_letter(hold: settle.HeldDeliveries, consumer: str, failed: dict[Message, settle.DeadLetterDetails]) -> int:
        [(message, details)] = failed.items()
        parameters = {
            **hold.partition._asdict(),
            "ids": [message.id],
            "token": hold.token,
            "consumer": consumer,
            "rows": dumps({message.id: {"this_attempt": message.receive_count, **settle._as_row(details)}}),
        }
        where = "WHERE subscription_id = %(subscription)s AND part = %(part)s AND id = ANY (%(ids)s)"
        with connection.cursor() as cursor:
            cursor.execute("DROP TABLE IF EXISTS kept")
            cursor.execute(f"CREATE TEMPORARY TABLE kept AS SELECT * FROM jobs_delivery {where}", parameters)
            for sql in (f"DELETE FROM jobs_delivery {where}", insert)[:: 1 if delete_first else -1]:
                cursor.execute(sql, parameters)
                connection.connection.commit()
            cursor.execute("DROP TABLE kept")
        return 1

    return dead_letter


def _write_after_commit(*statement: Any) -> None:
    transaction.on_commit(lambda: write_messages(*statement))


write_messages = outbox.write_messages
READ_WITHOUT_LOCK = offers_store.LOCK_OFFERS.replace(
    "pricing_lock_offers(%(merchant)s, %(wines)s, %(private)s)",
    """(SELECT wine.id AS wine_id, name, vintage, vintage_unknown, offer FROM pricing_wine wine
        LEFT JOIN pricing_anyoffer offer ON wine_id = wine.id AND merchant_id = %(merchant)s
        WHERE wine.id = ANY (%(wines)s)) unlocked""",
)


def _commit_unheard(self: BaseDatabaseWrapper) -> None:
    """Reports success for each COMMIT, whatever the server responds."""
    try:
        commit(self)
    except DatabaseError:
        self.connection.rollback()


commit = BaseDatabaseWrapper._commit  # type: ignore[attr-defined]


def _in_redrive(*edits: tuple[str, str]) -> Plant:
    def plant(patch: pytest.MonkeyPatch) -> None:
        text = redriving.REDRIVE
        for old, new in edits:
            text = replace_text(text, old, new)
        patch.setattr(redriving, "REDRIVE", text)

    return plant


# The real redrive sends only events that are not in the ledger. This one sends all and removes them from the ledger.
KNOWN = f"WHERE NOT EXISTS {ledger.row_of('l.subscription_name', 'l.event_id')}"
FORGOTTEN = """forgotten AS (
    DELETE FROM processed_messages p USING chosen
    WHERE (p.consumer_name, p.event_id) = (chosen.subscription_name, chosen.event_id)
),
corrected AS ("""


# Splits a step into two transactions: the first half commits early.
SEND = "    sent, partitions = settle.redrive(bodies)\n"
COMMITTED = "    connection.connection.commit()\n"
MARK_SENT = "    store.save_outcomes(run.pk, dict.fromkeys(bodies, RedriveOutcome.SENT.value), superseded=set())\n"


# --- The table ----------------------------------------------------------------------------------------------------

MUTATIONS = [
    # Batches
    Mutation(
        "partition taken without its lock",
        "I8",
        taking.no_worker_waits_for_a_locked_partition,
        edit_sql(batches, "FOR UPDATE SKIP LOCKED", "", "LOCK"),
    ),
    Mutation(
        "batch continues although some of its deliveries are gone",
        "I5",
        taking.a_batch_with_missing_deliveries_is_not_applied,
        edit_source(BatchExecutor, "_handle", "if batch.missing:", "if False:"),
    ),
    Mutation(
        "head check ignoring rows in backoff",
        "I5",
        taking.a_key_in_backoff_waits_as_a_whole,
        edit_sql(batches, "WHERE due AND behind IS NULL", "WHERE due", "TAKE"),
    ),
    Mutation(
        "crash that counts no receive",
        "I7",
        taking.a_message_that_kills_its_workers_is_dead_lettered,
        edit_sql(
            markers, "SET receive_count = d.receive_count + 1", "SET receive_count = d.receive_count", "COUNT_CRASH"
        ),
    ),
    Mutation(
        "failure taken for a crash",
        "I7",
        taking.a_failure_is_not_taken_for_a_crash,
        edit_source(BatchExecutor, "_recover", "markers.clear(batch.partition)", "pass"),
    ),
    Mutation(
        "suspects taken together",
        "I7",
        taking.messages_of_a_crashed_batch_return_one_by_one,
        edit_sql(batches, "min(id) FILTER (WHERE crashes > 0) AS suspect", "NULL::bigint AS suspect", "TAKE"),
    ),
    Mutation(
        "suspect taken beside other consumers",
        "I7",
        taking.a_suspect_waits_for_a_consumer_that_is_alone,
        edit_sql(batches, "AND crashes <= %(suspect_crashes)s", "AND %(suspect_crashes)s > 0", "TAKE"),
    ),
    # One transaction
    Mutation(
        "ledger and deletion committed before the effect",
        "I1",
        taking.a_worker_may_die_at_any_statement,
        edit_source(
            BatchExecutor,
            "_handle",
            EFFECT,
            "(transaction.get_connection().connection.commit(), self.handler(fresh))",
        ),
    ),
    Mutation(
        "effect committed before the ledger and the deletion",
        "I3",
        taking.a_worker_may_die_at_any_statement,
        edit_source(BatchExecutor, "_handle", EFFECT, f"{STAGE}.in_other_session(lambda: self.handler(fresh))"),
    ),
    Mutation(
        "ledger row written before the effect",
        "I1",
        taking.a_worker_may_die_at_any_statement,
        _all(
            edit_sql(batches, LEDGER, f"{LEDGER} false AND", "TAKE"),
            edit_source(
                BatchExecutor,
                "_handle",
                FRESH,
                f"fresh = first_of_each(messages, {STAGE}.write_ledger_separately(self.route.name, messages))",
            ),
        ),
    ),
    Mutation(
        "no ledger row",
        "I3",
        taking.an_event_delivered_twice_takes_effect_once,
        edit_sql(batches, LEDGER, f"{LEDGER} false AND", "TAKE"),
    ),
    Mutation(
        "ledger keyed by message only",
        "I1",
        taking.each_subscription_applies_an_event_once,
        edit_sql(
            batches,
            "SELECT %(consumer)s, event_id FROM taken",
            "SELECT left(%(consumer)s, 0), event_id FROM taken",
            "TAKE",
        ),
    ),
    Mutation(
        "dead-lettering as two transactions, delete first",
        "I1",
        taking.a_worker_may_die_at_any_statement,
        replace_attribute(settle, "dead_letter", _dead_letter_in_two(delete_first=True)),
    ),
    Mutation(
        "dead-lettering as two transactions, insert first",
        "I1",
        taking.a_worker_may_die_at_any_statement,
        replace_attribute(settle, "dead_letter", _dead_letter_in_two(delete_first=False)),
    ),
    # Leases
    Mutation(
        "claim without SKIP LOCKED",
        "I8",
        leasing.a_claim_does_not_wait_for_an_acknowledgement,
        edit_sql(leases, "FOR UPDATE SKIP LOCKED", "FOR UPDATE", "CLAIM"),
    ),
    Mutation(
        "claim by a subquery instead of an array",
        "I6",
        leasing.a_claim_takes_no_more_than_its_batch_whatever_the_planner_does,
        edit_sql(leases, BY_ARRAY, BY_SUBQUERY, "CLAIM"),
    ),
    Mutation(
        "claim without receive_count + 1",
        "I7",
        leasing.five_silent_workers_use_up_a_message,
        edit_sql(leases, "receive_count = d.receive_count + 1", "receive_count = d.receive_count", "CLAIM"),
    ),
    Mutation(
        "suspects claimed together",
        "I7",
        leasing.messages_of_an_expired_lease_return_one_by_one,
        edit_sql(leases, "WHEN 0 THEN lease_token IS NULL", "WHEN 0 THEN TRUE", "CLAIM"),
    ),
    Mutation(
        "suspect of two crashes claimed beside other consumers",
        "I7",
        leasing.a_suspect_of_two_crashes_waits_for_an_isolated_consumer,
        edit_sql(leases, "AND receive_count <= %(suspect_crashes)s", "AND %(suspect_crashes)s > 0", "CLAIM"),
    ),
    Mutation(
        "reclaim by the worker's clock",
        "I6",
        leasing.a_worker_whose_clock_is_wrong_takes_no_live_lease,
        edit_sql(
            leases,
            "visible_at <= clock_timestamp()\n",
            "visible_at <= clock_timestamp() + interval '1 hour'\n",
            "CLAIM",
        ),
    ),
    Mutation(
        "lease by now() instead of clock_timestamp()",
        "I6",
        leasing.a_lease_taken_late_in_a_long_transaction_is_a_whole_one,
        edit_sql(leases, "SET visible_at = clock_timestamp()", "SET visible_at = now()", "CLAIM"),
    ),
    Mutation(
        "renewal by now() instead of clock_timestamp()",
        "I6",
        leasing.a_renewal_late_in_a_long_transaction_is_a_whole_one,
        edit_sql(leases, "SET visible_at = clock_timestamp()", "SET visible_at = now()", "RENEW"),
    ),
    Mutation(
        "backoff by now() instead of clock_timestamp()",
        "I7",
        leasing.a_wait_set_late_in_a_long_transaction_is_a_whole_one,
        edit_sql(settle, "SET visible_at = clock_timestamp()", "SET visible_at = now()", "REQUEUE"),
    ),
    Mutation(
        "delay by now() instead of clock_timestamp()",
        "I7",
        pipeline.a_delay_counts_from_when_it_was_published,
        edit_sql(outbox, "clock_timestamp() + %(delay)s", "now() + %(delay)s", "INSERT_MESSAGES"),
    ),
    Mutation(
        "ack without token",
        "I6",
        leasing.a_sleepers_ack_touches_nothing,
        edit_sql(leases, " AND lease_token = (%(tokens)s::jsonb ->> id::text)::bigint", "", "ACK"),
    ),
    Mutation(
        "requeue without token",
        "I6",
        leasing.a_sleepers_requeue_touches_nothing,
        edit_sql(settle, "ELSE d.lease_token = %(token)s END", "ELSE TRUE END", "REQUEUE"),
    ),
    Mutation(
        "renewal without token",
        "I6",
        leasing.a_sleepers_renewal_touches_nothing,
        edit_sql(leases, "AND lease_token = (%(tokens)s::jsonb ->> id::text)::bigint", "", "RENEW"),
    ),
    Mutation(
        "dead-lettering without token",
        "I6",
        leasing.a_sleepers_dead_lettering_touches_nothing,
        edit_sql(settle, "ELSE d.lease_token = %(token)s END", "ELSE TRUE END", "DEAD_LETTER"),
    ),
    # Publishing
    Mutation(
        "outbox insert via on_commit",
        "I2",
        pipeline.a_change_and_its_message_exist_together,
        replace_attribute(outbox, "write_messages", _write_after_commit),
    ),
    Mutation(
        "202 sent before COMMIT",
        "I1",
        pipeline.only_committed_prices_are_accepted,
        replace_attribute(BaseDatabaseWrapper, "_commit", _commit_unheard),
    ),
    # The low-water mark
    Mutation(
        "low-water mark not gated by the snapshot",
        "I5",
        taking.a_late_commit_keeps_its_keys_order,
        edit_source(PartitionTracker, "record_scan", "scan.xmin >= state.candidate[1]", "True"),
    ),
    Mutation(
        "low-water mark gated by the snapshot's xmax",
        "I5",
        taking.the_newest_transaction_is_not_overtaken_when_it_drew_its_id_first,
        edit_sql(
            batches,
            "CASE WHEN batch.count > 0 THEN pg_current_xact_id()::text::bigint END",
            "pg_snapshot_xmax(pg_current_snapshot())::text::bigint",
            "TAKE",
        ),
    ),
    Mutation(
        "low-water mark above the ids drawn before the lock",
        "I5",
        taking.a_publisher_that_begins_between_lock_and_scan_is_not_overtaken,
        edit_source(batches, "take", 'min(found["first_id"], newest_id + 1)', 'found["first_id"]'),
    ),
    Mutation(
        "id-cursor reader",
        "I5",
        taking.a_late_commit_keeps_its_keys_order,
        replace_attribute(PartitionTracker, "record_scan", _by_a_cursor),
    ),
    Mutation(
        "low-water mark that never moves",
        "I8",
        taking.the_mark_moves_on_all_the_same,
        edit_source(
            PartitionTracker,
            "record_scan",
            "state.low_water_mark = max(state.low_water_mark, min(state.candidate[0], scan.first_id))",
            "pass",
        ),
    ),
    Mutation(
        "sequence drawn before the lock",
        "I5",
        pipeline.prices_of_one_wine_draw_their_ids_one_after_another,
        replace_attribute(offers_store, "LOCK_OFFERS", READ_WITHOUT_LOCK),
    ),
    # Redrive
    Mutation(
        "redrive that clears the ledger",
        "I3",
        taking.a_redrive_of_what_was_applied_changes_nothing,
        _in_redrive(
            (
                "\nINSERT INTO jobs_delivery",
                ", forgotten AS (DELETE FROM processed_messages p USING jobs_deadletter l"
                " WHERE l.id = %(letter)s AND (p.consumer_name, p.event_id) = (l.subscription_name, l.event_id))"
                "\nINSERT INTO jobs_delivery",
            )
        ),
    ),
    Mutation(
        "redrive that keeps the old count",
        "I7",
        taking.a_redriven_message_has_all_its_receives_again,
        _in_redrive(("event_id, key)", "event_id, key, receive_count)"), ("key\nFROM", "key, receive_count\nFROM")),
    ),
    Mutation(
        "redrive that reuses the delivery's id",
        "I1",
        taking.a_redriven_message_is_seen_by_every_worker,
        _in_redrive(
            ("(subscription_id,", "(id, subscription_id,"), ("SELECT subscription_id,", "SELECT 1, subscription_id,")
        ),
    ),
    # The redrive that operators use, over queue.redrive
    Mutation(
        "operators' redrive clears the ledger",
        "I3",
        redrives.a_dead_letter_whose_event_was_applied_meanwhile_changes_nothing,
        _all(edit_sql(settle, KNOWN, "", "REDRIVE"), edit_sql(settle, "corrected AS (\n", f"{FORGOTTEN}\n", "REDRIVE")),
    ),
    Mutation(
        "operators' redrive does not ask the ledger",
        "I3",
        redrives.a_dead_letter_whose_event_was_applied_meanwhile_changes_nothing,
        edit_sql(settle, KNOWN, "", "REDRIVE"),
    ),
    Mutation(
        "operators' redrive keeps the old count",
        "I7",
        redrives.a_redriven_dead_letter_has_all_its_receives_again,
        _all(
            edit_sql(settle, "l.attributes, s.id", "l.attributes, l.receive_count, s.id", "REDRIVE"),
            edit_sql(settle, "chosen.attributes,\n", "chosen.attributes, chosen.receive_count,\n", "REDRIVE"),
            edit_sql(settle, "key, priority)", "key, priority, receive_count)", "REDRIVE"),
            edit_sql(settle, "\n    FROM routed ORDER BY", ", receive_count\n    FROM routed ORDER BY", "REDRIVE"),
        ),
    ),
    Mutation(
        "decided dead letters are redriven again",
        "I7",
        redrives.a_dead_letter_is_decided_only_once,
        edit_source(store, "lock_dead_letters", "(selection, scope)", "(selection, ActionScope(only_undecided=False))"),
    ),
    Mutation(
        "redrive forgets what it has sent",
        "I7",
        redrives.a_dead_letter_is_sent_once_however_many_steps_there_are,
        edit_source(
            redrive, "_send", "store.save_outcomes(run.pk, outcomes, superseded=superseded & bodies.keys())", "pass"
        ),
    ),
    Mutation(
        "two steps of a redrive at once",
        "I7",
        redrives.a_dead_letter_is_sent_once_by_two_steps_at_once,
        _all(
            edit_source(redrive, "step", "select_for_update(skip_locked=True).", ""),
            edit_source(store, "lock_queued", " FOR NO KEY UPDATE", ""),
        ),
    ),
    Mutation(
        "redrive as two transactions, mark first",
        "I1",
        redrives.a_redrive_survives_a_crash_at_any_statement,
        edit_source(redrive, "_send", SEND, MARK_SENT + COMMITTED + SEND),
    ),
    Mutation(
        "redrive as two transactions, delivery first",
        "I7",
        redrives.a_redrive_survives_a_crash_at_any_statement,
        edit_source(redrive, "_send", SEND, SEND + COMMITTED),
    ),
    # Before and after the queue
    Mutation(
        "stale guard off by the equals sign",
        "I5",
        pipeline.of_two_prices_with_one_time_the_first_stays,
        edit_source(price_rules, "decide", "<= offer.seen_at", "< offer.seen_at"),
    ),
    Mutation(
        "email key per attempt instead of per notification",
        "I3",
        pipeline.each_try_of_a_mail_has_the_same_message_id,
        replace_attribute(compose, "message_id", lambda notification: f"<{uuid4()}@winecellar.example>"),
    ),
]
