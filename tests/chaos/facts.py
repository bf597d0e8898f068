"""Reads the final state of a run from the database and the logs of both providers, for checks.py."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

import psycopg

from alerts.deliver.email.compose import message_id
from alerts.events import SEND_ALERT_EMAIL, SEND_WINE_LIST_EMAIL
from alerts.models import Notification
from jobs.email.message_ids import stable_message_id
from jobs.models import LoggedMessage
from tests.chaos.checks import AcceptedMail, Effect, FinalDeadLetter, FinalState, LoggedRow
from tests.chaos.sales import FinalPurchase, Movement, SalesState, Stock
from tests.chaos.steady import Call, SteadyState, TaskNote, Wait
from winecellar.purchases.payments.minor_units import from_minor_units

Rows = Callable[[str], list[tuple]]
LEFT = "SELECT s.name, count(*) FROM jobs_delivery d JOIN jobs_subscription s ON s.id = d.subscription_id GROUP BY 1"
# Without earlier prices, each price event adds a row to the history.
EFFECTS = {
    "price-history": "SELECT event_id, wine_id, NULL FROM pricing_pricehistory ORDER BY id",
    "chaos-strict": "SELECT event_id, key, seq FROM chaos_effect WHERE key NOT IN ('nap', 'steady') ORDER BY id",
    "chaos-outside": "SELECT event_id, event_id, seq FROM chaos_effect WHERE key = 'steady' ORDER BY id",
    "chaos-naps": "SELECT event_id, event_id, seq FROM chaos_effect WHERE key = 'nap' ORDER BY id",
}
WAITS = """
SELECT replace(consumer_name, 'chaos-prompt', 'steady'), event_id, extract(epoch FROM published_at)::float8,
       extract(epoch FROM processed_at)::float8
FROM processed_messages JOIN jobs_message USING (event_id) WHERE consumer_name LIKE 'chaos-prompt-_'
"""
TASK_ERRORS = """
SELECT event_id, ARRAY(SELECT split_part(e ->> 'exception_class_path', '.', -1) FROM jsonb_array_elements(errors) e)
FROM jobs_task_result
"""
DEAD_LETTERS = """
SELECT id, subscription_name, event_id, cause, error_class, receive_count, failures, outcome FROM jobs_deadletter
"""
PURCHASES = """
SELECT p.id, p.reference, p.token, p.item_id, p.quantity, p.amount, p.currency, p.state,
    p.buyer_id IS NOT NULL, coalesce((
        SELECT json_agg(json_build_array(e.came_from, e.state) ORDER BY e.id) FROM purchases_entry e
        WHERE e.purchase_id = p.id AND e.came_from <> ''), '[]'), p.shipped_at IS NOT NULL,
    p.dispute = 'lost', p.shipped_at IS NULL AND p.arrived_at IS NULL,
    CASE WHEN p.seller_account <> '' THEN p.commission END
