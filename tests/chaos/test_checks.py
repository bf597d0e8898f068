"""Tests that each kind of violation in an otherwise correct history is found by its check and by no other."""

from __future__ import annotations

from collections.abc import Callable
from copy import deepcopy
from dataclasses import replace
from decimal import Decimal
from typing import Any

import pytest

from tests.chaos.checks import (
    CHECKS,
    AcceptedMail,
    ClientHistory,
    Effect,
    FinalDeadLetter,
    FinalState,
    LoggedRow,
    check,
    describe_error,
)
from tests.chaos.sales import FinalPurchase, Movement, SalesState, Stock
from tests.chaos.steady import Call, TaskNote, Wait

TEN = Decimal("10.00")
MONEY = [
    Movement("charge", "pur_1", 2 * TEN, "USD"),
    Movement("charge", "pur_2", 2 * TEN, "USD"),
    Movement("refund", "pur_2", 2 * TEN, "USD"),
]
WELL = FinalDeadLetter(
    1, "chaos-strict", "e-poison", "permanent", "PermanentError", 1, ((1, "PermanentError"),), "applied"
)
HISTORY: list[dict[str, Any]] = [
    {"what": "publish", "is": "invoke", "id": "p1", "by": "publisher", "event_ids": ["e1", "e2"]},
    {"what": "publish", "is": "ok", "id": "p1", "by": "publisher", "event_ids": ["e1", "e2"]},
    {"what": "publish", "is": "invoke", "id": "p2", "by": "publisher", "event_ids": ["u1", "u2"]},
    {"what": "publish", "is": "unknown", "id": "p2", "by": "publisher"},
    {"what": "prices", "is": "invoke", "id": "m1", "by": "mch_1"},
    {"what": "prices", "is": "unknown", "id": "m1", "by": "mch_1"},
    {"what": "prices", "is": "ok", "id": "m1", "by": "mch_1", "event_ids": ["w1", "w2"], "prices": {"wn_1": "10.00"}},
    {"what": "poison", "is": "invoke", "id": "mendable", "by": "poisoner", "event_ids": ["e-poison"]},
    {"what": "poison", "is": "ok", "id": "mendable", "by": "poisoner", "event_ids": ["e-poison"]},
    {"what": "redrive", "is": "ok", "id": "", "by": "operator", "dead_letters": [1]},
    {"what": "create alert", "is": "ok", "id": "a", "by": "person", "user": 5, "alert": 50},
    {"what": "erase", "is": "invoke", "id": "6", "by": "user-6", "email": "gone@x"},
    {"what": "erase", "is": "ok", "id": "6", "by": "user-6", "email": "gone@x", "at": 100.0},
    *(
        {"what": "buy", "is": "invoke", "id": token, "by": "buyer", "item": 1, "quantity": 2, "total": "20.00"}
        for token in ("t1", "t2", "t3", "t4")
    ),
    {"what": "buy", "is": "unknown", "id": "t1", "by": "buyer"},
    {"what": "buy", "is": "ok", "id": "t1", "by": "buyer", "purchase": 1},
    {"what": "buy", "is": "ok", "id": "t2", "by": "buyer", "purchase": 2},
    {
        "what": "buy",
        "is": "fail",
        "id": "t3",
        "by": "buyer",
        "user": 5,
        "why": "Only 1 bottle is left. Nothing was bought.",
    },
    {"what": "buy", "is": "unknown", "id": "t4", "by": "buyer"},
    {"what": "decide", "is": "ok", "id": "2", "by": "cashier", "event": "compensate"},
]
CHANGES = {"completed": ("charging", "notifying"), "refunded": ("charging", "asking", "calling_off", "refunding")}


def bought(id_: int, state: str) -> FinalPurchase:
    came = CHANGES[state]
    changes = tuple(zip(came, (*came[1:], state), strict=True))
    return FinalPurchase(id_, f"pur_{id_}", f"t{id_}", 1, 2, 2 * TEN, "USD", state, changes=changes)


