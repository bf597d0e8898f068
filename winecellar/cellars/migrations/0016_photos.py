"""Adds the photos of labels, and the pictures of bottles."""

# squawk: adding-foreign-key-constraint: the tables are new and empty
# squawk: constraint-missing-not-valid: the tables are new and empty

from django.conf import settings
from django.db import migrations, models
from django.db.models import Q

DELETE_WITH_USER_OR_BOTTLE = """
ALTER TABLE cellars_labelphoto
    ADD CONSTRAINT cellars_labelphoto_user FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE;
ALTER TABLE cellars_bottlephoto
    ADD CONSTRAINT cellars_bottlephoto_bottle FOREIGN KEY (bottle_id) REFERENCES cellars_bottle (id) ON DELETE CASCADE;
"""


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0015_refreshed_values"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        migrations.CreateModel(
            name="BottlePhoto",
            fields=[
                (
                    "bottle",
                    models.OneToOneField(
                        "cellars.bottle",
                        models.CASCADE,
                        primary_key=True,
                        related_name="photo",
                        serialize=False,
                        db_constraint=False,
                    ),
                ),
                ("small", models.BinaryField()),
                ("large", models.BinaryField()),
            ],
        ),
        migrations.CreateModel(
            name="LabelPhoto",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                (
                    "user",
                    models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE, related_name="+", db_constraint=False),
                ),
                ("state", models.CharField(default="waiting", max_length=10)),
                ("file", models.BinaryField(null=True)),
                ("small", models.BinaryField(null=True)),
                ("large", models.BinaryField(null=True)),
                ("lines", models.JSONField(default=list)),
                ("barcode", models.TextField(blank=True)),
                ("matches", models.JSONField(default=list)),
                ("is_sure", models.BooleanField(default=False)),
                ("is_by_barcode", models.BooleanField(default=False)),
                ("error", models.TextField(blank=True)),
                ("created_at", models.DateTimeField()),
            ],
            options={
                "constraints": [
                    models.CheckConstraint(
                        name="cellars_labelphoto_state",
                        condition=Q(state="waiting", file__isnull=False)
                        | Q(state="read", file__isnull=True, small__isnull=False, large__isnull=False)
                        | Q(state="unusable", file__isnull=True),
                    )
                ],
            },
        ),
        migrations.RunSQL(DELETE_WITH_USER_OR_BOTTLE, migrations.RunSQL.noop),
    ]
