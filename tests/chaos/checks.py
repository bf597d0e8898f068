"""Checks a run's final state against the history of its clients. Uses no database.

Each check compares the story (what clients did and the responses they got) with the facts (the final state) and returns
a sentence for each violation. If the outcome of a transaction is unknown, all or none of it must exist.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from tests.chaos import sales, steady
from tests.chaos.sales import SalesHistory, SalesState
from tests.chaos.steady import SteadyHistory, SteadyState

MAX_RECEIVES = 5
# An email that was being sent while its user was deleted may still arrive within the timeout of the transport.
UNDER_WAY_SECONDS = 10.0
# Errors that faults cause for any message.
FAULT_ERRORS = {"LeaseExpired", "OperationalError", "InterfaceError", "InternalError"}
WORKER_CRASH = "WorkerCrashError"  # dead-lettered because its worker never reported a result
# How each kind of poison message fails, and the cause of its dead letter.
EXPECTED_FAILURES: dict[str, tuple[set[str], str]] = {
    "permanent": ({"PermanentError"}, "permanent"),
    "mendable": ({"PermanentError"}, "permanent"),
    "malformed": ({"PermanentError"}, "permanent"),
    "transient": ({"TransientError"}, "exhausted"),
    "unknown": ({"ValueError"}, "exhausted"),
    "coroutine": ({"HandlerResultError"}, "permanent"),
    "caught error": ({"BrokenTransactionError"}, "exhausted"),
    "no task": ({"HandlerResultError"}, "permanent"),
    "failing hook": ({"TransientError"}, "exhausted"),
    "async record": ({"HandlerResultError"}, "permanent"),
    "recursion": ({"RecursionError"}, "worker_crash"),
    "memory": ({"MemoryError"}, "worker_crash"),
    "sys.exit": ({"SystemExit"}, "worker_crash"),
    "exit": (set(), "worker_crash"),
    "segfault": (set(), "worker_crash"),
    "loop": (set(), "worker_crash"),
}
OWN = "chaos-strict"
OUTSIDE_POISON = ("no task", "failing hook", "async record")
REFUSING = {
    "malformed": ("price-history", "alert-matching", "analytics-rollup"),  # the product's own subscriptions
    **dict.fromkeys(OUTSIDE_POISON, ("chaos-outside",)),
}


@dataclass(frozen=True)
class FinalDeadLetter:
    """A dead letter. `failures`: (receive, error class) of each receive."""

    id: int
    subscription: str
    event_id: str
    cause: str
    error_class: str
    receive_count: int
    failures: tuple[tuple[int, str], ...] = ()
    outcome: str = ""


@dataclass(frozen=True)
class LoggedRow:
    """A message in the log."""

    message_id: int
    type: str
    key: str


@dataclass(frozen=True)
class Effect:
    """An effect of a message. Effects are in the order of their creation."""

    event_id: str
    key: str
    seq: int | None = None


@dataclass(frozen=True)
class AcceptedMail:
    """An email that the provider accepted."""

    key: str
    to: str
    at: float


@dataclass
class FinalState:
    """The final state. `mail_keys`: the idempotency key of each email that was requested, and its state."""

    log: Mapping[str, LoggedRow] = field(default_factory=dict)
    types: Mapping[str, set[str]] = field(default_factory=dict)  # by subscription
    ledger: Mapping[str, set[str]] = field(default_factory=dict)  # by subscription
    effects: Mapping[str, Sequence[Effect]] = field(default_factory=dict)  # by subscription
    dead_letters: Sequence[FinalDeadLetter] = ()
    mail_keys: Mapping[str, str] = field(default_factory=dict)
    mails: Sequence[AcceptedMail] = ()
    audit: Sequence[tuple[str, tuple[int, ...]]] = ()  # by whom, on which dead letters
    offers: Mapping[tuple[str, str], str] = field(default_factory=dict)  # (merchant, wine) → price
    alerts: set[int] = field(default_factory=set)
    people: set[int] = field(default_factory=set)
    left: Mapping[str, int] = field(default_factory=dict)  # pending deliveries by subscription
    sales: SalesState = field(default_factory=SalesState)
    steady: SteadyState = field(default_factory=SteadyState)


@dataclass
class ClientHistory:
    """What the clients did, and the responses they got."""

    acknowledged: set[str] = field(default_factory=set)
    uncertain: list[list[str]] = field(default_factory=list)  # transactions with an unknown outcome
    poison: dict[str, str] = field(default_factory=dict)  # event id → kind
    prices: dict[tuple[str, str], str] = field(default_factory=dict)
    unanswered: set[str] = field(default_factory=set)  # merchants whose last request got no response
    refused: list[str] = field(default_factory=list)
    redriven: list[tuple[str, tuple[int, ...]]] = field(default_factory=list)
    erased: dict[str, float] = field(default_factory=dict)  # email address → when the deletion was acknowledged
    perhaps_erased: set[str] = field(default_factory=set)
    alerts: dict[int, int] = field(default_factory=dict)  # alert → user
    sales: SalesHistory = field(default_factory=SalesHistory)
    steady: SteadyHistory = field(default_factory=SteadyHistory)

    @classmethod
    def of(cls, history: Iterable[Mapping[str, Any]]) -> ClientHistory:
        story, open_ = cls(), {}
        for line in history:
            what, how, by, id_ = line["what"], line["is"], line["by"], line["id"]
            if how == "invoke":
                open_[what, id_] = line
            if what == "poison" and how == "invoke":
                story.poison[line["event_ids"][0]] = id_
            if what in {"publish", "poison"} and how in {"ok", "unknown"}:
                asked = open_.pop((what, id_), {})
                if how == "ok":
                    story.acknowledged.update(line["event_ids"])
                elif asked.get("event_ids"):
                    story.uncertain.append(asked["event_ids"])
            elif what == "away":
                story.steady.take(line)
            elif what == "prices":
                story._price(line, how, by, id_)
            elif what == "redrive" and how == "ok":
                story.redriven.append((by, tuple(line["dead_letters"])))
            elif what == "erase":
                story._erase(line, how)
                story.sales.take(line)
            elif what == "create alert" and how == "ok" and "alert" in line:
                story.alerts[line["alert"]] = line["user"]
            else:
                story.sales.take(line)
        return story

    def _price(self, line: Mapping[str, Any], how: str, by: str, id_: str) -> None:
        if how == "invoke":
            self.unanswered.add(by)
        elif how == "ok":
            self.unanswered.discard(by)
            self.acknowledged.update(line["event_ids"])
            self.prices.update({(by, wine): price for wine, price in line["prices"].items()})
        elif how == "fail":
            self.refused.append(f"{by} {id_}: {line['status']} {line['said']}")

    def _erase(self, line: Mapping[str, Any], how: str) -> None:
        if how == "invoke":
            self.perhaps_erased.add(line["email"])
        elif how == "ok":
            self.erased[line["email"]] = line["at"]


def lost_messages(story: ClientHistory, facts: FinalState) -> list[str]:
    """I1: every acknowledged message is in the log."""
    return [f"{event_id} was acknowledged, and is not in the log" for event_id in story.acknowledged - facts.log.keys()]


def torn_transactions(story: ClientHistory, facts: FinalState) -> list[str]:
    """I2, I4: a transaction with an unknown outcome is in the log completely, or not at all."""
    found = []
    for event_ids in story.uncertain:
        there = sum(event_id in facts.log for event_id in event_ids)
        if 0 < there < len(event_ids):
            found.append(f"{there} of the {len(event_ids)} messages published with {event_ids[0]} are there")
    return found


def unprocessed_messages(story: ClientHistory, facts: FinalState) -> list[str]:
    """I1: every subscription applied or dead-lettered each of its messages."""
    dead_lettered = defaultdict(set)
    for dead_letter in facts.dead_letters:
        dead_lettered[dead_letter.subscription].add(dead_letter.event_id)
    found = []
    for name, types in facts.types.items():
        settled = facts.ledger.get(name, set()) | dead_lettered[name]
        found += [
            f"{name}: {e} is neither applied nor dead-lettered"
            for e, m in facts.log.items()
            if m.type in types and e not in settled
        ]
    return found


def pending_deliveries(story: ClientHistory, facts: FinalState) -> list[str]:
    """I8: no delivery is pending after the faults."""
    return [f"{name}: {count} deliveries still wait" for name, count in facts.left.items() if count]


def effects_without_ledger(story: ClientHistory, facts: FinalState) -> list[str]:
    """I4: each effect has its ledger row, and each ledger row its effect."""
    found = []
    for name, effects in facts.effects.items():
        there, entered = {effect.event_id for effect in effects}, facts.ledger.get(name, set())
        found += [f"{name}: {event_id} is in the ledger and had no effect" for event_id in entered - there]
        found += [f"{name}: {event_id} had an effect and is not in the ledger" for event_id in there - entered]
    return found


def double_effects(story: ClientHistory, facts: FinalState) -> list[str]:
    """I3: each message took effect once."""
    found = []
    for name, effects in facts.effects.items():
        counted = Counter(effect.event_id for effect in effects)
        found += [f"{name}: {event_id} took effect {count} times" for event_id, count in counted.items() if count > 1]
    return found


def effects_out_of_order(story: ClientHistory, facts: FinalState) -> list[str]:
    """I5: the effects of each key are in the order of publication. Dead letters do not block their key."""
    dead_lettered = {dead_letter.event_id for dead_letter in facts.dead_letters}
    found = []
    for name, effects in facts.effects.items():
        last: dict[str, tuple[int, str]] = {}
        for effect in effects:
            logged = facts.log.get(effect.event_id)
            if logged is None or effect.event_id in dead_lettered or (effect.seq is None and name == OWN):
                continue
            before = last.get(effect.key)
            if before and before[0] > logged.message_id:
                found.append(f"{name}: {effect.event_id} of {effect.key} took effect after {before[1]}, its successor")
            last[effect.key] = (logged.message_id, effect.event_id)
    return found


def published_out_of_order(story: ClientHistory, facts: FinalState) -> list[str]:
    """I5: for each key, the producer's own numbers ascend in the log."""
    numbered = [
        (facts.log[effect.event_id].message_id, effect)
        for effect in facts.effects.get(OWN, ())
        if effect.seq is not None and effect.event_id in facts.log
    ]
    found, last = [], {}
    for _, effect in sorted(numbered, key=lambda pair: pair[0]):
        assert effect.seq is not None
        if last.get(effect.key, 0) >= effect.seq:
            found.append(f"{effect.key}: number {effect.seq} was published after number {last[effect.key]}")
        last[effect.key] = effect.seq
    return found


