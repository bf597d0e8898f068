"""Keeps a private wine from everybody but its user. Every view that takes a wine's ID from a request uses it."""

from __future__ import annotations

from django.core.exceptions import BadRequest
from django.http import Http404, HttpRequest
from django.shortcuts import get_object_or_404

from pricing.models import FollowedBottle, Wine
from security.signed_links import LinkSigner

SHOP_LINKS = LinkSigner("private-shop-link")  # lets an email about a private wine lead to the shop without signing in


def get_visible_wine(request: HttpRequest, wine_id: str) -> Wine:
    """Returns the wine, or the one that has replaced it. Raises Http404 for another user's, as if it did not exist."""
    if "\x00" in wine_id:
        raise BadRequest("NUL in the wine's id")
    wine = get_object_or_404(Wine, pk=wine_id)
    wine = wine.merged_into or wine
    if wine.is_private and not FollowedBottle.objects.filter(private_wine=wine, user=request.user.pk or 0).exists():
        raise Http404("No such wine")
    return wine
