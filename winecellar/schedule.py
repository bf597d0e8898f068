"""Declares the site's scheduled jobs, each with its cron expression in UTC.

By default a job is skipped while it still runs, and only its latest missed run is caught up. If no run completes within
`heartbeat`, an alarm opens. jobs/scheduler/job.py describes all fields. The queue's own jobs are in
jobs/scheduled_jobs.py.
"""

from datetime import timedelta
from functools import partial

from django.conf import settings

from alerts import scheduled_jobs as alerts_scheduled_jobs
from alerts.deliver import silence
from alerts.deliver.digest import generate
from alerts.hooks import list_alert_currencies
from alerts.pasted import scheduled_jobs as pages_scheduled_jobs
from jobs.scheduler.job import CatchUp, Job
from pricing.catalogues import scheduled_jobs as catalogues_scheduled_jobs
from pricing.catalogues.missing import missing_rows
from pricing.feeds import idempotency, raw_requests
from pricing.following.sources import rates
from pricing.following.sources import scheduled_jobs as sources_scheduled_jobs
from pricing.freshness import lapses, stated_ends
from pricing.history import reduction_store
from pricing.listings import scheduled_jobs as listings_scheduled_jobs
from pricing.pictures import scheduled_jobs as pictures_scheduled_jobs
from pricing.search import index as search_index
from pricing.search import unread_index
from winecellar.accounts import scheduled_jobs as accounts_scheduled_jobs
from winecellar.cellars.importing.preview.services import purge_previews
from winecellar.cellars.matching import links
from winecellar.cellars.photos import services as photos_services
from winecellar.cellars.valuation import nightly
from winecellar.cellars.weekly_email import drink_reminders, weekly_cellar_values
from winecellar.deployment import scheduled_jobs as deployment_scheduled_jobs
from winecellar.deployment.backups.restoring import BACKUP_JOB
from winecellar.purchases import scheduled_jobs as purchases_scheduled_jobs
from winecellar.purchases.payments import cards
from winecellar.upgrades import CONVERSIONS

MINUTE = timedelta(minutes=1)
HOUR = timedelta(hours=1)
NIGHTLY = settings.NIGHTLY_HEARTBEAT_LIMIT