def wrong_prices(story: ClientHistory, facts: FinalState) -> list[str]:
    """I2: each offer has the price of its merchant's last acknowledged request."""
    return [
        f"{merchant} was told that {wine} costs {price}; the offer says {facts.offers.get((merchant, wine), 'nothing')}"
        for (merchant, wine), price in story.prices.items()
        if merchant not in story.unanswered and facts.offers.get((merchant, wine)) != price
    ]


def wrongly_refused(story: ClientHistory, facts: FinalState) -> list[str]:
    """I11, I12: a valid request is accepted or asked to retry. It is never refused and never fails with a 500."""
    return story.refused


def wrong_emails(story: ClientHistory, facts: FinalState) -> list[str]:
    """I3: each report is one email with its own key, and emails recorded as sent were accepted."""
    counted = Counter(mail.key for mail in facts.mails)
    found = [f"the provider took {key} {count} times" for key, count in counted.items() if count > 1]
    found += [
        f"{key} is called sent, and the provider never took it"
        for key, state in facts.mail_keys.items()
        if state == "sent" and key not in counted
    ]
    found += [
        f"{key} was decided, and nothing became of it" for key, state in facts.mail_keys.items() if state == "queued"
    ]
    found += [
        f"a mail to {mail.to} belongs to no notification: {mail.key}"
        for mail in facts.mails
        if mail.key not in facts.mail_keys and mail.to not in story.perhaps_erased
    ]
    return found


