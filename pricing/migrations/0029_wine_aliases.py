"""Adds what the matcher remembers about wines, and lets wines lack a producer, colour or vintage."""

import django.db.models.deletion
import django.db.models.functions.datetime
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0028_second_release_indexes"),
    ]

    operations = [
        migrations.CreateModel(
            name="LikelyDuplicate",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "dismissed_at",
                    models.DateTimeField(
                        help_text="When an operator decided that they are different wines.", null=True
                    ),
                ),
                (
                    "other",
                    models.ForeignKey(
                        db_constraint=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="WineAlias",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("merchant_id", models.CharField(blank=True, max_length=40)),
                ("source_id", models.CharField(blank=True, max_length=200)),
                ("title", models.CharField(max_length=500)),
                ("producer", models.CharField(blank=True, max_length=200)),
                ("category", models.CharField(blank=True, max_length=500)),
                ("gtin", models.CharField(blank=True, max_length=14, verbose_name="GTIN")),
                ("lwin", models.CharField(blank=True, max_length=7, verbose_name="LWIN")),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="aliases",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "verbose_name_plural": "wine aliases",
            },
        ),
        migrations.CreateModel(
            name="WineKey",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "key", "wine_id", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("key", models.BigIntegerField()),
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
        migrations.AddField(
            model_name="wine",
            name="keys_version",
            field=models.IntegerField(db_default=0, editable=False),
        ),
        migrations.AddField(
            model_name="wine",
            name="merged_into",
            field=models.ForeignKey(
                db_constraint=False,
                db_index=False,
                editable=False,
                help_text="The wine that replaces this duplicate, which is retired.",
                null=True,
                on_delete=django.db.models.deletion.PROTECT,
                related_name="merged_wines",
                to="pricing.wine",
            ),
        ),
        migrations.AddField(
            model_name="wine",
            name="vintage_unknown",
            field=models.BooleanField(
                db_default=False,
                help_text="Shops name no year and do not call it NV.",
                verbose_name="vintage not stated",
            ),
        ),
        migrations.AlterField(
            model_name="wine",
            name="colour",
            field=models.CharField(
                blank=True,
                choices=[
                    ("red", "Red"),
                    ("white", "White"),
                    ("rose", "Rosé"),
                    ("sparkling", "Sparkling"),
                    ("sweet", "Sweet"),
                    ("fortified", "Fortified"),
                ],
                max_length=10,
            ),
        ),
        migrations.AlterField(
            model_name="wine",
            name="country",
            field=models.CharField(blank=True, max_length=80),
        ),
        migrations.AlterField(
            model_name="wine",
            name="producer",
            field=models.CharField(blank=True, max_length=200),
        ),
        migrations.AlterField(
            model_name="merchant", name="adds_wines", field=models.BooleanField(db_default=False, default=True)
        ),
        migrations.AddConstraint(
            model_name="likelyduplicate",
            constraint=models.UniqueConstraint(fields=("wine", "other"), name="pricing_likelyduplicate_identity"),
        ),
    ]
