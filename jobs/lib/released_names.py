"""Keeps the settings and import paths of the released version working under their old names.

Paths are kept only for modules that the recipes of that release name, that its migrations import, or that are needed
to write the modules that its settings name.
"""

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_loader
from types import ModuleType

SETTINGS = {
    "WORKER_LANES": "WORKER_CONSUMERS",
    "AWAY_PATIENCE": "OUTAGE_RETRY_PERIOD",
    "AWAY_LONGEST_WAIT": "OUTAGE_LONGEST_WAIT",
    "REDRIVE_MOST_RATE": "REDRIVE_MAX_RATE",
    "DECISION_MOST": "DEAD_LETTER_BATCH",
    "DEAD_LETTER_LOOK": "DEAD_LETTER_SCAN_LIMIT",
    "JOURNEY_SHOWN": "EVENT_HISTORY_PAGE",
    "JOURNEY_COUNTED": "EVENT_HISTORY_COUNT_LIMIT",
    "JOURNEY_LOOK": "EVENT_HISTORY_SCAN_LIMIT",
    "JOURNEY_SEARCH": "EVENT_HISTORY_SEARCH_LIMIT",
    "WATCHMAN_INTERVAL": "MONITOR_INTERVAL",
    "MONITOR_WATCHMAN_INTERVAL": "MONITOR_PING_INTERVAL",
    "SUSPENDED_TOO_LONG": "PAUSED_TOO_LONG",
    "DEAD_TUPLES_MOST": "MAX_DEAD_TUPLES",
    "NOTIFY_QUEUE_MOST": "MAX_NOTIFY_QUEUE_SHARE",
    "CONNECTIONS_MOST": "MAX_CONNECTIONS_SHARE",
    "CENSUS_SHARE": "COUNT_TIME_SHARE",
    "GAUGE_FLUSH_INTERVAL": "METRICS_FLUSH_INTERVAL",
    "GAUGE_SILENT_LIMIT": "METRICS_IDLE_LIMIT",
    "GAUGE_LATE_COMMIT": "METRICS_LATE_COMMIT",
    "GAUGE_RETENTION": "METRICS_RETENTION",
    "GAUGE_RATE_OVER": "METRICS_RATE_WINDOW",
    "GAUGE_WINDOW_OVER": "METRICS_LATENCY_WINDOW",
    "GAUGE_PAGE_HOURS": "METRICS_PAGE_HOURS",
    "CATALOGUE_ORDER_PATIENCE": "CATALOGUE_ORDER_TIMEOUT",
    "PAYMENT_PATIENCE": "PAYMENT_ESCALATE_AFTER",
    "PAYMENT_ASK_AGAIN": "PAYMENT_POLL_INTERVAL",
    "PURCHASE_MOST_BOTTLES": "PURCHASE_MAX_BOTTLES",
}
# These named the site's own modules by default. HOOKS has their content, so these values count as not set.
REPLACED_DEFAULTS = {
    "ALARM_JUDGES": "winecellar.alarm_judges",
    "CASE_FILES": "winecellar.case_files",
    "JOURNEYS": "winecellar.journeys",
}
MOVED = {
    "jobs.alarms.judges": "jobs.incidents.alarms",
    "jobs.alarms.rules": "jobs.incidents.alarms",
    "jobs.dead_letters.case_files": "jobs.hooks",
    "jobs.journey.hooks": "jobs.lib.released_hooks",
    "jobs.schedule.declared": "jobs.scheduler.job",
    "jobs.schedule.run": "jobs.scheduler.job",
    "pricing.money_fields": "pricing.models.fields",
    "winecellar.purchases.facts": "winecellar.purchases.payments.status",
}
RENAMED = {
    "jobs.alarms.judges": {"Judge": "HealthCheck"},
    "jobs.dead_letters.case_files": {
        "CannotError": "ReadaptError",
        "Case": "DeadLetterMessage",
        "CaseFiles": "DeadLetterHooks",
    },
    "winecellar.purchases.facts": {"Card": "ProviderCard", "Seen": "PaymentStatus"},
}
PACKAGES = {"jobs.alarms", "jobs.journey", "jobs.schedule"}


class _Finder(MetaPathFinder, Loader):
    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if fullname in MOVED or fullname in PACKAGES:
            return spec_from_loader(fullname, self, is_package=fullname in PACKAGES)
        return None

    def exec_module(self, module: ModuleType) -> None:
        if new := MOVED.get(module.__name__):
            names: dict[str, str] = RENAMED.get(module.__name__, {})

            def get(name: str) -> object:
                return getattr(import_module(new), names.get(name, name))

            module.__dict__["__getattr__"] = get


def install() -> None:
    """Adds the old paths. Called once, when `jobs` is imported."""
    sys.meta_path.append(_Finder())
