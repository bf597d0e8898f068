"""Lets a job have a time zone, and a run name the task that it has enqueued."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("jobs", "0028_task_indexes")]
    operations = [
        migrations.AddField("scheduledjob", "zone", models.TextField(db_default="UTC")),
        migrations.AddField("jobrun", "task_id", models.TextField(blank=True, db_default="")),
    ]
