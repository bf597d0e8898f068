"""Compares what happened in a run with what should have happened, and formats the result. Queries nothing."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal

from pricing.money.amounts import format_money
from winecellar.demo.report.alert_model import (
    AlertModel,
    ExpectedEmail,
    PriceEvent,
    Prices,
    RecordedNotification,
    expected_emails,
)
from winecellar.demo.stubs.mail_store import ReceivedEmail
from winecellar.demo.traffic import AcceptedQuote, Totals

AcceptedEvents = Mapping[str, tuple[AcceptedQuote, datetime]]  # event id → price and time of its 202


@dataclass(frozen=True)
class VerificationResult:
    """All lists but `expected` are empty if the run succeeded. `unpublished` are acknowledged event ids."""

    expected: list[ExpectedEmail]
    missing: list[ExpectedEmail]
    unexpected: list[ExpectedEmail]
    sent_twice: list[ExpectedEmail]
    unpublished: list[str]
    superseded: int
    withdrawn: int

    @property
    def is_success(self) -> bool:
        return not (self.missing or self.unexpected or self.sent_twice or self.unpublished)


def verify_emails(
    *,
    alerts: Sequence[AlertModel],
    prices: Prices,
    acknowledged: Collection[str],
    published: Sequence[PriceEvent],
    superseded: Collection[ExpectedEmail],
    recorded: Mapping[ExpectedEmail, RecordedNotification],
    further_fall: Decimal,
    emails: Sequence[ReceivedEmail],
) -> VerificationResult:
    """Compares the emails received with those expected for `alerts`, which nobody changed during the run.

    acknowledged  the event ids in the feed's responses
    published     every price event in order, those of other senders included
    """
    expected = expected_emails(
        alerts=alerts,
        prices=prices,
        events=published,
        superseded=superseded,
        recorded=recorded,
        further_fall=further_fall,
    )
    event_ids = {event.event_id for event in published}
    alert_ids = {alert.id for alert in alerts}
    received = Counter(
        ExpectedEmail(email.alert_id, email.event_id)
        for email in emails
        if email.alert_id in alert_ids and email.event_id in event_ids
    )
    return VerificationResult(
        expected=expected,
        missing=[email for email in expected if email not in received],
        unexpected=sorted(received.keys() - set(expected), key=lambda email: (email.alert_id, email.event_id)),
        sent_twice=[email for email, count in received.items() if count > 1],
        unpublished=sorted(set(acknowledged) - event_ids),
        superseded=len(superseded),
        withdrawn=sum(1 for notification in recorded.values() if notification.offer is None),
    )


def latencies(emails: Sequence[ReceivedEmail], accepted_at: Mapping[str, datetime]) -> list[float]:
    """Returns the milliseconds from each price's 202 to its email, ascending.

    It is 0 if the email arrived before the merchant had read the response.
    """
    return sorted(
        max((email.received_at - accepted_at[email.event_id]).total_seconds() * 1000, 0.0)
        for email in emails
        if email.event_id in accepted_at
    )


def percentile(ascending: Sequence[float], share: float) -> float:
    """Returns the smallest value that at least this share of the values do not exceed."""
    return ascending[max(math.ceil(share * len(ascending)) - 1, 0)]


@dataclass(frozen=True)
class RunStatistics:
    """The results of a demo run.

    `latencies` are in milliseconds, ascending. `acked` counts deliveries by subscription.
    """

    seconds: float
    seed: int
    totals: Totals
    acked: Mapping[str, int]
    emails: int
    latencies: Sequence[float]
    pending_deliveries: int
    dead_letters: Sequence[str]
    errors: Sequence[str]


def format_statistics(run: RunStatistics) -> list[str]:
    totals = run.totals
    acked = ", ".join(f"{name} {count:,}" for name, count in run.acked.items())
    rows = [
        ("prices sent", totals.sent, f"in {totals.requests:,} requests"),
        ("accepted", totals.accepted, f"{totals.unchanged:,} unchanged, {totals.held} held for review"),
        ("events", totals.events, "price changes, each published once"),
        ("processed", sum(run.acked.values()), acked),
        ("emails", run.emails, ""),
        ("duplicates", totals.duplicates, f"recognised, of {totals.retries} requests sent twice on purpose"),
    ]
    if totals.waits or totals.lost_answers:
        rows.append(("retried later", totals.waits, f"and {totals.lost_answers} after a lost response"))
    lines = [f"In {run.seconds:.0f} seconds (seed {run.seed})"]
    lines += [f"  {name:<18}{count:>7,}   {explanation}".rstrip() for name, count, explanation in rows]
    if run.latencies:
        p50, p99 = percentile(run.latencies, 0.50), percentile(run.latencies, 0.99)
        lines.append(
            f"  price to email        p50 {p50:,.0f} ms, p99 {p99:,.0f} ms, slowest {run.latencies[-1]:,.0f} ms"
        )
    return lines


def format_totals(totals: Totals, emails: int) -> str:
    return f"Prices accepted: {totals.accepted:,} · price changes: {totals.events:,} · emails sent: {emails:,}"


def format_verdict(
    run: RunStatistics, result: VerificationResult, alert_names: Mapping[int, str], accepted: AcceptedEvents
) -> tuple[bool, list[str]]:
    """Returns whether the run succeeded, and a line for each problem or one about the success."""
    problems = [
        f"{problem}: {_describe(email, alert_names, accepted)}"
        for problem, emails in (
            ("Missing email", result.missing),
            ("Unexpected email", result.unexpected),
            ("Duplicate email", result.sent_twice),
        )
        for email in emails
    ]
    problems += [f"Accepted, but missing from the message log: {event_id}" for event_id in result.unpublished]
    problems += [f"Dead letter: {line}" for line in run.dead_letters]
    problems += [f"Refused by the feed: {error}" for error in run.errors]
    totals = run.totals
    if totals.duplicates < totals.retries:
        problems.append(f"{totals.retries - totals.duplicates} retries were not recognised as duplicates.")
    unanswered = totals.sent - totals.accepted - totals.refused
    if not totals.sent:
        problems.append("No prices were sent.")
    if unanswered:
        problems.append(f"{unanswered} of {totals.sent} prices got no answer.")
    if run.pending_deliveries:
        problems.append(f"{run.pending_deliveries} messages were still waiting at the end.")
    if problems:
        return False, problems
    count = len(result.expected)
    verdict = f"All expected alert emails arrived ({count} of {count})." if count else "No alert emails were expected."
    if result.superseded:
        verdict += (
            " Once, a newer price replaced the old one before it was checked."
            if result.superseded == 1
            else f" {result.superseded} times, a newer price replaced the old one before it was checked."
        )
    if result.withdrawn:
        verdict += f" Notifications withdrawn because the price changed before sending: {result.withdrawn}."
    return True, [verdict]


def _describe(email: ExpectedEmail, alert_names: Mapping[int, str], accepted: AcceptedEvents) -> str:
    text = f"{alert_names.get(email.alert_id, 'alert')} (alert {email.alert_id}), by {email.event_id}"
    if email.event_id not in accepted:
        return text
    price, accepted_at = accepted[email.event_id]
    amount = format_money(price.quote.new, price.quote.currency)
    return f"{text}: {amount} from {price.quote.merchant_id}, accepted {accepted_at:%H:%M:%S.%f} UTC"
