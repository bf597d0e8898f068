"""Finds the bottles whose chosen wine has moved to another family."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("cellars", "0026_relatives")]

    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS cellars_bottle_of_relative", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "bottle",
            models.Index(
                name="cellars_bottle_of_relative", fields=["relative"], condition=models.Q(relative__isnull=False)
            ),
        ),
    ]
