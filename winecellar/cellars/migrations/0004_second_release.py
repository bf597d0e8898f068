"""Adds what the second release needs. The first one can still run on the result."""

from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration


class Migration(SquashedMigration):
    replaces = [("cellars", "0002_files_as_saved"), ("cellars", "0003_texts"), ("cellars", "0004_history")]
    dependencies = [("cellars", "0001_first_release")]
    operations = [
        migrations.AddField(
            model_name="cellar",
            name="drink_reminder",
            field=models.BooleanField(db_default=False),
        ),
        migrations.AlterField(
            model_name="bottle",
            name="note",
            field=models.CharField(blank=True, max_length=10000),
        ),
        migrations.AddField(
            model_name="bottle",
            name="on_order",
            field=models.PositiveIntegerField(db_default=0),
        ),
        migrations.AddField(
            model_name="bottle",
            name="rating",
            field=models.PositiveSmallIntegerField(blank=True, null=True),
        ),
        migrations.AlterField(
            model_name="consumption",
            name="note",
            field=models.CharField(blank=True, max_length=10000),
        ),
        migrations.AddField(
            model_name="consumption",
            name="rating",
            field=models.PositiveSmallIntegerField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="import",
            name="date_order",
            field=models.CharField(blank=True, db_default="", max_length=3),
        ),
        migrations.AddField(
            model_name="import",
            name="encoding",
            field=models.CharField(blank=True, db_default="", max_length=20),
        ),
        migrations.AddField(
            model_name="import",
            name="guesses",
            field=models.JSONField(db_default=[]),
        ),
    ]
