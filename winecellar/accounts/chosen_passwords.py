"""Decides which password a new account gets if its address is signed up more than once.

Anybody can sign up with any address, before or after its owner. So each browser keeps the hash of the password that it
has chosen. If the passwords differ, the account has none, until its link is opened in a browser that has chosen one.
"""

from __future__ import annotations

from django.contrib.auth.hashers import identify_hasher, make_password
from django.http import HttpRequest

from winecellar.accounts.models import User

SIGNED_UP_AS = "signed_up_as"  # the session's key for the account whose password this browser has chosen
CHOSEN_HASH = "chosen_hash"  # and for the hash of that password


def remember(request: HttpRequest, user: User, password_hash: str) -> None:
    request.session[SIGNED_UP_AS] = user.reference
    request.session[CHOSEN_HASH] = password_hash


def is_chosen_here(request: HttpRequest, user: User) -> bool:
    return bool(request.session.get(SIGNED_UP_AS) == user.reference)


def choose_again(request: HttpRequest, user: User, password: str) -> None:
    """Notes the password of a further sign-up. It hashes once, so it takes as long as the first. Lock the user."""
    salt = identify_hasher(user.password).decode(user.password)["salt"] if user.has_usable_password() else None
    password_hash = make_password(password, salt)
    if request.session.get(CHOSEN_HASH) == user.password:  # this browser has changed its mind
        user.password = password_hash
    elif password_hash != user.password:
        user.set_unusable_password()
    user.save(update_fields=["password"])
    remember(request, user, password_hash)


def settle(request: HttpRequest, user: User) -> None:
    """Gives an account without a password the one that this browser has chosen. Call it when its link is used."""
    if not is_chosen_here(request, user):
        return
    password_hash = request.session.pop(CHOSEN_HASH, None)
    if password_hash and not user.has_usable_password():
        user.password = password_hash
        user.save(update_fields=["password"])
