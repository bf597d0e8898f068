from typing import Any

from django.core.management.commands import loaddata
from django.db.backends.base.base import BaseDatabaseWrapper

from pricing.models import AnyOffer

# Remove after 0.15.0: the sequence belongs to a partition, which 0.14.0 reads.
RESET_OFFER_IDS = "SELECT setval('pricing_offer_id_seq', max(id)) FROM pricing_anyoffer"


class Command(loaddata.Command):
    """Also resets the sequences that Django overlooks: those behind proxy models, and that of the offers."""

    def reset_sequences(self, connection: BaseDatabaseWrapper, models: Any) -> None:
        super().reset_sequences(connection, {model._meta.concrete_model for model in models})
        if AnyOffer in models:
            with connection.cursor() as cursor:
                cursor.execute(RESET_OFFER_IDS)
