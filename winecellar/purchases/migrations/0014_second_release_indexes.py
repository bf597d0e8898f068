"""Builds the second release's indexes while the tables are in use. What a failed try has left is dropped first."""

from django.contrib.postgres.operations import AddIndexConcurrently, ValidateConstraint
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration


class Migration(SquashedMigration):
    atomic = False
    replaces = [
        ("purchases", "0003_to_forget"),
        ("purchases", "0009_delivery_checked"),
        ("purchases", "0012_purchases_of_item"),
        ("purchases", "0014_field_names"),
    ]
    dependencies = [("purchases", "0013_second_release")]
    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS purchases_to_forget", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="purchase",
            index=models.Index(
                condition=models.Q(("buyer__isnull", True), models.Q(("customer_id", ""), _negated=True)),
                fields=["id"],
                name="purchases_to_forget",
            ),
        ),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS purchases_to_forget_address", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="purchase",
            index=models.Index(
                condition=models.Q(("buyer__isnull", True), models.Q(("ship_to", ""), _negated=True)),
                fields=["id"],
                name="purchases_to_forget_address",
            ),
        ),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS purchases_of_item", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="purchase",
            index=models.Index(fields=["item", "changed_at"], name="purchases_of_item"),
        ),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS purchases_canceled", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="purchase",
            index=models.Index(
                condition=models.Q(("canceled_at__isnull", False), ("state", "completed")),
                fields=["id"],
                name="purchases_canceled",
            ),
        ),
        ValidateConstraint(
            model_name="purchase",
            name="purchases_purchase_total",
        ),
    ]