def clean_sales() -> SalesState:
    """One completed purchase, and one that was refunded."""
    return SalesState(
        purchases=[bought(1, "completed"), bought(2, "refunded")],
        stock={1: Stock(at_first=10, on_hand=8, reserved=0)},
        ours=MONEY,
        theirs=MONEY,
        mails={("pur_1", "bought"): "sent", ("pur_1", "sold"): "sent", ("pur_2", "refunded"): "sent"},
        sent_emails=[("pur_1", "bought"), ("pur_1", "sold"), ("pur_2", "refunded")],
        audit=[("cashier", 2, "compensate")],
    )


def clean() -> tuple[ClientHistory, FinalState]:
    facts = FinalState(
        log={
            "e1": LoggedRow(1, "chaos.counted", "k"),
            "e2": LoggedRow(2, "chaos.counted", "k"),
            "w1": LoggedRow(3, "wine.price_changed", "wn_1"),
            "w2": LoggedRow(4, "wine.price_changed", "wn_1"),
            "e-poison": LoggedRow(5, "chaos.poisoned", "poison-1"),
        },
        types={"chaos-strict": {"chaos.counted", "chaos.poisoned"}, "price-history": {"wine.price_changed"}},
        ledger={"chaos-strict": {"e1", "e2", "e-poison"}, "price-history": {"w1", "w2"}},
        effects={
            "chaos-strict": [Effect("e1", "k", 1), Effect("e2", "k", 2), Effect("e-poison", "poison-1")],
            "price-history": [Effect("w1", "wn_1"), Effect("w2", "wn_1")],
        },
        dead_letters=[WELL],
        mail_keys={"alert-50.w1@x": "sent"},
        mails=[AcceptedMail("alert-50.w1@x", "a@x", 50.0), AcceptedMail("alert-9.w1@x", "gone@x", 105.0)],
        audit=[("operator", (1,))],
        offers={("mch_1", "wn_1"): "10.00"},
        alerts={50},
        people={5},
        left={"chaos-strict": 0},
        sales=clean_sales(),
    )
    return ClientHistory.of(HISTORY), facts


def test_a_clean_run_has_no_violation() -> None:
    assert [name for name, found in check(*clean()).items() if found] == []


Plant = Callable[[ClientHistory, FinalState], object]


def drop_from_log(story: ClientHistory, facts: FinalState) -> None:
    """Removes a message and everything that followed from it, like a server that loses a commit."""
    facts.log = {event_id: logged for event_id, logged in facts.log.items() if event_id != "e2"}
    facts.ledger = {**facts.ledger, "chaos-strict": {"e1", "e-poison"}}
    facts.effects = {**facts.effects, "chaos-strict": [Effect("e1", "k", 1), Effect("e-poison", "poison-1")]}


def repeat_a_finished_effect(story: ClientHistory, facts: FinalState) -> None:
    facts.steady.calls = [Call("began", "s1", 7, 1), Call("finished", "s1", 7, 1), Call("began", "s1", 8, 1)]


def charge_a_restart(story: ClientHistory, facts: FinalState) -> None:
    facts.steady.calls = [Call("began", "s1", 7, 1), Call("began", "s1", 8, 2)]


def repeat_a_healthy_task(story: ClientHistory, facts: FinalState) -> None:
    story.steady.killed = {8}
    facts.steady.tasks = [TaskNote("began", "t1", "slow", 7, 1), TaskNote("began", "t1", "slow", 8, 2)]
    facts.steady.task_errors = {"t1": []}


def charge_a_crash_to_a_neighbour(story: ClientHistory, facts: FinalState) -> None:
    facts.steady.tasks = [TaskNote("began", "t1", "slow", 7, 1)]
    facts.steady.task_errors = {"t1": ["ChildDiedError"]}


def overlap_two_tasks(story: ClientHistory, facts: FinalState) -> None:
    steps = [("began", "t1"), ("began", "t2"), ("finished", "t1")]
    facts.steady.tasks = [TaskNote(what, event_id, "brief", 7, 1, "a") for what, event_id in steps]
    facts.steady.task_errors = {"t1": [], "t2": []}


def hold_up_a_healthy_message(story: ClientHistory, facts: FinalState) -> None:
    story.steady.away = [("steady-1", 100.0, 200.0), ("server", 110.0, 130.0)]
    facts.steady.waits = [Wait("steady-0", "p1", 100.0, 135.0)]


