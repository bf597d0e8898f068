"""Provides a wine's last correction to its page."""

from django import template

from pricing.corrections.selectors import standing_corrections
from pricing.models import Correction

register = template.Library()


@register.simple_tag
def last_correction(wine_id: str) -> Correction | None:
    """Returns the wine's latest correction that is not undone: 1 query."""
    return standing_corrections([wine_id]).first()
