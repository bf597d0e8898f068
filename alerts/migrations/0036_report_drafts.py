"""Stores the progress of long reports, and the keys by which they take their notifications."""

from django.contrib.postgres.fields import ArrayField
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("alerts", "0035_no_columns_of_found_wines")]

    operations = [
        migrations.CreateModel(
            name="ReportDraft",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("owner_id", models.BigIntegerField()),
                ("merchant_ids", ArrayField(models.TextField(), default=list)),
                ("began_at", models.DateTimeField()),
                ("last_notification_id", models.BigIntegerField()),
                ("matched_until", models.DateTimeField(null=True)),
                ("pending_alert_ids", ArrayField(models.BigIntegerField(), default=list)),
                ("continued_at", models.DateTimeField()),
                ("last_wine_id", models.TextField(default="")),
                ("wine_count", models.IntegerField(default=0)),
                ("wines_by_alert", models.JSONField(default=list)),
                ("chosen_ids", ArrayField(models.BigIntegerField(), default=list)),
            ],
            options={"default_permissions": ()},
        ),
        migrations.AddField("notification", "sort_owner_id", models.BigIntegerField(db_default=0, default=0)),
        migrations.AddField("notification", "sort_wine_id", models.TextField(blank=True, db_default="", default="")),
    ]
