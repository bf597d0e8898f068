"""Stores a plugin's discount beside a product's own price, and what a waiting webhook has displayed."""

from django.db import migrations, models


def price() -> models.DecimalField:
    return models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)


class Migration(migrations.Migration):
    dependencies = [("pricing", "0081_unused_webhooks")]

    operations = [
        migrations.AddField("listing", "discounted_price", price()),
        migrations.AddField("listwait", "displayed_price", price()),
    ]
