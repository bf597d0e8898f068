"""Renames a model in Python only. Its table and its key in the export keep their released names."""

from django.conf import settings
from django.db import migrations, models

from jobs.lib.migrations import TextChanges


class Migration(migrations.Migration):
    dependencies = [("alerts", "0017_page_requests")]

    operations = [
        TextChanges(
            [
                migrations.AlterModelTable("MailWish", "alerts_mailwish"),
                migrations.RenameModel("MailWish", "EmailPreference"),
                migrations.AlterModelOptions(
                    "EmailPreference", {"verbose_name": "email preference", "verbose_name_plural": "mail wishes"}
                ),
                migrations.AlterField(
                    "EmailPreference",
                    "user",
                    models.OneToOneField(
                        on_delete=models.CASCADE,
                        primary_key=True,
                        related_name="email_preference",
                        serialize=False,
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
            ]
        )
    ]