FROM purchases_purchase p ORDER BY p.id
"""
MONEY = """
SELECT m.kind, p.reference, m.amount, m.currency FROM purchases_money m JOIN purchases_purchase p ON p.id = purchase_id
"""
SALES_MAILS = """
SELECT p.reference, m.kind, m.state, m.nonce
FROM (
    SELECT id, purchase_id, kind, state, nonce FROM purchases_purchasemail
    UNION ALL SELECT id, purchase_id, kind, replace(state, 'queued', 'replaced'), nonce FROM chaos_replaced_mail
) m JOIN purchases_purchase p ON p.id = purchase_id ORDER BY m.id
"""
DECISIONS = "SELECT by, (details->>'purchase_id')::bigint, action FROM jobs_audit WHERE action LIKE 'purchase-%'"


def read_final_state(session: psycopg.Connection, mails: Path, money: Path, stock: Mapping[int, int]) -> FinalState:
    """`mails`, `money`: the providers' logs. `stock`: the number of bottles at the start."""

    def rows(sql: str) -> list[tuple]:
        return session.execute(sql).fetchall()

    types = {name: set(types) for name, types in rows("SELECT name, message_types FROM jobs_subscription")}
    ledger: dict[str, set[str]] = {name: set() for name in types}
    with session.transaction(), session.cursor("ledger") as cursor:
        cursor.itersize = 20_000
        cursor.execute("SELECT consumer_name, event_id FROM processed_messages")
        for name, event_id in cursor:
            ledger.setdefault(name, set()).add(event_id)
    took = taken(mails)
    sold = _sales(rows, took, money, stock)
    return FinalState(
        log={
            event_id: LoggedRow(*rest) for event_id, *rest in rows("SELECT event_id, id, type, key FROM jobs_message")
        },
        types=types,
        ledger=ledger,
        effects={name: [Effect(*row) for row in rows(sql)] for name, sql in EFFECTS.items()},
        dead_letters=[
            FinalDeadLetter(*row[:6], tuple((each["receive"], each["error_class"]) for each in row[6]), row[7])
            for row in rows(DEAD_LETTERS)
        ],
        mail_keys=mail_keys() | {sales_key(ref, kind, nonce): state for ref, kind, state, nonce in rows(SALES_MAILS)},
        mails=took,
        audit=[(by, tuple(ids)) for by, ids in rows("SELECT by, letter_ids FROM jobs_audit WHERE action = 'redrive'")],
        offers={
            (merchant, wine): f"{price:.2f}"
            for merchant, wine, price in rows("SELECT merchant_id, wine_id, price_usd FROM pricing_offer")
        },
        alerts={id_ for (id_,) in rows("SELECT id FROM alerts_alert")},
        people={id_ for (id_,) in rows("SELECT id FROM accounts_user")},
        left=dict(rows(LEFT)),
        sales=sold,
        steady=SteadyState(
            [Call(*json.loads(line)) for line in mails.with_name("calls.jsonl").read_text().splitlines()],
            [Wait(*row) for row in rows(WAITS)],
            [TaskNote(*json.loads(line)) for line in mails.with_name("tasks.jsonl").read_text().splitlines()],
            dict(rows(TASK_ERRORS)),
        ),
    )


def _sales(rows: Rows, took: Sequence[AcceptedMail], money: Path, stock: Mapping[int, int]) -> SalesState:
    mails = {(reference, kind): state for reference, kind, state, _ in rows(SALES_MAILS)}
    kinds = {sales_key(reference, kind, nonce): (reference, kind) for reference, kind, _, nonce in rows(SALES_MAILS)}
    lines = map(json.loads, money.read_text().splitlines()) if money.exists() else ()
    return SalesState(
        purchases=[FinalPurchase(*row[:9], tuple(map(tuple, row[9])), *row[10:]) for row in rows(PURCHASES)],
        stock={
            pk: Stock(stock[pk], on_hand, reserved)
            for pk, on_hand, reserved in rows("SELECT id, on_hand, reserved FROM purchases_stockitem")
        },
        ours=[Movement(*row) for row in rows(MONEY)],
        theirs=[
            Movement(line["kind"], line["purchase"] or "", from_minor_units(line["amount"], currency), currency)
            for line in lines
            for currency in [line["currency"].upper()]
        ],
        mails=mails,
        sent_emails=[kinds[mail.key] for mail in took if mail.key in kinds],
        audit=[(by, purchase, action.removeprefix("purchase-")) for by, purchase, action in rows(DECISIONS)],
    )


def sales_key(reference: str, kind: str, nonce: str) -> str:
    return stable_message_id("-".join(filter(None, (reference, nonce, kind)))).strip("<>")


def mail_keys() -> dict[str, str]:
    """Returns the idempotency key of each alert email, and its state.

    A shared email has the key of its first sent notification. The keys of the others must not reach the provider.
    """
    rows = Notification.objects.only("alert_id", "event_id", "state").in_bulk()
    commands = LoggedMessage.objects.filter(type__in=(SEND_ALERT_EMAIL, SEND_WINE_LIST_EMAIL), body__has_key="also")
    sharing = set()
    for body in commands.values_list("body", flat=True):
        settled = [pk for pk in (body["notification_id"], *body["also"]) if pk in rows and rows[pk].state != "queued"]
        if sent := [pk for pk in settled if rows[pk].state == "sent"]:
            sharing |= set(settled) - {sent[0]}
    return {message_id(row).strip("<>"): row.state for pk, row in rows.items() if pk not in sharing}


def taken(path: Path) -> list[AcceptedMail]:
    lines = map(json.loads, path.read_text().splitlines()) if path.exists() else ()
    return [AcceptedMail(line["key"].strip("<>"), ", ".join(line["to"] or ()), line["at"]) for line in lines]
