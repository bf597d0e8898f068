from typing import Any

from pricing.fetching.signing import reseal_keys
from pricing.models import SigningSecret
from security.encryption import ResealCommand


class Command(ResealCommand):
    help = "Encrypt all signing secrets, and the key that signs requests to shops, with the current SECRET_KEY."
    rows = SigningSecret.objects.all()
    columns = ("sealed",)
    advice = "Add the old key to SECRET_KEY_FALLBACKS, or create new secrets for these merchants."

    def handle(self, **options: Any) -> None:
        reseal_keys()
        super().handle(**options)
