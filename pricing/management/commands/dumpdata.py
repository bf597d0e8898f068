from typing import Any

from django.core.management.commands import dumpdata

ANY_OFFER = "pricing.anyoffer"


class Command(dumpdata.Command):
    """Dumps each offer once, with the model of its partition. AnyOffer is dumped only if it is named."""

    def handle(self, *app_labels: str, **options: Any) -> None:
        if ANY_OFFER not in map(str.lower, app_labels):
            options["exclude"] = [*options["exclude"], ANY_OFFER]
        super().handle(*app_labels, **options)
