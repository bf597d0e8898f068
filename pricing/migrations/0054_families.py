"""Adds the families of wines, their rank in search, and what an upgrade needs to match listings again."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0053_sitemap_taxes"),
    ]

    operations = [
        migrations.AddField(
            model_name="correction",
            name="is_automatic",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="likelyduplicate",
            name="is_remote",
            field=models.BooleanField(db_default=False),
        ),
        migrations.AddField(
            model_name="wine",
            name="family_id",
            field=models.UUIDField(editable=False, null=True),
        ),
        migrations.AddField(
            model_name="wine",
            name="matched_version",
            field=models.IntegerField(db_default=0, editable=False),
        ),
        migrations.AddField(
            model_name="winedocument",
            name="family_id",
            field=models.UUIDField(null=True),
        ),
        migrations.AddField(
            model_name="winedocument",
            name="rank",
            field=models.PositiveSmallIntegerField(db_default=198),
        ),
        migrations.AddField(
            model_name="winedocument",
            name="size_ml",
            field=models.PositiveIntegerField(db_default=750),
        ),
    ]
