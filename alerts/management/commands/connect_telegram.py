from typing import Any

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError

from alerts.deliver.channels import telegram
from jobs.lib.http.client import NoAnswerError


class Command(BaseCommand):
    help = "Register this site with Telegram, so that people can connect their chats. Run it once for each new bot."

    def handle(self, *args: Any, **options: Any) -> None:
        if not settings.TELEGRAM_BOT:
            raise CommandError("TELEGRAM_BOT is not set. Use the bot's name and token, such as cellar_bot:12345:AAE…")
        try:
            status = telegram.register_webhook()
        except NoAnswerError as error:
            raise CommandError(f"Telegram could not be reached. {error} Try again.") from None
        if status != 200:
            raise CommandError(
                f"Telegram answered {status}. Check the token in TELEGRAM_BOT, and that SITE_URL is https."
            )
        self.stdout.write("Connected. The settings page now has a button for Telegram.")
