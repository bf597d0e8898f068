"""Indexes notes by their author while the tables are in use. What a failed try has left is dropped first."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models

HAS_AUTHOR = models.Q(("author__isnull", False))


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("cellars", "0010_households")]
    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS cellars_bottle_of_author", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="bottle",
            index=models.Index(condition=HAS_AUTHOR, fields=["author"], name="cellars_bottle_of_author"),
        ),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS cellars_consumption_of_author", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="consumption",
            index=models.Index(condition=HAS_AUTHOR, fields=["author"], name="cellars_consumption_of_author"),
        ),
    ]
