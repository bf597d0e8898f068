"""Provides a user's bottles of a wine to the templates of other apps, which cannot import cellars."""

from django import template

from winecellar.cellars.models import Bottle
from winecellar.cellars.selectors import bottles_of_wine

register = template.Library()


@register.simple_tag(takes_context=True)
def bottles_held(context: template.Context, wine_id: str) -> list[Bottle]:
    """Returns the signed-in user's bottles of a wine: 1 query, or none for visitors."""
    user = context["user"]
    return bottles_of_wine(user_id=user.pk, wine_id=wine_id) if user.is_authenticated else []