SCHEDULE = [
    # Finds the reduced wines for the search, the home page and the weekly email.
    Job("price-drops", "*/15 * * * *", reduction_store.refresh,
        heartbeat=HOUR, time_limit=5 * MINUTE),
    # Rebuilds the search documents of another version, and converts their prices by the latest rates.
    Job("search-documents", "50 * * * *", search_index.update_outdated,
        heartbeat=6 * HOUR, time_limit=30 * MINUTE),
    # Lets search find the listings without a wine that no price list has brought, such as those of webhooks.
    Job("unread-listings", "*/5 * * * *", unread_index.update_all,
        heartbeat=6 * HOUR, time_limit=4 * HOUR),
    # Values every cellar. Missed nights are caught up for up to a week, each as of its own scheduled time.
    Job("value-cellars", "0 2 * * *", nightly.run,
        catch_up=CatchUp.each(7), heartbeat=NIGHTLY, time_limit=60 * MINUTE),
    # Creates the weekly digest for each user with an alert or a cellar. Only the latest missed Monday is caught up,
    # because older digests are out of date.
    Job("weekly-digest", "0 8 * * 1", partial(generate.run, cellar_values=weekly_cellar_values, drinks=drink_reminders),
        heartbeat=7 * 24 * HOUR + 2 * HOUR, time_limit=60 * MINUTE),
    # Summarizes the last day's alerts for users who chose a daily email, at their first run from 8 AM.
    Job("daily-summaries", "0 * * * *", generate.run_daily,
        heartbeat=3 * HOUR, time_limit=30 * MINUTE),
    # Releases expired reservations, and hands payments whose outcome has been unknown for a day to an operator.
    Job("purchase-upkeep", "* * * * *", purchases_scheduled_jobs.run,
        heartbeat=15 * MINUTE, time_limit=4 * MINUTE, attempts=1),
    # Looks up open disputes, held orders and unsettled transfers, and searches for payments that have no order.
    Job("payment-reconciliation", "17 * * * *", purchases_scheduled_jobs.reconcile,
        heartbeat=3 * HOUR, time_limit=4 * MINUTE, attempts=1),
    # Deletes removed cards and the customers of erased accounts at the payment provider.
    Job("payment-removals", "*/5 * * * *", cards.run_deletions,
        heartbeat=30 * MINUTE, time_limit=4 * MINUTE, attempts=1),
    # Rechecks alerts whose snooze has ended, and news that was held back. Asks again for reports that have failed.
    Job("alert-snoozes", "*/5 * * * *", alerts_scheduled_jobs.end_snoozes,
        heartbeat=30 * MINUTE, time_limit=4 * MINUTE),
    # Sends one email to each user with an alert for a wine that is no longer listed.
    Job("retired-wines", "*/5 * * * *", alerts_scheduled_jobs.notify_of_retired_wines,
        heartbeat=30 * MINUTE, time_limit=4 * MINUTE),
    # Emails users whose alerts get no price that we can read. Daily, so that shops that fail on one day share an email.
    Job("silent-alerts", "45 8 * * *", silence.notify_of_silence,
        heartbeat=NIGHTLY, time_limit=60 * MINUTE),
    # Emails users whose bottle has left its pasted page, and deletes the pages and private wines that nobody follows.
    Job("pasted-pages", "*/5 * * * *", pages_scheduled_jobs.run,
        heartbeat=30 * MINUTE, time_limit=4 * MINUTE),
    # Purges deleted alerts that were not restored in time, with their decisions and notifications.
    Job("deleted-alerts", "25 3 * * *", alerts_scheduled_jobs.purge_deleted,
        heartbeat=NIGHTLY, time_limit=30 * MINUTE),
    # Deletes stored responses to feed requests that merchants will no longer retry.
    Job("feed-answers", "40 3 * * *", idempotency.delete_old_answers,
        heartbeat=NIGHTLY, time_limit=30 * MINUTE),
    # Deletes old raw request bodies, which are kept for a while so that a fixed adapter can reprocess them.
    Job("raw-bodies", "45 3 * * *", raw_requests.delete_old_bodies,
        heartbeat=NIGHTLY, time_limit=30 * MINUTE),
    # Deletes expired sessions, account emails with expired links, and old counts of sign-in attempts.
    Job("account-leftovers", "55 3 * * *", accounts_scheduled_jobs.purge,
        heartbeat=NIGHTLY, time_limit=30 * MINUTE),
    # Matches the bottles that are due: new and edited ones, and all after an upgrade that changes the matcher.
    Job("match-bottles", "*/5 * * * *", links.match_due_bottles,
        heartbeat=6 * HOUR, time_limit=4 * HOUR),
    # Deletes cellar files that were uploaded but never confirmed.
    Job("import-previews", "5 4 * * *", purge_previews,
        heartbeat=NIGHTLY, time_limit=30 * MINUTE),
    # Deletes photos of labels within an hour, unless they were kept as the pictures of bottles.
    Job("label-photos", "*/15 * * * *", photos_services.delete_old_photos,
        heartbeat=HOUR, time_limit=4 * MINUTE),
    # Queues downloads of merchants' new and changed pictures.
    Job("due-pictures", "*/5 * * * *", pictures_scheduled_jobs.queue_due_pictures,
        heartbeat=HOUR, time_limit=4 * MINUTE),
    # Matches the waiting listings of merchants that an operator has allowed to add wines.
    Job("waiting-listings", "*/5 * * * *", listings_scheduled_jobs.match_waiting,
        heartbeat=6 * HOUR, time_limit=4 * HOUR),
    # Queues checks of the shops that we follow, each on its own schedule.
    Job("due-sources", "*/5 * * * *", sources_scheduled_jobs.queue_due_sources,
        heartbeat=HOUR, time_limit=4 * MINUTE),
    # Subscribes to daily exchange rates when the site needs them, if no operator has been asked.
    Job("needed-rates", "40 * * * *", partial(rates.subscribe_if_needed, alert_currencies=list_alert_currencies),
        heartbeat=6 * HOUR, time_limit=4 * MINUTE),
    # Ends the offers of unreadable shops and silent merchants.
    Job("unconfirmed-offers", "35 * * * *", lapses.end_unconfirmed_offers,
        heartbeat=6 * HOUR, time_limit=30 * MINUTE),
    # Marks the wines as out of stock that their merchants' lists have not had for a week.
    Job("missing-wines", "20 * * * *", missing_rows.sell_out_all,
        heartbeat=6 * HOUR, time_limit=30 * MINUTE),
    # Ends the offers whose sale or expiry date has passed.
    Job("expired-offers", "*/5 * * * *", stated_ends.end_expired_offers,
        heartbeat=6 * HOUR, time_limit=30 * MINUTE),
    # Deletes pictures that no wine uses any more.
    Job("unused-pictures", "15 4 * * *", pictures_scheduled_jobs.delete_unused_pictures,
        heartbeat=NIGHTLY, time_limit=30 * MINUTE),
    # Deletes old catalogue files and, much later, their reports. Also incomplete uploads and old unmatched listings.
    Job("catalogue-files", "55 3 * * *", catalogues_scheduled_jobs.purge,
        heartbeat=NIGHTLY, time_limit=30 * MINUTE),
    # Deletes the decisions of alerts and the summaries that are older than the message log.
    Job("alert-history", "27 3 * * *", alerts_scheduled_jobs.purge_history,
        heartbeat=NIGHTLY, time_limit=30 * MINUTE),
    # Saves the database to BACKUP_FOLDER, after the night's deletions.
    Job(BACKUP_JOB, "33 4 * * *", deployment_scheduled_jobs.back_up,
        heartbeat=NIGHTLY, time_limit=6 * HOUR),
    # Notes erased accounts in BACKUP_FOLDER, for a restore after the database was lost.
    Job("erasure-file", "* * * * *", deployment_scheduled_jobs.save_erasures,
        heartbeat=6 * HOUR, time_limit=4 * MINUTE, attempts=1),
    # Measures the disks of the database and the backups, for their alarms.
    Job("disk-usage", "*/15 * * * *", deployment_scheduled_jobs.measure_disks,
        heartbeat=3 * HOUR, time_limit=4 * MINUTE),
    # Convert the data of earlier releases, and stop when they are done.
    *CONVERSIONS,
]  # fmt: skip
