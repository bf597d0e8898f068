"""Builds the indexes by which bottles are matched, and checks their imported values, while the table is in use."""

from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.operations import AddIndexConcurrently, ValidateConstraint
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("cellars", "0012_bottle_matches")]
    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS cellars_bottle_by_key", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="bottle",
            index=GinIndex(fastupdate=False, fields=["match_keys"], name="cellars_bottle_by_key"),
        ),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS cellars_bottle_of_family", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="bottle",
            index=models.Index(
                condition=models.Q(family_id__isnull=False), fields=["family_id"], name="cellars_bottle_of_family"
            ),
        ),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS cellars_bottle_by_matcher", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="bottle",
            index=models.Index(fields=["matched_version"], name="cellars_bottle_by_matcher"),
        ),
        ValidateConstraint(model_name="bottle", name="cellars_bottle_imported_value"),
    ]
