"""Validates the constraints of the last migration, and finds the listings that their merchants' lists lack."""

from django.contrib.postgres.operations import AddIndexConcurrently, ValidateConstraint
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0098_state_constraints")]

    operations = [
        ValidateConstraint("anyoffer", "pricing_anyoffer_state"),
        ValidateConstraint("listing", "pricing_listing_state"),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_listing_missing", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "listing",
            models.Index(
                name="pricing_listing_missing",
                fields=["merchant", "missing_since"],
                condition=models.Q(missing_since__isnull=False) | models.Q(is_sent_apart=True),
            ),
        ),
    ]
