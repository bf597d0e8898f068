"""Revokes a signing secret at once."""

from pricing.management.commands import revoke_feed_key
from pricing.models import SigningSecret


class Command(revoke_feed_key.Command):
    help = "Revoke the signing secret that list_signing_secrets shows under this name."
    model = SigningSecret
    metavar = "NAME"
    not_found = "There is no signing secret with the name {prefix}."
    already_revoked = "This secret is already revoked."
