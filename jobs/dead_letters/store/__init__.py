"""Runs the SQL for dead letters: reading, deciding, redriving, auditing and alarms.

Guarantee: every decision first locks its dead letters in id order and checks that they are still undecided. When two
people decide at once, each dead letter gets one decision. Callers provide the transaction. Moving deliveries into this
table and back into the queue is in jobs/queue/settle.py.
"""

from jobs.dead_letters.store.deciding import assign, decide, lock_dead_letters, reopen, write_audit
from jobs.dead_letters.store.reading import (
    MAX_GROUPS,
    count_dead_letters,
    count_due,
    count_processed,
    count_published_before,
    count_quarantined,
    count_siblings,
    exclude_newer,
    iterate_messages,
    last_decided_at,
    last_id,
    latest_reasons,
    load_groups,
    load_message,
    load_page,
    load_timeline,
    other_subscriptions,
)
from jobs.dead_letters.store.redriving import (
    count_outcomes,
    failures_again,
    find_abandoned,
    fingerprints_not_refused,
    lock_queued,
    refuse,
    release,
    save_outcomes,
    settle_applied,
)

__all__ = [
    "MAX_GROUPS",
    "assign",
    "count_dead_letters",
    "count_due",
    "count_outcomes",
    "count_processed",
    "count_published_before",
    "count_quarantined",
    "count_siblings",
    "decide",
    "exclude_newer",
    "failures_again",
    "find_abandoned",
    "fingerprints_not_refused",
    "iterate_messages",
    "last_decided_at",
    "last_id",
    "latest_reasons",
    "load_groups",
    "load_message",
    "load_page",
    "load_timeline",
    "lock_dead_letters",
    "lock_queued",
    "other_subscriptions",
    "refuse",
    "release",
    "reopen",
    "save_outcomes",
    "settle_applied",
    "write_audit",
]
