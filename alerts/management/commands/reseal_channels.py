from typing import Any

from alerts.deliver.email.unsubscribe import keep_old_keys
from alerts.models import Channel
from security.encryption import ResealCommand


class Command(ResealCommand):
    help = (
        "Encrypt the addresses and secrets of all channels with the current SECRET_KEY, and keep unsubscribe links in "
        "old emails working."
    )
    rows = Channel.objects.all()
    columns = ("sealed_address", "sealed_secret", "sealed_old_secret")
    advice = (
        "Add the old key to SECRET_KEY_FALLBACKS. Otherwise these channels are turned off at their next notification."
    )

    def handle(self, **options: Any) -> None:
        keep_old_keys()
        super().handle(**options)
