"""Lets a job have a time zone, and a run name the task that it has enqueued."""

from importlib import import_module

from django.db import migrations, models

CopyCurrentTexts = import_module("jobs.migrations.0025_current_texts").CopyCurrentTexts


class Migration(migrations.Migration):
    dependencies = [("jobs", "0028_task_indexes")]
    operations = [
        migrations.AddField("scheduledjob", "zone", models.TextField(db_default="UTC")),
        migrations.AddField("jobrun", "task_id", models.TextField(blank=True, db_default="")),
        CopyCurrentTexts(),
    ]
