"""Lets us ask a WooCommerce shop for single products, at a pace of its own."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0082_discounts")]

    operations = [
        migrations.AddField("listwait", "asked_at", models.DateTimeField(null=True)),
        migrations.AddField(
            "listwait", "discounted_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)
        ),
        migrations.AddField("listwait", "has_new_details", models.BooleanField(default=False, db_default=False)),
        migrations.AddField("listwait", "outdated", models.JSONField(default=list, db_default=[])),
        migrations.AddField("pricesource", "products_due_at", models.DateTimeField(null=True, editable=False)),
        migrations.AddField("pricesource", "products_paced_until", models.DateTimeField(null=True, editable=False)),
    ]
