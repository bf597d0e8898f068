"""Counts the refused requests of merchants, and gives pasted pages and files of rates models of their own."""

from django.db import migrations, models

PROXY = {"proxy": True, "default_permissions": (), "indexes": [], "constraints": []}


class Migration(migrations.Migration):
    dependencies = [("pricing", "0042_paused_shops")]

    operations = [
        migrations.CreateModel(
            name="RefusedRequests",
            fields=[
                (
                    "merchant",
                    models.OneToOneField(
                        db_constraint=False,
                        on_delete=models.CASCADE,
                        primary_key=True,
                        related_name="+",
                        serialize=False,
                        to="pricing.merchant",
                    ),
                ),
                ("count", models.PositiveBigIntegerField()),
                ("since", models.DateTimeField()),
                ("last_at", models.DateTimeField()),
                ("reason", models.TextField()),
            ],
            options={"verbose_name_plural": "refused requests"},
        ),
        migrations.CreateModel(name="PastedPage", fields=[], options=dict(PROXY), bases=("pricing.pricesource",)),
        migrations.CreateModel(name="RatesFile", fields=[], options=dict(PROXY), bases=("pricing.pricesource",)),
    ]
