"""Lets us keep asking a failing shop for the products that wait."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0083_product_checks")]

    operations = [
        migrations.AddField("fetchhost", "urgent_free_at", models.DateTimeField(null=True)),
        migrations.AddField("pricesource", "unanswered_since", models.DateTimeField(null=True, editable=False)),
    ]