def test_a_killed_worker_may_repeat_its_effects_and_nobody_is_served_during_an_outage() -> None:
    away = {"what": "away", "is": "ok", "by": "nemesis", "id": "steady-0", "since": 99.0, "at": 130.0, "killed": [7]}
    story, facts = ClientHistory.of([*HISTORY, away]), clean()[1]
    facts.steady.calls = [Call("began", "s1", 7, 1), Call("finished", "s1", 7, 1), Call("began", "s1", 8, 2)]
    facts.steady.waits = [Wait("steady-0", "p1", 100.0, 140.0)]
    assert not any(check(story, facts).values())


def keep_half(story: ClientHistory, facts: FinalState) -> None:
    facts.log = {**facts.log, "u1": LoggedRow(9, "nobody.asked", "k")}


def lose_in_custody(story: ClientHistory, facts: FinalState) -> None:
    facts.ledger = {**facts.ledger, "price-history": {"w1"}}
    facts.effects = {**facts.effects, "price-history": [Effect("w1", "wn_1")]}


def effect_without_ledger(story: ClientHistory, facts: FinalState) -> None:
    facts.effects = {**facts.effects, "price-history": [Effect("w1", "wn_1")]}


def twice(story: ClientHistory, facts: FinalState) -> None:
    facts.effects = {**facts.effects, "price-history": [*facts.effects["price-history"], Effect("w2", "wn_1")]}


def swap(story: ClientHistory, facts: FinalState) -> None:
    facts.effects = {**facts.effects, "price-history": facts.effects["price-history"][::-1]}


def number_backwards(story: ClientHistory, facts: FinalState) -> None:
    strict = [replace(effect, seq=3 - effect.seq) if effect.seq else effect for effect in facts.effects["chaos-strict"]]
    facts.effects = {**facts.effects, "chaos-strict": strict}


def mail_under_two_keys(story: ClientHistory, facts: FinalState) -> None:
    facts.mails = [*facts.mails, AcceptedMail("alert-50.w1.again@x", "a@x", 51.0)]


def mail_twice(story: ClientHistory, facts: FinalState) -> None:
    facts.mails = [*facts.mails, facts.mails[0]]


def mail_never_taken(story: ClientHistory, facts: FinalState) -> None:
    facts.mail_keys = {**facts.mail_keys, "alert-50.w2@x": "sent"}


def mail_forgotten(story: ClientHistory, facts: FinalState) -> None:
    facts.mail_keys = {**facts.mail_keys, "alert-50.w2@x": "queued"}


def mail_long_after(story: ClientHistory, facts: FinalState) -> None:
    facts.mails = [facts.mails[0], replace(facts.mails[1], at=130.0)]


def refuse(story: ClientHistory, facts: FinalState) -> None:
    story.refused.append("mch_1 m2: 500 oops")


def other_price(story: ClientHistory, facts: FinalState) -> None:
    facts.offers = {("mch_1", "wn_1"): "11.00"}


def lose_alert(story: ClientHistory, facts: FinalState) -> None:
    facts.alerts = set()


def dead_letter_innocent(story: ClientHistory, facts: FinalState) -> None:
    facts.dead_letters = [WELL, FinalDeadLetter(2, "price-history", "w1", "exhausted", "OperationalError", 5)]


def count_wrongly(story: ClientHistory, facts: FinalState) -> None:
    facts.dead_letters = [replace(WELL, receive_count=2)]


def redrive_to_nowhere(story: ClientHistory, facts: FinalState) -> None:
    facts.dead_letters = [replace(WELL, outcome="sent")]


def redrive_twice(story: ClientHistory, facts: FinalState) -> None:
    facts.audit = [*facts.audit, ("another", (1,))]


def redrive_unseen(story: ClientHistory, facts: FinalState) -> None:
    facts.audit = []


def leave_waiting(story: ClientHistory, facts: FinalState) -> None:
    facts.left = {"chaos-strict": 1}


