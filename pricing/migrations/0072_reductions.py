"""Stores how far wines are below their usual prices."""

import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0071_lapses_in_history"),
    ]

    operations = [
        migrations.CreateModel(
            name="Reduction",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("offers", models.TextField()),
                ("is_general", models.BooleanField()),
                ("percent", models.DecimalField(decimal_places=1, max_digits=4, null=True)),
                ("usual_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                ("usual_currency", models.CharField(blank=True, max_length=3)),
                ("fell_at", models.DateTimeField(null=True)),
                ("checked_at", models.DateTimeField()),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        on_delete=django.db.models.deletion.DO_NOTHING,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "indexes": [
                    models.Index(
                        condition=models.Q(("percent__isnull", False)),
                        fields=["percent"],
                        name="pricing_reduction_percent",
                    )
                ],
            },
        ),
    ]
