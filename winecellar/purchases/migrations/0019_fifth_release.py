"""Makes the changes of 0.4.0."""

from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration


class Migration(SquashedMigration):
    replaces = [
        ("purchases", "0018_ordered_bottle"),
        ("purchases", "0019_orders_after_a_restore"),
    ]
    dependencies = [("purchases", "0017_refused_reversal_key")]

    operations = [
        migrations.AddField("purchase", "size_ml", models.PositiveIntegerField(null=True)),
        migrations.AddField("purchase", "product_id", models.TextField(blank=True, db_default="", default="")),
        migrations.AddField("purchase", "product_title", models.TextField(blank=True, db_default="", default="")),
        migrations.AddField("purchase", "unchecked_since", models.DateTimeField(null=True)),
        migrations.AddField("purchase", "doubt", models.TextField(blank=True, db_default="", default="")),
        migrations.AddField("purchase", "is_payment_unknown", models.BooleanField(db_default=False, default=False)),
        migrations.CreateModel(
            "LostPayment",
            [
                ("reference", models.TextField(primary_key=True, serialize=False)),
                ("intent_id", models.TextField()),
                ("description", models.TextField(blank=True)),
                ("amount", models.DecimalField(decimal_places=2, max_digits=16, null=True)),
                ("currency", models.TextField(blank=True)),
                ("is_charged", models.BooleanField()),
                ("found_at", models.DateTimeField()),
                ("checked_at", models.DateTimeField(null=True)),
                ("resolution", models.TextField(blank=True)),
            ],
            options={
                "ordering": ("-found_at", "reference"),
                "verbose_name": "payment without an order",
                "verbose_name_plural": "payments without an order",
            },
        ),
        migrations.CreateModel(
            "PaymentSearch",
            [
                ("id", models.BigIntegerField(primary_key=True, serialize=False)),
                ("searched_until", models.DateTimeField()),
            ],
        ),
    ]
