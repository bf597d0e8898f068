"""Takes the notifications of reports, a limited number in each transaction.

A draft takes them in the order of their wines, so it counts each wine once. After each part it keeps the best, and
deletes the others. Most reports have one part. Only a draft with more is stored, until its last part.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from alerts.models import ReportDraft
from alerts.report import counting, store, waiting
from alerts.report.choosing import WaitingNotification, choose_best
from alerts.report.commands import PersonsReport, load_attributes, publish_reports
from alerts.report.store import ReportCounts, ReportPart
from alerts.report.unfinished import find_partly_matched

PART_SIZE = 2_500  # notifications. Each part also loads those that its draft has chosen so far
ROWS_AT_ONCE = 1_000  # of new drafts, and the rest of the last one's part
DRAFTS_PER_QUERY = 50

FinishedDraft = tuple[ReportDraft, list[WaitingNotification]]


def take_next_parts(stored: Sequence[ReportDraft], new: Sequence[ReportDraft], *, now: datetime) -> None:
    """Takes a part of each stored draft and of the first new ones. Publishes the reports that are then complete."""
    parts = _find_parts(stored) + _find_parts(new)
    ids = []
    for part in parts:
        ids += part.draft.chosen_ids + part.notification_ids
    store.lock_alerts_of(ids)
    rows = store.load_waiting(ids)
    partial_ids = _find_partial_events(parts, rows.values())

    finished = []
    left_out: set[int] = set()
    for part in parts:
        draft = part.draft
        found = _select_own(draft, _pick(rows, part.notification_ids), partial_ids[draft.matched_until])
        candidates = _pick(rows, draft.chosen_ids) + found
        _count_wines(draft, found)
        chosen = choose_best(candidates, dict(draft.wines_by_alert))
        left_out |= {row.id for row in candidates} - {row.id for row in chosen}
        if part.is_last:
            finished.append((draft, chosen))
        else:
            _save_progress(part, chosen, now)

    store.delete_waiting(left_out)
    ReportDraft.objects.filter(pk__in=[draft.pk for draft, _ in finished if draft.pk]).delete()
    _publish([(draft, chosen) for draft, chosen in finished if chosen])


def _find_parts(drafts: Sequence[ReportDraft]) -> list[ReportPart]:
    """Returns the next parts of the first drafts, until they have ROWS_AT_ONCE notifications."""
    parts = []
    row_count = 0
    for start in range(0, len(drafts), DRAFTS_PER_QUERY):
        for part in store.find_next_parts(drafts[start : start + DRAFTS_PER_QUERY], size=PART_SIZE):
            parts.append(part)
            row_count += len(part.notification_ids)
            if row_count >= ROWS_AT_ONCE:
                return parts
    return parts


def _find_partial_events(
    parts: Sequence[ReportPart], rows: Collection[WaitingNotification]
) -> dict[datetime | None, set[str]]:
    """Returns the events whose request was only partly matched when a draft began, by its `matched_until`."""
    event_ids = {row.event_id for row in rows}
    times = {part.draft.matched_until for part in parts}
    return {time: find_partly_matched(event_ids, matched_until=time) for time in times}


def _pick(rows: Mapping[int, WaitingNotification], ids: Sequence[int]) -> list[WaitingNotification]:
    return [rows[pk] for pk in ids if pk in rows]


def _select_own(
    draft: ReportDraft, rows: Sequence[WaitingNotification], partial_ids: Collection[str]
) -> list[WaitingNotification]:
    """Leaves out what belongs in a later report: the lists and checks that were unfinished when the draft began."""
    pending_ids = set(draft.pending_alert_ids)
    overdue_at = draft.began_at - waiting.LONGEST_WAIT
    own = []
    for row in rows:
        if row.id > draft.last_notification_id or row.alert_id in pending_ids:
            continue
        if row.event_id in partial_ids and row.created_at > overdue_at:
            continue
        own.append(row)
    return own


def _count_wines(draft: ReportDraft, rows: Sequence[WaitingNotification]) -> None:
    draft.wine_count += len({row.wine_id for row in rows})
    by_alert = Counter(dict(draft.wines_by_alert))
    for alert_id, _ in {(row.alert_id, row.wine_id) for row in rows}:
        by_alert[alert_id] += 1
    draft.wines_by_alert = list(by_alert.items())
    draft.wine_groups = counting.add_wines(draft.wine_groups, rows)


def _save_progress(part: ReportPart, chosen: Sequence[WaitingNotification], now: datetime) -> None:
    draft = part.draft
    draft.last_wine_id = part.last_wine_id
    draft.chosen_ids = [row.id for row in chosen]
    draft.continued_at = now
    draft.save()


def _publish(finished: Sequence[FinishedDraft]) -> None:
    """Ends the wait of the chosen notifications, gives them the counts of their report, and publishes its commands."""
    reports = []
    counts = []
    event_ids: set[str] = set()
    for draft, chosen in finished:
        # An edit deletes the waiting notifications of its alert, and so takes that alert out of the draft.
        remaining_ids = {row.alert_id for row in chosen}
        total = draft.wine_count - counting.count_dropped(draft.wine_groups, remaining_ids)
        reports.append(PersonsReport(draft.owner_id, chosen, is_list=total > 1))
        counts += _make_counts(draft, chosen, total)
        event_ids.update(row.event_id for row in chosen)

    store.end_waits(counts)
    publish_reports(reports, load_attributes(event_ids))


def _make_counts(draft: ReportDraft, chosen: Sequence[WaitingNotification], total: int) -> list[ReportCounts]:
    """Returns the counts for the notifications of each alert."""
    unnamed = total - len({row.wine_id for row in chosen})
    ids_by_alert: dict[int, list[int]] = defaultdict(list)
    for row in chosen:
        ids_by_alert[row.alert_id].append(row.id)

    # A draft that is older than the column `wine_groups` has its first wines in no group. An upgraded database or a
    # restored backup can always bring one, so this check stays.
    has_all_groups = sum(size for _, size in draft.wine_groups) == draft.wine_count
    groups = {}
    if unnamed and len(ids_by_alert) > 1 and has_all_groups:
        groups = counting.split_by_alert(draft.wine_groups)
    return [ReportCounts(ids, total - 1, unnamed, groups.get(alert_id)) for alert_id, ids in ids_by_alert.items()]