def emails_to_deleted_users(story: ClientHistory, facts: FinalState) -> list[str]:
    """Deleted users get no emails, except for those that were being sent at that moment."""
    return [
        f"{mail.to} got a mail {mail.at - story.erased[mail.to]:.0f} s after it was forgotten"
        for mail in facts.mails
        if mail.to in story.erased and mail.at > story.erased[mail.to] + UNDER_WAY_SECONDS
    ]


def lost_alerts(story: ClientHistory, facts: FinalState) -> list[str]:
    """I1: every acknowledged alert exists, unless its owner was deleted."""
    return [
        f"alert {alert} of person {person} was acknowledged, and is gone"
        for alert, person in story.alerts.items()
        if alert not in facts.alerts and person in facts.people
    ]


def wrong_dead_letters(story: ClientHistory, facts: FinalState) -> list[str]:
    """I7: each poison message is a dead letter with the right number of receives and the right cause."""
    by_message = {(dead_letter.subscription, dead_letter.event_id): dead_letter for dead_letter in facts.dead_letters}
    found = []
    for event_id, kind in story.poison.items():
        if event_id not in facts.log:
            continue  # it was not acknowledged; another check covers whether it must exist
        for name in REFUSING.get(kind, (OWN,)):
            dead_letter = by_message.get((name, event_id))
            why = "is no dead letter" if dead_letter is None else describe_error(kind, dead_letter)
            if why:
                found.append(f"{name}: {event_id}, {kind}, {why}")
    return found


