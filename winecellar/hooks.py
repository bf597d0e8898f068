"""Connects apps that must not import each other, and adds the site's details and health checks to the queue."""

from alerts import hooks as alert_hooks
from alerts.channels.services import pause_all
from alerts.corrections import include_untaxed, move_alerts
from alerts.currencies import list_alert_currencies
from alerts.erasure import delete_pending_alerts
from jobs.hooks import DeadLetterHooks, EventHistoryHooks
from pricing import hooks as pricing_hooks
from pricing.currencies import old_rates
from pricing.feeds import raw_requests
from pricing.following.sources import handler as sources_handler
from pricing.following.webhooks import silence
from winecellar.accounts import mailboxes, unsent_emails
from winecellar.cellars.services import move_to_wine
from winecellar.deployment.backups.erasures import record_erasure
from winecellar.deployment.disk import alarms as disk_alarms
from winecellar.deployment.disk.space import database_disk_is_full
from winecellar.event_schemas import MESSAGES
from winecellar.purchases import incident_checks
from winecellar.purchases.erasure import detach_buyer
from winecellar.purchases.stock_counts import count_stock, move_stock
from winecellar.web.wish_lists import create_alerts

COUNT_STOCK = count_stock  # called with the stock counts in merchants' feeds
# Called in the transaction that merges two wines, moves a listing, or undoes either.
MOVE_STOCK, MOVE_ALERTS, MOVE_BOTTLES = move_stock, move_alerts, move_to_wine
INCLUDE_UNTAXED = include_untaxed  # called for a wine that an older release has named “… In Bond” or the like
WINES_WITH_ALERTS = alert_hooks.wines_with_alerts  # a query of IDs; followed shops are read more often for them
CREATE_ALERTS = create_alerts  # called with the wish list of an imported cellar
# Called when a user regains control of an account by resetting the password or first confirming the email address.
PAUSE_CHANNELS = pause_all
# Called with an address whose owner has reported an email as spam, or wants emails again.
BLOCK_MAILBOX, UNBLOCK_MAILBOX = mailboxes.block_address, mailboxes.unblock_address
# Called with user_id and email in the transaction that erases an account, for cleanup beyond deleting rows.
ERASURE_STEPS = [detach_buyer, delete_pending_alerts, unsent_emails.delete_for_address, record_erasure]
DATABASE_DISK_IS_FULL = database_disk_is_full  # asked when the database does not answer

DEAD_LETTERS = DeadLetterHooks(
    origin_word="merchant",
    origin=pricing_hooks.merchant_of,
    schema=MESSAGES.get,
    mask=raw_requests.mask_secrets,
    raw=pricing_hooks.find_raw_body,
    readapt=pricing_hooks.readapt_dead_letters,
    retake=pricing_hooks.reprocess_webhook,
    superseded=pricing_hooks.superseded,
    describe_loss=pricing_hooks.describe_loss,
)
EVENT_HISTORY = EventHistoryHooks(
    origin=lambda message: list(pricing_hooks.event_origin(message)),
    sections=alert_hooks.event_sections,
    find=lambda text: [*alert_hooks.find_events(text), *pricing_hooks.find_events(text)],
    search_attributes=pricing_hooks.SEARCH_ATTRIBUTES,
    search_hint=(
        "You can also enter a wine ID (wn_…), a merchant’s own ID of a request or event, or the Message-ID or number "
        "of an email."
    ),
    limitations=[*pricing_hooks.retention_notes(), alert_hooks.NOT_KEPT],
)
HEALTH_CHECKS = [
    disk_alarms.HEALTH_CHECK,
    incident_checks.HEALTH_CHECK,
    silence.HEALTH_CHECK,
    sources_handler.HEALTH_CHECK,
    old_rates.health_check(alert_currencies=list_alert_currencies),
]
