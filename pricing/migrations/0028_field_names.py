"""Renames fields in Python only. Their columns keep their names, so that the previous release can run beside it."""

from django.core.validators import MinValueValidator
from django.db import migrations, models

from jobs.lib.migrations import TextChanges


class Migration(migrations.Migration):
    dependencies = [("pricing", "0027_help_texts")]

    operations = [
        TextChanges(
            [
                migrations.RenameField("listing", "said_wine_id", "sent_wine_id"),
                migrations.AlterField(
                    "listing", "sent_wine_id", models.CharField(blank=True, db_column="said_wine_id", max_length=40)
                ),
                migrations.RenameField("listing", "file_said", "details_digest"),
                migrations.AlterField(
                    "listing",
                    "details_digest",
                    models.BigIntegerField(db_column="file_said", editable=False, null=True),
                ),
                migrations.RenameField("listing", "file_asked", "price_digest"),
                migrations.AlterField(
                    "listing", "price_digest", models.BigIntegerField(db_column="file_asked", editable=False, null=True)
                ),
                migrations.RenameField("dailyprice", "asked", "merchant_prices"),
                migrations.AlterField(
                    "dailyprice",
                    "merchant_prices",
                    models.JSONField(
                        db_column="asked", help_text="Each merchant's price and its time. Null if out of stock."
                    ),
                ),
                migrations.RenameField("merchant", "unsaid_size_ml", "default_size_ml"),
                migrations.AlterField(
                    "merchant",
                    "default_size_ml",
                    models.PositiveIntegerField(
                        blank=True,
                        db_column="unsaid_size_ml",
                        validators=[MinValueValidator(1)],
                        help_text="Usually 750. If empty, an operator has to match listings without a size.",
                        null=True,
                        verbose_name="bottle size when the merchant gives none (ml)",
                    ),
                ),
            ]
        )
    ]
