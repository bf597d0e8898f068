"""Stores the products that wait for their shop's list, and whether a listing's two prices came apart."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0079_shop_product_indexes")]

    operations = [
        migrations.AddField(
            "listing", "is_pair_assumed", models.BooleanField(db_default=False, default=False, editable=False)
        ),
        migrations.CreateModel(
            name="ListWait",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "merchant_id", "system_id", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                (
                    "merchant",
                    models.ForeignKey(
                        "pricing.merchant", models.CASCADE, related_name="+", db_index=False, db_constraint=False
                    ),
                ),
                ("system_id", models.TextField()),
                ("began_at", models.DateTimeField()),
                ("replaced", models.JSONField(default=list)),
                ("entered_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                ("is_urgent", models.BooleanField(default=False)),
            ],
            options={"default_permissions": ()},
        ),
    ]
