"""Adds the site's details and health checks to the queue. The setting HOOKS can name another module like this."""

from collections.abc import Callable

from django.conf import settings

from alerts import hooks as alert_hooks
from alerts.hooks import list_alert_currencies
from jobs.hooks import DeadLetterHooks, EventHistoryHooks
from pricing import hooks as pricing_hooks
from pricing.currencies import old_rates
from pricing.feeds import raw_requests
from pricing.freshness import missing_prices
from pricing.previews import open_questions
from winecellar.config.setups import Setup
from winecellar.deployment.disk import alarms as disk_alarms
from winecellar.event_schemas import MESSAGES
from winecellar.purchases import incident_checks

# A site's own clean-up, called with user_id and email in the transaction that erases an account.
ERASURE_STEPS: list[Callable[..., None]] = []

# Whoever starts `serve` by hand also stops it, and needs no alarm about that.
MAY_BE_OFF = settings.SETUP is Setup.TERMINAL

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
    missing_prices.HEALTH_CHECK,
    open_questions.HEALTH_CHECK,
    old_rates.health_check(alert_currencies=list_alert_currencies),
]
