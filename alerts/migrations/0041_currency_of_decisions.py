"""Lets the history of an alert keep its currency when the alert gets another."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("alerts", "0040_no_seen_prices")]

    operations = [
        migrations.AddField("decision", "currency", models.TextField(blank=True, db_default="", default="")),
    ]
