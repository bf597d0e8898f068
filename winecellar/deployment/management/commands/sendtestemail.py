from typing import Any

from anymail.exceptions import AnymailError
from django.conf import settings
from django.core.management.base import CommandError
from django.core.management.commands import sendtestemail

from winecellar.operators import labels
from winecellar.operators.greeting import describe_mailbox


class Command(sendtestemail.Command):
    """Says in one line why the email was not sent."""

    def handle(self, *args: Any, **options: Any) -> None:
        try:
            super().handle(*args, **options)
        except (OSError, AnymailError) as error:
            reason = " ".join(str(error).split()).removesuffix(".")
            raise CommandError(labels.TEST_COMMAND_FAILED.format(reason=reason)) from error
        if not settings.EMAIL_URL:
            self.stdout.write(describe_mailbox(settings.SITE_URL))
