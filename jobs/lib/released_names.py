"""Lists the settings and import paths of earlier releases with their new names. deprecation.py keeps them working.

A path is here if the manual or a recipe of a release offers it, if a released migration imports it, or if it is needed
to write a module that a setting names.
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
# Modules that are gone, and where their names are now.
MOVED = {
    "alerts.channels.vendors": "alerts.channels.apprise_services",
    "alerts.forms": "alerts.views.forms",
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
    "jobs.schedule.declared": "jobs.scheduler.job",
    "jobs.schedule.run": "jobs.scheduler.job",
    "pricing.catalogues.delimited": "pricing.catalogues.readers.csv_rows",
    "pricing.catalogues.options": "pricing.catalogues.readers.options",
    "pricing.catalogues.reading": "pricing.catalogues.readers.open_catalogue",
    "pricing.catalogues.rows": "pricing.catalogues.readers.rows",
    "pricing.catalogues.stream": "pricing.catalogues.readers.text_stream",
    "pricing.catalogues.xml_rows": "pricing.catalogues.readers.xml_rows",
    "pricing.feed_models": "pricing.models",
    "pricing.feeds.canonical": "pricing.feeds.observations",
    "pricing.money_fields": "pricing.models.fields",
    "pricing.rules": "pricing.offers.rules",
    "winecellar.accounts.letters": "winecellar.accounts.labels",
    "winecellar.demo.mail_api": "winecellar.demo.stubs.mail_api",
    "winecellar.demo.payments_api": "winecellar.demo.stubs.payments_api",
    "winecellar.deployment.roles": "winecellar.deployment.database_roles",
    "winecellar.purchases.facts": "winecellar.purchases.payments.status",
    "winecellar.purchases.saga": "winecellar.purchases.state_machine",
}
PACKAGES = {"jobs.alarms", "jobs.journey", "jobs.schedule"}  # gone too
# Names that have changed or are somewhere else. A module that still exists calls `deprecation.keep_old_names`.
RENAMED = {
    "alerts.forms.WatchForm": "alerts.views.forms.AlertForm",
    "alerts.rules.Kind": "alerts.rules.AlertKind",
    "jobs.alarms.judges.Judge": "jobs.incidents.alarms.HealthCheck",
    "jobs.database.tell_the_server": "jobs.lib.database.set_session_timeouts",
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
    "pricing.catalogues.delimited.read_named": "pricing.catalogues.readers.csv_rows.read",
    "pricing.catalogues.rows.Raw": "pricing.catalogues.readers.rows.RawRow",
    "pricing.catalogues.rows.Rejected": "pricing.catalogues.readers.rows.RejectedRow",
    "pricing.catalogues.xml_rows.products": "pricing.catalogues.readers.xml_rows.read_products",
    "pricing.feeds.canonical.Delivery": "pricing.feeds.observations.ObservationBatch",
    "pricing.feeds.shops.Brought": "pricing.feeds.shops.common.ShopUpdate",
    "pricing.listings.matching.ListedPrice": "pricing.listings.listed.ListedPrice",
    "pricing.listings.matching.read_listing": "pricing.listings.listed.read_listing",
    "pricing.pictures.views.register": "pricing.templatetags.pictures.register",
    "pricing.rules.Observation": "pricing.offers.rules.PriceObservation",
    "pricing.rules.Verdict": "pricing.offers.rules.PriceVerdict",
    "winecellar.accounts.letters.Letter": "winecellar.accounts.labels.AccountEmail",
    "winecellar.accounts.letters.Written": "winecellar.accounts.emails.ComposedEmail",
    "winecellar.accounts.services.queue_mail": "winecellar.accounts.services.queue_email",
    "winecellar.deployment.roles.Rule": "winecellar.deployment.database_roles.TableRule",
    "winecellar.purchases.facts.Card": "winecellar.purchases.payments.status.ProviderCard",
    "winecellar.purchases.facts.Seen": "winecellar.purchases.payments.status.PaymentStatus",
    "winecellar.purchases.saga.Step": "winecellar.purchases.state_machine.SagaStep",
}
# Arguments and fields that have changed: all of them in their old order, as `old=new`, `same` or `unused=`.
ARGUMENTS = {
    "jobs.journey.hooks.Journeys": (
        "origin became=sections find sought=search_attributes hint=search_hint not_kept=limitations"
    ),
    "jobs.journey.hooks.Note": "at what=description url",
    "jobs.lib.migrations.TextChanges": "changes=state_operations",
    "pricing.catalogues.delimited.read_named": "text settings now names fixed",
    "pricing.feeds.canonical.Delivery": (
        "observations where=paths delivery_id ignored_fields key meaning=content field=key_field attributes"
    ),
    "pricing.feeds.shops.Brought": "asks=prices gone=removed when=occurred_at",
    "winecellar.accounts.letters.Letter": "subject says=text button link then=footer wanted=lifetime",
    "winecellar.accounts.letters.Written": "subject text html wanted=lifetime",
    "winecellar.accounts.services.queue_mail": "to user letter=email now",
    "winecellar.deployment.roles.Rule": "tables why=reason web worker admin read",
    "winecellar.purchases.saga.Step": "name category may_fail command= undone_by undo_command= residue",
}
