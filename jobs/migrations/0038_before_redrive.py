"""Adds what a dead letter was before its redrive, which a stop gives back."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("jobs", "0037_parked_event_index")]
    operations = [
        migrations.AddField(
            model_name="deadletter",
            name="before_redrive",
            field=models.JSONField(help_text="The decision that it gets back if its redrive is stopped.", null=True),
        ),
    ]
