"""Lets the check of a shop continue where it had to wait, and Shopify shops share a pace."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0051_validate_foreign_keys"),
    ]

    operations = [
        migrations.AddField("fetchhost", "is_shopify", models.BooleanField(db_default=False)),
        migrations.AddField("fetchhost", "refused_at", models.DateTimeField(null=True)),
        migrations.AddField(
            "pricesource", "refusals", models.SmallIntegerField(db_default=0, default=0, editable=False)
        ),
        migrations.AddField("pricesource", "resumes_at", models.DateTimeField(editable=False, null=True)),
        migrations.CreateModel(
            name="SavedDownload",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("key", models.TextField()),
                ("read_at", models.DateTimeField()),
                ("error_status", models.SmallIntegerField(null=True)),
                ("details", models.TextField()),
                ("body", models.BinaryField(null=True)),
                (
                    "source",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.CASCADE,
                        related_name="+",
                        to="pricing.pricesource",
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("source", "key"), name="pricing_saveddownload_identity"),
                ],
            },
        ),
    ]