def describe_error(kind: str, dead_letter: FinalDeadLetter) -> str:
    """Returns what is wrong with the dead letter of this kind of poison message, or an empty string."""
    silent = dead_letter.error_class == WORKER_CRASH
    own = dead_letter.failures[:-1] if silent else dead_letter.failures
    natural, cause = EXPECTED_FAILURES[kind]
    if [receive for receive, _ in own] != list(range(1, dead_letter.receive_count + 1)):
        return f"says {dead_letter.receive_count} receives and tells of {[receive for receive, _ in own]}"
    if strange := {error for _, error in own} - natural - FAULT_ERRORS:
        return f"failed with {', '.join(sorted(strange))}"
    if silent:
        right = (
            dead_letter.cause == "worker_crash"
            and dead_letter.receive_count == MAX_RECEIVES
            and own[-1][1] == "LeaseExpired"
        )
        return (
            ""
            if right
            else f"stopped responding and was dead-lettered as {dead_letter.cause} after {dead_letter.receive_count}"
        )
    if not natural:
        return f"takes its worker along, and was dead-lettered with {dead_letter.error_class}"
    if dead_letter.cause != cause or own[-1][1] not in natural:
        return f"was dead-lettered as {dead_letter.cause} with {own[-1][1]}"
    if cause == "permanent" and sum(error in natural for _, error in own) != 1:
        return "was tried again, though it can never succeed"
    if cause != "permanent" and dead_letter.receive_count != MAX_RECEIVES:
        return f"was dead-lettered after {dead_letter.receive_count} receives"
    return ""


def unexpected_dead_letters(story: ClientHistory, facts: FinalState) -> list[str]:
    """I7: no other message is a dead letter."""
    return [
        f"{dead_letter.subscription}: {dead_letter.event_id} was dead-lettered "
        f"as {dead_letter.cause}: {dead_letter.error_class}"
        for dead_letter in facts.dead_letters
        if dead_letter.event_id not in story.poison
    ]


