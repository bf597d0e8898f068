"""Lists the signing secrets, without the secrets themselves."""

from pricing.management.commands import list_feed_keys
from pricing.models import SigningSecret


class Command(list_feed_keys.Command):
    help = "List the signing secrets: name, merchant, system, state and note."
    model = SigningSecret
