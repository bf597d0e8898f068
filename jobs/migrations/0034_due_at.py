from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("jobs", "0033_waits_for_key")]

    operations = [
        migrations.RunSQL(
            "ALTER TABLE jobs_delivery ADD COLUMN due_at timestamptz",
            "ALTER TABLE jobs_delivery DROP COLUMN due_at",
            state_operations=[migrations.AddField("delivery", "due_at", models.DateTimeField(null=True))],
        ),
    ]
