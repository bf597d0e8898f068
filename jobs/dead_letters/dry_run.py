"""Checks dead letters against the current code, without changing anything: which ones would certainly fail again?

It runs no handler, and a route's `check` only reads a message. So it never knows that one would succeed.
Used before a decision, and by the redrive itself for each batch it sends.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cache
from typing import Any

from jobs import labels
from jobs.conf import settings
from jobs.dead_letters import expiry, store
from jobs.dead_letters.filters import Selection, normalize_reason
from jobs.errors import PermanentError
from jobs.hooks import DeadLetterMessage, ReadaptError, load_dead_letter_hooks
from jobs.messages import Message, NewMessage, dumps
from jobs.models import Subscription
from jobs.models.dead_letters import DeadLetterDecision
from jobs.subscriptions import load_routes

CheckUnknown = Callable[[str, str], "MessageCheck"]
FIRST_CHECKED = 200  # dead letters read at once to find one that can be sent
NEVER_PUBLISHED = "the message could not be published; use “Re-adapt and redrive”"


@dataclass(frozen=True)
class MessageCheck:
    """Why a dead letter would fail again, or "" if it can be sent. `body` replaces its own one, unless None.

    `is_unknown`: newer code knows its subscription or type, and we do not. It is sent unchecked, and waits in the queue
    for a worker that knows it. `is_final`: no change of our code can help. `was_read`: our code has accepted it.
    """

    error: str = ""
    body: Mapping[str, Any] | None = None
    is_unknown: bool = False
    is_final: bool = False
    was_read: bool = False


@dataclass
class FailureReason:
    """One reason why dead letters would fail again, with the id of the first of them."""

    words: str
    count: int
    example: int


@dataclass
class DryRun:
    """The result for a selection.

    `old` counts dead letters that the ledger may have forgotten, `unknown` those that only newer code can check. The
    same events are undecided dead letters of `other_subscriptions`, which were not selected.
    """

    kind: str
    total: int = 0
    sendable: int = 0
    unchecked: int = 0  # of those
    reasons: dict[str, FailureReason] = field(default_factory=dict)
    in_ledger: int = 0
    superseded: int = 0
    old: int = 0
    unknown: int = 0
    subscriptions: Counter[str] = field(default_factory=Counter)
    other_subscriptions: list[str] = field(default_factory=list)

    @property
    def would_fail(self) -> int:
        return self.total - self.sendable

    @property
    def sorted_reasons(self) -> list[FailureReason]:
        """Returns the reasons, the most frequent first."""
        return sorted(self.reasons.values(), key=lambda reason: -reason.count)

    @property
    def totals(self) -> str:
        if not self.total:
            return labels.NONE_UNDECIDED
        return labels.CAN_BE_SENT.format(sendable=self.sendable, total=self.total)

    @property
    def caveat(self) -> str:
        """Says what was checked of the messages that can be sent, and how the redrive finds out the rest."""
        if not self.sendable:
            return ""
        they, them = ("It", "it") if self.sendable == 1 else ("They", "them")
        if not self.unchecked:
            checked = labels.ALL_READ.format(them=them)
        elif self.unchecked == self.sendable:
            checked = labels.NONE_READ.format(them=them)
        else:
            checked = labels.SOME_READ.format(read=self.sendable - self.unchecked, unchecked=self.unchecked)
        if self.sendable > settings.REDRIVE_SAMPLE:
            return f"{checked} {labels.TRIES_SAMPLE.format(sample=settings.REDRIVE_SAMPLE)}"
        return f"{checked} {labels.MAY_FAIL.format(they=they)}"

    @property
    def summary(self) -> str:
        """Returns the totals with the caveat and the most frequent reasons."""
        sentences = [self.totals, self.caveat]
        if self.reasons:
            sentences.append(labels.WOULD_FAIL.format(failing=self.would_fail, reasons=self.why))
        return " ".join(filter(None, sentences))

    @property
    def why(self) -> str:
        """Lists the most frequent reasons: “6 because there is no amount, and 3 because the request was deleted”."""
        first, others = self.sorted_reasons[:5], self.sorted_reasons[5:]
        if others:
            first.append(FailureReason("of other errors", sum(reason.count for reason in others), 0))
        return _join_reasons(first)

    @property
    def notes(self) -> list[str]:
        """Returns the warnings to show before a redrive."""
        notes = (
            (self.superseded, labels.SUPERSEDED),
            (self.in_ledger, labels.ALREADY_PROCESSED),
            (self.old, labels.OLDER_THAN_LEDGER),
            (self.unknown, labels.FOR_NEWER_CODE),
        )
        sentences = [text.format(count=count) for count, text in notes if count]
        if self.other_subscriptions:
            names, origin = ", ".join(self.other_subscriptions), load_dead_letter_hooks().origin_word
            sentences.append(labels.ALSO_FAILED.format(subscriptions=names, origin=origin))
        return sentences

    def add(self, dead_letter: DeadLetterMessage, check: MessageCheck) -> None:
        self.total += 1
        self.subscriptions[dead_letter.subscription] += 1
        self.unknown += check.is_unknown
        if error := check.error:
            reason = self.reasons.setdefault(normalize_reason(error), FailureReason(error, 0, dead_letter.id))
            reason.count += 1
        else:
            self.sendable += 1
            self.unchecked += not check.was_read


def check_selection(selection: Selection, *, kind: DeadLetterDecision, now: datetime) -> DryRun:
    """Checks the undecided dead letters of a selection, at most DEAD_LETTER_BATCH of them."""
    result, ledger_start = DryRun(kind.value), expiry.ledger_start(now)
    for batch in store.iterate_messages(selection):
        dead_letters = batch[: settings.DEAD_LETTER_BATCH - result.total]
        for dead_letter, check in zip(dead_letters, check_messages(dead_letters, kind=kind), strict=True):
            result.add(dead_letter, check)
        result.in_ledger += store.count_processed(dead_letters)
        result.superseded += len(load_dead_letter_hooks().superseded(dead_letters))
        result.old += sum(dead_letter.published_at < ledger_start for dead_letter in dead_letters)
        if result.total == settings.DEAD_LETTER_BATCH:
            break
    result.other_subscriptions = store.other_subscriptions(selection)
    return result


def would_all_fail(selection: Selection, *, kind: DeadLetterDecision) -> bool:
    """Returns whether a redrive could not help any dead letter of a selection. Reads until one can be sent."""
    is_empty = True
    for dead_letters in store.iterate_messages(selection, batch=FIRST_CHECKED):
        if not all(check.error for check in check_messages(dead_letters, kind=kind)):
            return False
        is_empty = False
    return not is_empty


def find_failures(dead_letters: Sequence[DeadLetterMessage], *, kind: DeadLetterDecision) -> list[MessageCheck]:
    """Returns why each dead letter would fail again, or nothing as soon as one can be sent."""
    failures = []
    for dead_letter in dead_letters:
        [check] = check_messages([dead_letter], kind=kind)
        if not check.error:
            return []
        failures.append(check)
    return failures


def describe_failures(dead_letters: Sequence[DeadLetterMessage], checks: Sequence[MessageCheck]) -> str:
    """Returns the reasons why dead letters would fail again, like `DryRun.why`."""
    result = DryRun(kind="")
    for dead_letter, check in zip(dead_letters, checks, strict=True):
        result.add(dead_letter, check)
    # There may be more dead letters than FIRST_CHECKED, and those were not counted.
    return _join_reasons(result.sorted_reasons, has_counts=len(dead_letters) < FIRST_CHECKED)


def _join_reasons(reasons: Sequence[FailureReason], *, has_counts: bool = True) -> str:
    """Returns the only reason as it is, and several in one sentence, with their counts if those are known."""
    if len(reasons) == 1:
        return reasons[0].words
    *first, last = [f"{each.count:,} because {each.words}" if has_counts else each.words for each in reasons]
    return f"{', '.join(first)}, {'and' if has_counts else 'or'} {last}"


def check_messages(dead_letters: Sequence[DeadLetterMessage], *, kind: DeadLetterDecision) -> list[MessageCheck]:
    """Checks each dead letter as it would be redriven: with its own body, or with a re-adapted one."""
    check_unknown = cache(_check_unknown)  # one query for each subscription and type
    if kind is DeadLetterDecision.READAPT:
        readapted = load_dead_letter_hooks().readapt(dead_letters)
        return [
            _check_readapted(dead_letter, made, check_unknown)
            for dead_letter, made in zip(dead_letters, readapted, strict=True)
        ]
    return [
        MessageCheck(NEVER_PUBLISHED)
        if dead_letter.message_id is None
        else _check_route(dead_letter, dead_letter.message, check_unknown)
        for dead_letter in dead_letters
    ]


def _check_readapted(
    dead_letter: DeadLetterMessage, result: NewMessage | ReadaptError, check_unknown: CheckUnknown
) -> MessageCheck:
    if isinstance(result, ReadaptError):
        return MessageCheck(str(result), is_final=result.is_final)
    if dead_letter.message_id is None:  # its raw body is processed again, which publishes other messages
        return MessageCheck(was_read=True)
    message = dead_letter.message._replace(body_text=dumps(result.body))
    return replace(_check_route(dead_letter, message, check_unknown), body=result.body)


def _check_route(dead_letter: DeadLetterMessage, message: Message, check_unknown: CheckUnknown) -> MessageCheck:
    """Checks whether the dead letter's subscription would accept a message."""
    route = load_routes().get(dead_letter.subscription)
    if route is None or message.type not in route.message_types:
        return check_unknown(dead_letter.subscription, message.type)
    try:
        if route.check is not None:
            route.check(message)
    except PermanentError as error:
        return MessageCheck(str(error))
    except Exception as error:
        return MessageCheck(f"{type(error).__name__}: {error}")
    return MessageCheck(was_read=route.check is not None)


def _check_unknown(subscription: str, message_type: str) -> MessageCheck:
    """Checks a message that our code does not know. The database says whether newer code knows it."""
    message_types = Subscription.objects.filter(name=subscription).values_list("message_types", flat=True).first()
    if message_types is None:
        return MessageCheck(f"the subscription {subscription} no longer exists")
    if message_type not in message_types:
        return MessageCheck(f"{subscription} no longer receives {message_type}")
    return MessageCheck(is_unknown=True)
