"""Provides the notice for a user whose membership of a household was ended."""

from django import template

from winecellar.cellars.household.departures import select_departures
from winecellar.cellars.models import Departure

register = template.Library()


@register.simple_tag
def announced_departure(user_id: int) -> Departure | None:
    """Returns the latest departure whose notice the user has not dismissed: 1 query."""
    return select_departures(user_id).filter(is_announced=True).first()
