"""Stores what else a shop system calls a listing, its entered and shown prices, and that a shop's list is owed."""

from django.db import migrations, models


def price() -> models.DecimalField:  # type: ignore[type-arg]
    return models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)


class Migration(migrations.Migration):
    dependencies = [("pricing", "0077_no_table_of_biggest_drops")]

    operations = [
        migrations.AddField("listing", "system_id", models.TextField(blank=True, db_default="")),
        migrations.AddField("listing", "handle", models.TextField(blank=True, db_default="")),
        migrations.AddField("listing", "entered_price", price()),
        migrations.AddField("listing", "shown_price", price()),
        migrations.AddField("pricesource", "asked_at", models.DateTimeField(editable=False, null=True)),
    ]
