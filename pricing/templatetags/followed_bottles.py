"""Finds the pages on which the reader follows a wine."""

from typing import Any

from django import template
from django.db.models import Exists, OuterRef, Q, QuerySet

from pricing.currencies.display_currency import current_reader
from pricing.models import FollowedBottle, Wine
from pricing.offers.selectors import CurrentOffer, load_offers

register = template.Library()


@register.simple_tag
def followed_bottles(wine: Wine, user: Any) -> QuerySet[FollowedBottle]:
    """Returns the user's bottles that are this wine: 1 query."""
    listings = wine.listings.filter(merchant=OuterRef("source__merchant"), source_id=OuterRef("listing_id"))
    bottles = FollowedBottle.objects.filter(Q(private_wine=wine) | Exists(listings), user=user.pk)
    return bottles.select_related("host", "source").defer("pin", "source__product", "source__cached_pages")


@register.simple_tag
def pasted_offers(wine: Wine, user: Any) -> list[CurrentOffer]:
    """Returns the offers of the user's private bottles that are this public wine: 1 query, and one more if any are."""
    if not user.is_authenticated:
        return []
    bottles = FollowedBottle.objects.filter(user=user.pk, known_wine_id=wine.pk, private_wine__isnull=False)
    wine_ids = list(bottles.values_list("private_wine", flat=True))
    return load_offers(wine_ids).in_stock(current_reader(), *wine_ids) if wine_ids else []
