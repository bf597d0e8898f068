"""Finds the cellars that hold a wine, without reading their bottles."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("cellars", "0027_index_of_relatives")]

    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS cellars_bottle_held", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "bottle",
            models.Index(
                name="cellars_bottle_held",
                fields=["wine", "cellar"],
                condition=models.Q(wine__isnull=False, quantity__gt=0),
            ),
        ),
    ]
