"""Lists the settings and import paths of earlier releases with their new names. deprecation.py keeps them working.

A path is here if the manual or a recipe of a release offers it, if a released migration imports it, or if it is needed
to write a module that a setting names. Other packages can have a module like this one.
"""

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
}
# Modules that are gone, and where their names are now.
MOVED = {
    "jobs.alarms.judges": "jobs.incidents.alarms",
    "jobs.alarms.rules": "jobs.incidents.alarms",
    "jobs.database": "jobs.lib.database",
    "jobs.dead_letters.case_files": "jobs.hooks",
    "jobs.dead_letters.models": "jobs.models",
    "jobs.journey.hooks": "jobs.hooks",
    "jobs.lib.encryption": "security.encryption",
    "jobs.lib.migrations": "django.db.migrations",
    "jobs.lib.safe_http": "security.safe_http",
    "jobs.lib.signed_links": "security.signed_links",
    "jobs.metrics.views": "jobs.views",
    "jobs.schedule.declared": "jobs.scheduler.job",
    "jobs.schedule.run": "jobs.scheduler.job",
    "jobs.worker.external_consumer": "jobs.worker.external.consumer",
}
PACKAGES = {"jobs.alarms", "jobs.journey", "jobs.schedule"}  # gone too
# Names that have changed or are somewhere else. A module that still exists calls `deprecation.keep_old_names`.
RENAMED = {
    "jobs.alarms.judges.Judge": "jobs.incidents.alarms.HealthCheck",
    "jobs.database.tell_the_server": "jobs.lib.database.recovery.set_session_timeouts",
    "jobs.dead_letters.case_files.CannotError": "jobs.hooks.ReadaptError",
    "jobs.dead_letters.case_files.Case": "jobs.hooks.DeadLetterMessage",
    "jobs.dead_letters.case_files.CaseFiles": "jobs.hooks.DeadLetterHooks",
    "jobs.journey.hooks.Found": "jobs.hooks.FoundEvent",
    "jobs.journey.hooks.Journeys": "jobs.hooks.EventHistoryHooks",
    "jobs.journey.hooks.Published": "jobs.hooks.LoggedEvent",
    "jobs.lib.migrations.TextChanges": "django.db.migrations.SeparateDatabaseAndState",
    "jobs.lib.safe_http.NoAnswerError": "jobs.lib.http.client.NoAnswerError",
    "jobs.lib.safe_http.TooLongError": "jobs.lib.http.client.TooLongError",
    "jobs.worker.external_consumer.release_slot": "jobs.lib.effect_slots.release_slot",
}
# Arguments and fields that have changed: all of them in their old order, as `old=new`, `same` or `unused=`.
ARGUMENTS = {
    "jobs.journey.hooks.Journeys": (
        "origin became=sections find sought=search_attributes hint=search_hint not_kept=limitations"
    ),
    "jobs.journey.hooks.Note": "at what=description url",
    "jobs.lib.migrations.TextChanges": "changes=state_operations",
}
