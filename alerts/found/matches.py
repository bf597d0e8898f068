"""Loads and saves what alerts remember of their wines. The caller has locked the alerts."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from datetime import datetime

from django.db.models import Exists, OuterRef

from alerts.decide.rules import AlertKind, AlertSnapshot, AlertState
from alerts.models import Alert, AlertMatch, Decision
from alerts.report.waiting import request_reports
from jobs.lib.database import run
from jobs.messages import dumps
from pricing.models import Wine
from pricing.money.conversion import Converter, CurrencyAmount

MatchKey = tuple[int, str]  # the ids of alert and wine
STORED = [each.name for each in AlertMatch._meta.concrete_fields if each.name not in ("id", "alert", "wine")]
FOUND_COLUMNS = ("alert_id", "wine_id", "found_at", "merchant_id", "event_id")
ADD_FOUND = f"""
INSERT INTO alerts_alertmatch AS stored ({", ".join(FOUND_COLUMNS)})
SELECT {", ".join(FOUND_COLUMNS)} FROM jsonb_populate_recordset(null::alerts_alertmatch, %(rows)s::jsonb)
ON CONFLICT (alert_id, wine_id) DO UPDATE
SET found_at = excluded.found_at, merchant_id = excluded.merchant_id, event_id = excluded.event_id
WHERE stored.last_notified_at IS NULL
"""  # noqa: S608  (constants)


def load_matches(alert_ids: Collection[int], wine_ids: Collection[str]) -> dict[MatchKey, AlertMatch]:
    """Returns the rows of these alerts and wines: 2 queries.

    A wine takes over the row of one that was merged into it, if that was met and its own is not.
    """
    merged = dict(Wine.objects.filter(merged_into__in=wine_ids).values_list("pk", "merged_into"))
    rows = AlertMatch.objects.filter(alert__in=alert_ids, wine__in=[*wine_ids, *merged])
    matches: dict[MatchKey, AlertMatch] = {}
    for row in sorted(rows, key=lambda row: row.wine_id in merged):
        if row.wine_id not in merged:
            matches[row.alert_id, row.wine_id] = row
        elif (key := (row.alert_id, merged[row.wine_id])) not in matches or _is_only_met(row, matches[key]):
            row.pk, row.wine_id, row.found_at = None, merged[row.wine_id], None
            matches[key] = row
    return matches


def _is_only_met(merged: AlertMatch, own: AlertMatch) -> bool:
    return merged.state == AlertMatch.State.FIRED and own.last_notified_at is None


def snapshot_for(alert: Alert, row: AlertMatch, *, country: str, converter: Converter) -> AlertSnapshot:
    """Returns the alert as if it were for the wine of this row alone."""
    return AlertSnapshot(
        kind=AlertKind(alert.kind),
        state=AlertState(row.state),
        currency=alert.currency,
        target=alert.target,
        last_notified_price=row.last_price and converter.convert(row.last_price, alert.currency),
        last_notified_at=row.last_notified_at,
        snoozed_until=alert.snoozed_until,
        wine_id=row.wine_id,
        merchant_id=alert.merchant_id,
        shop=alert.saved_search.shop,
        includes_untaxed=alert.includes_untaxed,
        includes_cases=alert.includes_cases,
        country=country,
        alert_ids=[alert.pk],
    )


@dataclass
class MatchWriter:
    """Collects changes of rows, which may be new, and entries for the histories of their alerts."""

    now: datetime
    decisions: list[Decision] = field(default_factory=list)
    _rows: list[AlertMatch] = field(default_factory=list)

    def mark_found(self, row: AlertMatch, *, merchant_id: str, event_id: str) -> None:
        """Has the wine reported. Its state changes only then, by the price of that time."""
        row.found_at, row.merchant_id, row.event_id = row.found_at or self.now, merchant_id, event_id
        self._rows.append(row)

    def note_price(self, row: AlertMatch, price: CurrencyAmount, *, merchant_name: str) -> None:
        """Remembers the price that the alert's owner knows."""
        row.last_price, row.last_notified_at, row.merchant_name = price, self.now, merchant_name
        row.found_at = None
        self.set_state(row, AlertMatch.State.FIRED)

    def set_state(self, row: AlertMatch, state: str) -> None:
        row.state = state
        self._rows.append(row)

    def write(self) -> None:
        for row in self._rows:
            row.pk = None  # so that new and stored rows share one statement
        AlertMatch.objects.bulk_create(
            self._rows, update_conflicts=True, unique_fields=["alert", "wine"], update_fields=STORED, batch_size=1_000
        )
        Decision.objects.bulk_create(self.decisions, ignore_conflicts=True, batch_size=1_000)
        update_states({row.alert_id for row in self._rows})
        request_reports({row.merchant_id for row in self._rows if row.found_at})


def add_further_vintages(rows: Sequence[AlertMatch]) -> None:
    """Saves new rows that are marked as found. A stored one is marked again only if its wine was never reported."""
    found = [{name: getattr(row, name) for name in FOUND_COLUMNS} for row in rows]
    unique = {(row["alert_id"], row["wine_id"]): row for row in found}
    run(ADD_FOUND, {"rows": dumps(list(unique.values()))})
    request_reports({row.merchant_id for row in rows})


def update_states(alert_ids: Collection[int]) -> None:
    """Shows an alert for a search as met while a wine that it has reported is at its price."""
    met = AlertMatch.objects.filter(alert=OuterRef("pk"), state=AlertMatch.State.FIRED, wine__retired_at=None)
    alerts = Alert.objects.filter(pk__in=alert_ids, wine=None, target__isnull=False, last_notified_at__isnull=False)
    alerts.filter(Exists(met), state=Alert.State.ARMED).update(state=Alert.State.FIRED)
    alerts.filter(~Exists(met), state=Alert.State.FIRED).update(state=Alert.State.ARMED)
