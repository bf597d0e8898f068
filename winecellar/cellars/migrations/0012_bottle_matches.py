"""Stores what is known about the wine of a bottle: the owner's answers, our guess, its family and its keys."""

import django.contrib.postgres.fields
import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0011_notes_of_authors"),
        ("pricing", "0057_known_wines"),
    ]

    operations = [
        migrations.AddField(
            model_name="bottle",
            name="declined_wines",
            field=django.contrib.postgres.fields.ArrayField(base_field=models.TextField(), db_default=[], size=None),
        ),
        migrations.AddField(
            model_name="bottle",
            name="family_id",
            field=models.UUIDField(null=True),
        ),
        migrations.AddField(
            model_name="bottle",
            name="guess",
            field=models.ForeignKey(
                blank=True,
                db_constraint=False,
                db_index=False,
                null=True,
                on_delete=django.db.models.deletion.SET_NULL,
                related_name="+",
                to="pricing.wine",
            ),
        ),
        migrations.AddField(
            model_name="bottle",
            name="match_keys",
            field=django.contrib.postgres.fields.ArrayField(
                base_field=models.BigIntegerField(), db_default=[], size=None
            ),
        ),
        migrations.AddField(
            model_name="bottle",
            name="matched_version",
            field=models.IntegerField(db_default=0),
        ),
        migrations.AddField(
            model_name="bottle",
            name="wants_wine",
            field=models.BooleanField(null=True),
        ),
    ]
