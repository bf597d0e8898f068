"""Gives the admin's start page the open incidents."""

from django import template

from jobs.incidents import selectors
from jobs.models import Incident

register = template.Library()
MOST_SHOWN = 10  # Operations has all


@register.simple_tag
def open_incidents() -> list[Incident]:
    return list(selectors.open_incidents().order_by("-pk")[:MOST_SHOWN])
