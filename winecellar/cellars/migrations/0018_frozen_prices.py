"""Adds the prices of a night by the country of the owners, and with their shops."""

import django.contrib.postgres.fields
import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0017_deferred_keys"),
        ("pricing", "0062_lapses"),
    ]

    operations = [
        migrations.CreateModel(
            name="FrozenPrice",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "day",
                        "wine_id",
                        "country",
                        "includes_untaxed",
                        blank=True,
                        editable=False,
                        primary_key=True,
                        serialize=False,
                    ),
                ),
                ("day", models.DateField()),
                ("country", models.CharField(max_length=2)),
                ("includes_untaxed", models.BooleanField()),
                ("size_ml", models.PositiveIntegerField()),
                ("usd", models.DecimalField(decimal_places=8, max_digits=18)),
                ("currency", models.CharField(max_length=3)),
                ("last_seen_on", models.DateField(null=True)),
                ("merchant_id", models.CharField(max_length=40)),
                (
                    "lapsed_merchant_ids",
                    django.contrib.postgres.fields.ArrayField(base_field=models.CharField(max_length=40), size=None),
                ),
                ("previous_share", models.FloatField(null=True)),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=django.db.models.deletion.DO_NOTHING,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
        ),
    ]