def wrong_redrives(story: ClientHistory, facts: FinalState) -> list[str]:
    """I3, I13: every acknowledged redrive was applied once, by one decision, which is in the audit log."""
    by_id = {dead_letter.id: dead_letter for dead_letter in facts.dead_letters}
    found = []
    for by, ids in story.redriven:
        for id_ in ids:
            dead_letter = by_id.get(id_)
            if dead_letter is None or dead_letter.outcome not in {"applied", "older", "suppressed"}:
                outcome = (dead_letter.outcome or "nothing") if dead_letter else "gone"
                found.append(f"dead letter {id_}, redriven by {by}, ended as {outcome}")
    entries = [ids for _, ids in facts.audit]
    decided = Counter(id_ for ids in entries for id_ in ids)
    found += [f"letter {id_} was redriven by {count} decisions" for id_, count in decided.items() if count > 1]
    acknowledged = [(by, tuple(sorted(ids))) for by, ids in story.redriven if ids]
    there = {(by, tuple(sorted(ids))) for by, ids in facts.audit}
    found += [
        f"{by} redrove {len(ids)} letters, and the audit log does not know it"
        for by, ids in acknowledged
        if (by, ids) not in there
    ]
    return found


def _of_sales(
    look: Callable[[SalesHistory, SalesState], list[str]],
) -> Callable[[ClientHistory, FinalState], list[str]]:
    return lambda story, facts: look(story.sales, facts.sales)


CHECKS: dict[str, Callable[[ClientHistory, FinalState], list[str]]] = {
    "lost, though acknowledged": lost_messages,
    "half of a transaction": torn_transactions,
    "neither applied nor dead-lettered": unprocessed_messages,
    "still waiting at the end": pending_deliveries,
    "effect without ledger, or ledger without effect": effects_without_ledger,
    "effects that happened twice": double_effects,
    "finished effects repeated by living workers": lambda story, facts: steady.repeated_effects(
        story.steady, facts.steady
    ),
    "receives charged for restarts or outages": lambda story, facts: steady.charged_restarts(
        story.steady, facts.steady
    ),
    "healthy tasks begun again": lambda story, facts: steady.repeated_tasks(story.steady, facts.steady),
    "tasks of one key at the same time": lambda story, facts: steady.overlapping_tasks(facts.steady),
    "tasks with a wrong error": lambda story, facts: steady.wrong_task_errors(story.steady, facts.steady),
    "healthy messages that waited for others": lambda story, facts: steady.held_up_messages(story.steady, facts.steady),
    "inversions within a wine or key": effects_out_of_order,
    "published out of order": published_out_of_order,
    "offers that are not what was acknowledged": wrong_prices,
    "good requests refused": wrongly_refused,
    "emails sent twice, lost or unexpected": wrong_emails,
    "emails to deleted accounts": emails_to_deleted_users,
    "alerts lost": lost_alerts,
    "poison with a wrong count or cause": wrong_dead_letters,
    "harmless messages dead-lettered": unexpected_dead_letters,
    "redrives not applied once, or not on the audit log": wrong_redrives,
    "purchases lost or other than acknowledged": _of_sales(sales.lost_purchases),
    "purchases made although refused": _of_sales(sales.refused_purchases),
    "good purchases refused": _of_sales(sales.wrongly_refused),
    "bottles sold twice, or lost": _of_sales(sales.wrong_stock),
    "money that does not balance, to the cent": _of_sales(sales.unbalanced_money),
    "unfinished purchases": _of_sales(sales.unfinished_purchases),
    "wrong or missing purchase emails": _of_sales(sales.wrong_purchase_emails),
    "decisions about purchases that differ from the audit log": _of_sales(sales.wrong_audit_log),
}


def check(story: ClientHistory, facts: FinalState) -> dict[str, list[str]]:
    """Returns the violations by check; an empty list if there are none."""
    return {name: look(story, facts) for name, look in CHECKS.items()}
