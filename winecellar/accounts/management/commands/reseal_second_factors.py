from typing import Any

from allauth.mfa.models import Authenticator

from security.encryption import ResealCommand, reseal

SECRETS = {"secret", "seed"}  # of an authenticator app, and of recovery codes


class Command(ResealCommand):
    help = "Encrypt the secrets of all second factors with the current SECRET_KEY."
    rows = Authenticator.objects.filter(type__in=[Authenticator.Type.TOTP, Authenticator.Type.RECOVERY_CODES])
    columns = ("data",)
    advice = "Add the old key to SECRET_KEY_FALLBACKS, or remove these second factors in the admin."

    def reseal_value(self, value: dict[str, Any]) -> dict[str, Any]:
        return {name: reseal(part) if name in SECRETS else part for name, part in value.items()}
