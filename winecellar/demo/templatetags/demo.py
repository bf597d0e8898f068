"""Names the demo's account for the sign-in page."""

from __future__ import annotations

from functools import lru_cache

from django import template
from django.conf import settings
from django.contrib.auth.hashers import check_password

from winecellar.accounts.models import User
from winecellar.demo.data.catalogue import COLLECTOR, CataloguePerson

register = template.Library()


@register.simple_tag
def demo_account() -> CataloguePerson | None:
    """Returns the demo's collector if this site has the account, with its published password. Never in production."""
    if settings.PRODUCTION:
        return None
    stored = User.objects.filter(email=COLLECTOR.email, is_active=True).values_list("password", flat=True).first()
    return COLLECTOR if stored and _is_published_password(stored) else None


@lru_cache(maxsize=1)  # checking a password is slow on purpose
def _is_published_password(stored: str) -> bool:
    return check_password(COLLECTOR.password, stored)
