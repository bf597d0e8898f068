"""Lets a bottle remember the wine that it had before a merge."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("cellars", "0033_no_table_of_bottle_facts")]

    operations = [
        migrations.AddField(
            "bottle",
            "merged_from",
            models.TextField(
                blank=True,
                db_default="",
                default="",
                help_text="The ID of its wine or relative before a merge, for an undo.",
            ),
        ),
    ]