def turn(facts: FinalState, number: int, **into: object) -> None:
    """Changes one of the purchases."""
    some = list(facts.sales.purchases)
    some[number] = replace(some[number], **into)  # type: ignore[arg-type]
    facts.sales.purchases = some


def lose_purchase(story: ClientHistory, facts: FinalState) -> None:
    """Removes a purchase and everything that followed from it, like a lost commit."""
    facts.sales = replace(clean_sales(), purchases=[bought(2, "refunded")], ours=MONEY[1:], theirs=MONEY[1:], mails={})
    facts.sales.mails = {("pur_2", "refunded"): "sent"}
    facts.sales.sent_emails = [("pur_2", "refunded")]
    facts.sales.stock = {1: Stock(10, 10, 0)}


def sell_dearer(story: ClientHistory, facts: FinalState) -> None:
    turn(facts, 0, amount=2 * TEN + 2)
    facts.sales.ours = facts.sales.theirs = [replace(MONEY[0], amount=2 * TEN + 2), *MONEY[1:]]


def buy_twice_by_one_form(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.purchases = [*facts.sales.purchases, replace(bought(3, "refunded"), token="t1")]
    facts.sales.mails = {**facts.sales.mails, ("pur_3", "refunded"): "sent"}


def buy_though_refused(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.purchases = [*facts.sales.purchases, bought(3, "refunded")]
    facts.sales.mails = {**facts.sales.mails, ("pur_3", "refunded"): "sent"}


def refuse_a_buyer(story: ClientHistory, facts: FinalState) -> None:
    story.sales.refusals.append((5, "500"))


def oversell(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.stock = {1: Stock(at_first=1, on_hand=0, reserved=0)}


def keep_reserved(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.stock = {1: Stock(at_first=10, on_hand=8, reserved=2)}


def charge_twice(story: ClientHistory, facts: FinalState) -> None:
    """Also refunds one of the charges: the sums are right, but the buyer sees two charges."""
    facts.sales.theirs = [*MONEY, MONEY[0], replace(MONEY[2], reference="pur_1")]


def refund_what_was_shipped(story: ClientHistory, facts: FinalState) -> None:
    turn(facts, 1, is_shipped=True)
    facts.sales.mails = {**facts.sales.mails, ("pur_2", "shipped"): "sent"}


def ship_in_silence(story: ClientHistory, facts: FinalState) -> None:
    turn(facts, 0, is_shipped=True)


def cancel_in_silence(story: ClientHistory, facts: FinalState) -> None:
    """The merchant knows of the sale, and not of its cancellation."""
    paid = ("charging", "notifying"), ("notifying", "completed")
    turn(facts, 1, changes=(*paid, ("completed", "refunding"), ("refunding", "refunded")))


def take_a_cent_more(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.theirs = [replace(MONEY[0], amount=2 * TEN + Decimal("0.01")), *MONEY[1:]]


def merchant_keeps_a_refunded_payment(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.ours = facts.sales.theirs = [*MONEY, Movement("transfer", "pur_2", 2 * TEN, "USD")]


def charge_for_nothing(story: ClientHistory, facts: FinalState) -> None:
    """Both ledgers agree, but a returned refund was forgotten."""
    facts.sales.ours = facts.sales.theirs = [*MONEY, Movement("returned", "pur_2", 2 * TEN, "USD")]


def charge_a_stranger(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.theirs = [*MONEY, replace(MONEY[0], reference="pur_9")]


def leave_a_saga(story: ClientHistory, facts: FinalState) -> None:
    turn(facts, 0, state="notifying", changes=(("charging", "notifying"),))


def jump(story: ClientHistory, facts: FinalState) -> None:
    turn(facts, 1, changes=(("charging", "asking"), ("calling_off", "refunding"), ("refunding", "refunded")))


def send_a_false_email(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.sent_emails = [*facts.sales.sent_emails, ("pur_2", "bought")]


def omit_an_email(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.mails = {("pur_1", "bought"): "sent", ("pur_2", "refunded"): "sent"}


def decide_unseen(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.audit = []


def decide_by_nobody(story: ClientHistory, facts: FinalState) -> None:
    facts.sales.audit = [*facts.sales.audit, ("cashier", 2, "compensate")]


@pytest.mark.parametrize(
    ("plant", "found_by"),
    [
        (drop_from_log, "lost, though acknowledged"),
        (keep_half, "half of a transaction"),
        (lose_in_custody, "neither applied nor dead-lettered"),
        (leave_waiting, "still waiting at the end"),
        (effect_without_ledger, "effect without ledger, or ledger without effect"),
        (twice, "effects that happened twice"),
        (swap, "inversions within a wine or key"),
        (number_backwards, "published out of order"),
        (other_price, "offers that are not what was acknowledged"),
        (refuse, "good requests refused"),
        (mail_twice, "emails sent twice, lost or unexpected"),
        (mail_under_two_keys, "emails sent twice, lost or unexpected"),
        (mail_never_taken, "emails sent twice, lost or unexpected"),
        (mail_forgotten, "emails sent twice, lost or unexpected"),
        (mail_long_after, "emails to deleted accounts"),
        (lose_alert, "alerts lost"),
        (count_wrongly, "poison with a wrong count or cause"),
        (dead_letter_innocent, "harmless messages dead-lettered"),
        (redrive_to_nowhere, "redrives not applied once, or not on the audit log"),
        (redrive_twice, "redrives not applied once, or not on the audit log"),
        (redrive_unseen, "redrives not applied once, or not on the audit log"),
        (lose_purchase, "purchases lost or other than acknowledged"),
        (sell_dearer, "purchases lost or other than acknowledged"),
        (buy_twice_by_one_form, "purchases lost or other than acknowledged"),
        (buy_though_refused, "purchases made although refused"),
        (refuse_a_buyer, "good purchases refused"),
        (oversell, "bottles sold twice, or lost"),
        (keep_reserved, "bottles sold twice, or lost"),
        (charge_twice, "money that does not balance, to the cent"),
        (take_a_cent_more, "money that does not balance, to the cent"),
        (refund_what_was_shipped, "money that does not balance, to the cent"),
        (ship_in_silence, "wrong or missing purchase emails"),
        (cancel_in_silence, "wrong or missing purchase emails"),
        (charge_for_nothing, "money that does not balance, to the cent"),
        (merchant_keeps_a_refunded_payment, "money that does not balance, to the cent"),
        (charge_a_stranger, "money that does not balance, to the cent"),
        (leave_a_saga, "unfinished purchases"),
        (jump, "unfinished purchases"),
        (send_a_false_email, "wrong or missing purchase emails"),
        (omit_an_email, "wrong or missing purchase emails"),
        (decide_unseen, "decisions about purchases that differ from the audit log"),
        (repeat_a_finished_effect, "finished effects repeated by living workers"),
        (charge_a_restart, "receives charged for restarts or outages"),
        (repeat_a_healthy_task, "healthy tasks begun again"),
        (charge_a_crash_to_a_neighbour, "tasks with a wrong error"),
        (overlap_two_tasks, "tasks of one key at the same time"),
        (hold_up_a_healthy_message, "healthy messages that waited for others"),
        (decide_by_nobody, "decisions about purchases that differ from the audit log"),
    ],
)
def test_each_violation_is_found_by_its_check_and_by_no_other(plant: Plant, found_by: str) -> None:
    story, facts = deepcopy(clean())
    plant(story, facts)
    assert [name for name, found in check(story, facts).items() if found] == [found_by]


def test_there_is_a_planted_violation_for_every_check() -> None:
    (marker,) = test_each_violation_is_found_by_its_check_and_by_no_other.pytestmark  # type: ignore[attr-defined]
    assert {found_by for _, found_by in marker.args[1]} == set(CHECKS)


def test_a_transaction_that_nobody_answered_may_be_there_as_a_whole() -> None:
    story, facts = clean()
    facts.log = {**facts.log, "u1": LoggedRow(9, "nobody.asked", "k"), "u2": LoggedRow(10, "nobody.asked", "k")}
    assert not any(check(story, facts).values())


def test_a_merchant_who_waits_for_an_answer_is_held_to_no_price() -> None:
    facts = clean()[1]
    facts.offers = {("mch_1", "wn_1"): "11.00"}
    story = ClientHistory.of([*HISTORY, {"what": "prices", "is": "invoke", "id": "m2", "by": "mch_1"}])
    assert not any(check(story, facts).values())


def test_a_user_who_is_being_erased_and_has_no_card_gets_no_500() -> None:
    story, facts = clean()
    story.sales.refusals.append((6, "Add a card first."))
    assert not any(check(story, facts).values())
    story.sales.refusals.append((6, "500"))
    assert check(story, facts)["good purchases refused"]


def test_a_purchase_that_nobody_answered_may_be_there_or_not() -> None:
    story, facts = clean()
    facts.sales.purchases = [*facts.sales.purchases, bought(4, "refunded")]
    facts.sales.mails = {**facts.sales.mails, ("pur_4", "refunded"): "sent"}
    assert not any(check(story, facts).values())


def test_what_waits_for_a_person_is_left_to_them_and_need_not_balance_while_nobody_knows() -> None:
    story, facts = clean()
    turn(facts, 1, state="charge_unclear", changes=(("charging", "lapsed"), ("lapsed", "charge_unclear")))
    facts.sales.ours = MONEY[:1]
    facts.sales.sent_emails = facts.sales.sent_emails[:2]
    assert not any(check(story, facts).values())


LEASE, TRANSIENT, DATABASE = "LeaseExpired", "TransientError", "OperationalError"


def make_dead_letter(cause: str, error: str, receives: int, *classes: str) -> FinalDeadLetter:
    """Returns a dead letter with a failure per receive, and one more if its worker never reported a result."""
    failures = [(number, name) for number, name in enumerate(classes, start=1)]
    own = [(receives, error)] if error == "WorkerCrashError" else []
    return FinalDeadLetter(1, "chaos-strict", "e", cause, error, receives, (*failures, *own))


CRASH = "WorkerCrashError"


@pytest.mark.parametrize(
    ("kind", "dead_lettered", "is_right"),
    [
        ("permanent", make_dead_letter("permanent", "PermanentError", 1, "PermanentError"), True),
        ("permanent", make_dead_letter("permanent", "PermanentError", 2, LEASE, "PermanentError"), True),
        ("permanent", make_dead_letter("permanent", "PermanentError", 2, "PermanentError", "PermanentError"), False),
        ("permanent", make_dead_letter("exhausted", "PermanentError", 1, "PermanentError"), False),
        ("transient", make_dead_letter("exhausted", TRANSIENT, 5, *[TRANSIENT] * 5), True),
        (
            "transient",
            make_dead_letter("exhausted", TRANSIENT, 5, TRANSIENT, LEASE, DATABASE, TRANSIENT, TRANSIENT),
            True,
        ),
        ("transient", make_dead_letter("exhausted", TRANSIENT, 4, *[TRANSIENT] * 4), False),
        ("transient", make_dead_letter("exhausted", TRANSIENT, 6, *[TRANSIENT] * 6), False),
        ("transient", make_dead_letter("exhausted", TRANSIENT, 5, *[TRANSIENT] * 4), False),
        ("transient", make_dead_letter("worker_crash", CRASH, 5, *[TRANSIENT] * 4, LEASE), True),
        ("transient", make_dead_letter("worker_crash", CRASH, 5, *[TRANSIENT] * 5), False),
        ("transient", make_dead_letter("exhausted", TRANSIENT, 5, *["KeyError"] * 4, TRANSIENT), False),
        ("exit", make_dead_letter("worker_crash", CRASH, 5, *[LEASE] * 5), True),
        ("exit", make_dead_letter("worker_crash", CRASH, 4, *[LEASE] * 4), False),
        ("exit", make_dead_letter("exhausted", TRANSIENT, 5, *[TRANSIENT] * 5), False),
        ("memory", make_dead_letter("worker_crash", "MemoryError", 5, *["MemoryError"] * 5), True),
        ("memory", make_dead_letter("exhausted", "MemoryError", 5, *["MemoryError"] * 5), False),
    ],
)
def test_a_dead_letter_must_match_its_poison(kind: str, dead_lettered: FinalDeadLetter, is_right: bool) -> None:
    assert (describe_error(kind, dead_lettered) == "") is is_right
