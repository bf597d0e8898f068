from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("jobs", "0032_fourth_release")]

    operations = [
        migrations.RunSQL(
            "ALTER TABLE jobs_delivery ADD COLUMN waits_for_key boolean",
            "ALTER TABLE jobs_delivery DROP COLUMN waits_for_key",
            state_operations=[migrations.AddField("delivery", "waits_for_key", models.BooleanField(null=True))],
        ),
    ]
