"""Adds what a merchant needs whose list comes by a link or a file."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0100_corrected_answers")]

    operations = [
        migrations.AddField("cataloguefile", "link_id", models.BigIntegerField(null=True)),
        migrations.AddField(
            "cataloguesettings", "offline", models.TextField(db_default="", default="", editable=False)
        ),
        migrations.AddField("merchant", "order_email", models.EmailField(blank=True, db_default="", default="")),
        migrations.AddField("merchant", "phone", models.TextField(blank=True, db_default="", default="")),
        migrations.AddField("pricesource", "chosen_link", models.JSONField(editable=False, null=True)),
        migrations.AddField("pricesource", "link_choices", models.JSONField(editable=False, null=True)),
        migrations.AddField("pricesource", "digest", models.TextField(blank=True, db_default="", editable=False)),
        migrations.AddField("pricesource", "entered_name", models.TextField(blank=True, db_default="", editable=False)),
        migrations.CreateModel(
            name="ListedBefore",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "file_id", "wine_id", "source_id", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                (
                    "file",
                    models.ForeignKey(
                        "pricing.cataloguefile", models.CASCADE, related_name="+", db_index=False, db_constraint=False
                    ),
                ),
                ("wine_id", models.TextField()),
                ("source_id", models.TextField()),
                ("on_sale", models.JSONField(null=True)),
            ],
            options={"default_permissions": ()},
        ),
    ]
