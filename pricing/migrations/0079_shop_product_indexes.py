"""Indexes listings by their system IDs and handles. What a failed try has left is dropped first."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0078_shop_products")]

    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_listing_system_id", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "listing",
            models.Index(
                name="pricing_listing_system_id", fields=["merchant", "system_id"], condition=~models.Q(system_id="")
            ),
        ),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_listing_handle", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "listing",
            models.Index(name="pricing_listing_handle", fields=["merchant", "handle"], condition=~models.Q(handle="")),
        ),
    ]
