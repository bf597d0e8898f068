"""Adds merchants, raw bodies, prices and files to the pages of dead letters and event histories.

winecellar/hooks.py registers these functions. Only `reprocess_webhook` writes.
"""

from pricing.hooks.dead_letters import describe_loss, find_raw_body, superseded
from pricing.hooks.event_history import SEARCH_ATTRIBUTES, event_origin, find_events, retention_notes
from pricing.hooks.fields import merchant_of
from pricing.hooks.reparsing import readapt_dead_letters, reprocess_webhook

__all__ = [
    "SEARCH_ATTRIBUTES",
    "describe_loss",
    "event_origin",
    "find_events",
    "find_raw_body",
    "merchant_of",
    "readapt_dead_letters",
    "reprocess_webhook",
    "retention_notes",
    "superseded",
]
