"""Indexes the refunds that have failed. What a failed try has left is dropped first."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("purchases", "0019_fifth_release")]

    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS purchases_money_returned", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "money",
            models.Index(name="purchases_money_returned", fields=["purchase"], condition=models.Q(kind="returned")),
        ),
    ]
