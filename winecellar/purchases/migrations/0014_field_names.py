"""Renames fields in Python only. Their columns keep their names, so that the previous release can run beside it."""

from django.db import migrations, models

from jobs.lib.migrations import TextChanges


class Migration(migrations.Migration):
    dependencies = [("purchases", "0013_permission_names")]

    operations = [
        TextChanges(
            [
                migrations.RenameField("entry", "says", "detail"),
                migrations.AlterField(
                    "entry", "detail", models.CharField(blank=True, db_column="says", max_length=500)
                ),
            ]
        )
    ]
