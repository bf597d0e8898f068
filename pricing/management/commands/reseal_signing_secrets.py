from pricing.models import SigningSecret
from security.encryption import ResealCommand


class Command(ResealCommand):
    help = "Encrypt all signing secrets with the current SECRET_KEY."
    rows = SigningSecret.objects.all()
    columns = ("sealed",)
    advice = "Add the old key to SECRET_KEY_FALLBACKS, or create new secrets for these merchants."
