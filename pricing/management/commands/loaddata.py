from typing import Any

from django.core.management.commands import loaddata
from django.db.backends.base.base import BaseDatabaseWrapper

from pricing.models import AnyOffer, Offer, SpecialOffer

RESET_OFFER_IDS = "SELECT setval('pricing_offer_id_seq', max(id)) FROM pricing_anyoffer"


class Command(loaddata.Command):
    """Also resets the sequences that Django overlooks: those behind proxy models, and the one that all offers share."""

    def reset_sequences(self, connection: BaseDatabaseWrapper, models: Any) -> None:
        super().reset_sequences(connection, {model._meta.concrete_model for model in models})
        if {AnyOffer, Offer, SpecialOffer}.intersection(models):
            with connection.cursor() as cursor:
                cursor.execute(RESET_OFFER_IDS)
