"""Lists the feed keys, without their secrets."""

from typing import Any

from django.core.management.base import BaseCommand
from django.utils import timezone

from pricing.feeds import credentials
from pricing.models import FeedKey, SigningSecret


class Command(BaseCommand):
    help = "List the feed keys: prefix, merchant, state and note."
    model: type[FeedKey | SigningSecret] = FeedKey

    def handle(self, *args: Any, **options: Any) -> None:
        now = timezone.now()
        for each in self.model._default_manager.order_by("merchant_id", "created_at"):
            kind = f"{each.kind:<12} " if isinstance(each, SigningSecret) else ""
            state = credentials.describe_state(each, now=now)
            self.stdout.write(f"{each.prefix}  {each.merchant_id:<20} {kind}{state:<28} {each.note}".rstrip())
