"""Checks that nobody can sign in with a password of the demo."""

from __future__ import annotations

from collections.abc import Iterator

from django.conf import settings
from django.contrib.auth.hashers import check_password

from winecellar import embedded_postgres
from winecellar.accounts.models import User
from winecellar.config.published_accounts import PASSWORDS
from winecellar.deployment.doctor.finding import Finding, fail, ok


def check_demo_accounts() -> Iterator[Finding]:
    if embedded_postgres.is_demo():
        yield ok("demo-accounts", "this is the demo's own database")
        return
    accounts = User.objects.filter(email__in=PASSWORDS, is_active=True).order_by("email")
    # Not the user's own check_password, which would save a new hash.
    open_accounts = [
        email for email, stored in accounts.values_list("email", "password") if check_password(PASSWORDS[email], stored)
    ]
    for email in open_accounts:
        remedy = (
            f"Run {settings.MANAGE_COMMAND} changepassword {email} now. Then delete the account in the admin"
            " (“Demo accounts” in docs/hosting/security.md)."
        )
        yield fail("demo-accounts", f"Anybody can sign in as {email}, since the demo's password is published.", remedy)
    if not open_accounts:
        yield ok("demo-accounts", "none with a published password")
