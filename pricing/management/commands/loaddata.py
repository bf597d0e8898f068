from typing import Any

from django.core.management.commands import loaddata
from django.db.backends.base.base import BaseDatabaseWrapper


class Command(loaddata.Command):
    """Also resets the sequences behind proxy models, which Django overlooks."""

    def reset_sequences(self, connection: BaseDatabaseWrapper, models: Any) -> None:
        super().reset_sequences(connection, {model._meta.concrete_model for model in models})
