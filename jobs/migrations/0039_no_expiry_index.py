"""Takes an index that no query needs out of the model."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("jobs", "0038_before_redrive")]

    # Remove after 0.16.0: drop the index in a new migration. The doctor of 0.15.0 fails without it.
    operations = [
        migrations.SeparateDatabaseAndState(
            state_operations=[migrations.RemoveIndex("deadletter", "jobs_deadletter_goes")]
        )
    ]
