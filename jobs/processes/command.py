"""Provides the base of the commands that run until they are stopped."""

from typing import Any

from django.core.management.base import BaseCommand


class ProcessCommand(BaseCommand):
    """A command that waits for its database, or starts it, and so must get past the system checks without it."""

    def get_check_kwargs(self, options: dict[str, Any]) -> dict[Any, Any]:
        # Without this, Django 6.1 checks the models against every database.
        return {**super().get_check_kwargs(options), "databases": []}
