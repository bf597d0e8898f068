"""Adds what the second release needs. The first one can still run on the result."""

import django.db.models.functions.datetime
from django.conf import settings
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration


class Migration(SquashedMigration):
    replaces = [
        ("alerts", "0009_paused_feed"),
        ("alerts", "0010_rechecks"),
        ("alerts", "0012_texts"),
        ("alerts", "0013_pending_alerts"),
        ("alerts", "0014_summaries"),
        ("alerts", "0015_price_checks"),
        ("alerts", "0016_unsubscribe_keys"),
        ("alerts", "0017_page_requests"),
        ("alerts", "0018_email_preference"),
    ]
    dependencies = [("alerts", "0001_first_release"), ("pricing", "0027_second_release")]
    operations = [
        migrations.CreateModel(
            name="PendingAlert",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("email", models.EmailField(max_length=254)),
                ("fields", models.JSONField()),
                ("time_zone", models.CharField(blank=True, max_length=60)),
                ("created_at", models.DateTimeField(db_index=True)),
                ("wine", models.ForeignKey(on_delete=models.CASCADE, related_name="+", to="pricing.wine")),
            ],
        ),
        migrations.CreateModel(
            name="UnsubscribeKey",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("sha256", models.CharField(max_length=64, unique=True)),
                ("sealed_key", models.TextField()),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
            ],
        ),
        migrations.CreateModel(
            name="PageRequest",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("target", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                ("currency", models.CharField(max_length=3)),
                ("error", models.TextField(blank=True, db_default="")),
                ("created_at", models.DateTimeField(db_index=True)),
                ("alert", models.ForeignKey(null=True, on_delete=models.CASCADE, related_name="+", to="alerts.alert")),
                (
                    "source",
                    models.ForeignKey(on_delete=models.CASCADE, related_name="requests", to="pricing.pricesource"),
                ),
                (
                    "user",
                    models.ForeignKey(
                        on_delete=models.CASCADE, related_name="page_requests", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
        ),
        migrations.AddField(
            model_name="alert",
            name="recheck_at",
            field=models.DateTimeField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="alert",
            name="retirement_emailed_at",
            field=models.DateTimeField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="notification",
            name="open_attempts",
            field=models.PositiveSmallIntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="notification",
            name="previous_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="notification",
            name="previous_price",
            field=models.DecimalField(decimal_places=2, max_digits=14, null=True),
        ),
        migrations.AddField(
            model_name="notification",
            name="unsent_reason",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="notification",
            name="was_fired",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="notification",
            name="withdrawn",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="atomfeed",
            name="paused_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="channeldelivery",
            name="open_attempts",
            field=models.PositiveSmallIntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="channeldelivery",
            name="stated",
            field=models.JSONField(null=True),
        ),
        migrations.AddField(
            model_name="digest",
            name="days",
            field=models.PositiveSmallIntegerField(db_default=7, default=7),
        ),
        migrations.AddField(
            model_name="digest",
            name="open_attempts",
            field=models.PositiveSmallIntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="emailpreference",
            name="frequency",
            field=models.CharField(db_default="immediate", default="immediate", max_length=10),
        ),
    ]
