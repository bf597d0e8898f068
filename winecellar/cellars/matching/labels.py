"""Holds the messages about the wines of bottles."""

from __future__ import annotations

from pricing.names.display_names import with_producer
from winecellar.cellars.models import Bottle

MATCHED = "Matched to {wine}."
FAMILY_MATCHED = "Matched to {wine}. Your bottles get a shop price when a shop lists their vintage."
MATCH_REMOVED = "Match removed. We won’t match these bottles again unless you choose a wine."
ALERT_STAYS = "Your alert still watches {wine}. If that is the wrong wine, delete it under “My alerts”."
GUESS_DECLINED = "We won’t suggest {wine} for these bottles again."
GUESS_OUTDATED = "This question is no longer open."


def confirm_match(bottle: Bottle) -> str:
    """Says what has come of the owner's choice."""
    if bottle.wine:
        return MATCHED.format(wine=bottle.wine.display_name)
    if bottle.relative:
        return FAMILY_MATCHED.format(wine=with_producer(bottle.relative.name, bottle.relative.producer))
    return MATCH_REMOVED
