"""Tells the views who has signed in."""

from django.http import HttpRequest


def user_id(request: HttpRequest) -> int:
    assert request.user.pk is not None, "behind login_required"
    return request.user.pk


def is_confirmed(request: HttpRequest) -> bool:
    """Returns whether the person has confirmed their email address. Until then their alerts are not checked."""
    return bool(getattr(request.user, "address_is_confirmed", False))
