"""Lets the history tell an offer that has lapsed from one that has sold out."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0070_indexes_of_news"),
    ]

    operations = [
        migrations.AddField(
            model_name="availability",
            name="is_lapse",
            field=models.BooleanField(
                db_default=False,
                default=False,
                help_text="Whether we could no longer confirm it. It may have stayed on sale.",
            ),
        ),
    ]
