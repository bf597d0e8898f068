"""Creates the tables of the first release."""

import django.db.models.functions.datetime
from django.conf import settings
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration


class Migration(SquashedMigration):
    initial = True
    replaces = [
        ("alerts", "0001_initial"),
        ("alerts", "0002_seen_prices"),
        ("alerts", "0003_seen_withdrawn"),
        ("alerts", "0004_kinds_of_alerts"),
        ("alerts", "0005_mail_wishes"),
        ("alerts", "0006_other_ways"),
        ("alerts", "0007_decisions_by_event"),
        ("alerts", "0008_alerts_of_one_merchant"),
    ]
    dependencies = [("pricing", "0001_first_release"), migrations.swappable_dependency(settings.AUTH_USER_MODEL)]
    operations = [
        migrations.CreateModel(
            name="Alert",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("target", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                ("state", models.CharField(default="pending", max_length=10)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("price_when_created", models.DecimalField(decimal_places=2, max_digits=14, null=True)),
                ("last_notified_price", models.DecimalField(decimal_places=2, max_digits=14, null=True)),
                ("last_notified_at", models.DateTimeField(null=True)),
                (
                    "merchant",
                    models.ForeignKey(
                        blank=True, db_index=False, null=True, on_delete=models.PROTECT, to="pricing.merchant"
                    ),
                ),
                (
                    "user",
                    models.ForeignKey(on_delete=models.CASCADE, related_name="alerts", to=settings.AUTH_USER_MODEL),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        db_index=False, on_delete=models.PROTECT, related_name="alerts", to="pricing.wine"
                    ),
                ),
                ("currency", models.CharField(db_default="USD", default="USD", max_length=3)),
                ("deleted_at", models.DateTimeField(blank=True, null=True)),
                ("expires_at", models.DateTimeField(blank=True, null=True)),
                ("kind", models.CharField(db_default="threshold", default="threshold", max_length=10)),
                ("low_days", models.PositiveIntegerField(blank=True, null=True)),
                ("name", models.CharField(blank=True, db_default="", max_length=80)),
                ("percent", models.DecimalField(blank=True, decimal_places=1, max_digits=4, null=True)),
                ("snoozed_until", models.DateTimeField(blank=True, null=True)),
                ("snoozed_until_rise", models.BooleanField(db_default=False, default=False)),
            ],
            options={
                "ordering": ("-id",),
                "indexes": [
                    models.Index(
                        condition=models.Q(models.Q(("state", "paused"), _negated=True), ("deleted_at__isnull", True)),
                        fields=["wine", "state", "currency", "target"],
                        name="alerts_alert_to_match",
                    ),
                    models.Index(
                        condition=models.Q(("deleted_at__isnull", True), ("target__isnull", True)),
                        fields=["wine", "merchant", "low_days"],
                        name="alerts_alert_without_target",
                    ),
                    models.Index(
                        condition=models.Q(("currency", "USD"), _negated=True),
                        fields=["currency"],
                        name="alerts_alert_currency",
                    ),
                    models.Index(
                        condition=models.Q(("snoozed_until__isnull", False)),
                        fields=["snoozed_until"],
                        name="alerts_alert_snoozed",
                    ),
                    models.Index(
                        condition=models.Q(("deleted_at__isnull", False)),
                        fields=["deleted_at"],
                        name="alerts_alert_deleted",
                    ),
                    models.Index(
                        condition=models.Q(("merchant__isnull", False)),
                        fields=["merchant"],
                        name="alerts_alert_merchant",
                    ),
                ],
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(
                                ("kind", "threshold"),
                                ("low_days__isnull", True),
                                ("percent__isnull", True),
                                ("target__isnull", False),
                            ),
                            models.Q(
                                ("kind", "percent"),
                                ("low_days__isnull", True),
                                ("percent__isnull", False),
                                ("target__isnull", False),
                            ),
                            models.Q(
                                ("kind", "low"),
                                ("percent__isnull", True),
                                ("target__isnull", True),
                                models.Q(("low_days__isnull", True), ("low_days__gt", 0), _connector="OR"),
                            ),
                            models.Q(
                                ("kind", "back"),
                                ("low_days__isnull", True),
                                ("percent__isnull", True),
                                ("target__isnull", True),
                            ),
                            _connector="OR",
                        ),
                        name="alerts_alert_waits_for_something",
                    ),
                    models.CheckConstraint(condition=models.Q(("target__gt", 0)), name="alerts_alert_target"),
                    models.CheckConstraint(
                        condition=models.Q(("percent__gt", 0), ("percent__lt", 100)), name="alerts_alert_percent"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("currency__regex", "^[A-Z]{3}$")), name="alerts_alert_currency_code"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("state", "fired"), _negated=True),
                            ("kind", "back"),
                            models.Q(("last_notified_at__isnull", False), ("last_notified_price__isnull", False)),
                            _connector="OR",
                        ),
                        name="alerts_alert_fired_means_notified",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("snoozed_until_rise", False),
                            models.Q(("snoozed_until__isnull", True), ("state", "fired")),
                            _connector="OR",
                        ),
                        name="alerts_alert_snoozed_until_rise",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="Decision",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("event_id", models.TextField()),
                ("outcome", models.CharField(max_length=12)),
                ("reason", models.CharField(max_length=200)),
                ("price", models.DecimalField(decimal_places=2, max_digits=14, null=True)),
                ("merchant_name", models.CharField(blank=True, max_length=120)),
                ("decided_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "alert",
                    models.ForeignKey(
                        db_index=False, on_delete=models.CASCADE, related_name="decisions", to="alerts.alert"
                    ),
                ),
            ],
            options={
                "ordering": ("-id",),
                "indexes": [models.Index(fields=["event_id"], name="alerts_decision_event")],
                "constraints": [models.UniqueConstraint(fields=("alert", "event_id"), name="alerts_decision_identity")],
            },
        ),
        migrations.CreateModel(
            name="Notification",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("event_id", models.TextField()),
                ("state", models.CharField(default="queued", max_length=10)),
                ("old_price", models.DecimalField(decimal_places=2, max_digits=14, null=True)),
                ("new_price", models.DecimalField(decimal_places=2, max_digits=14)),
                ("target", models.DecimalField(decimal_places=2, max_digits=14, null=True)),
                ("merchant_name", models.CharField(max_length=120)),
                ("occurred_at", models.DateTimeField()),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("settled_at", models.DateTimeField(null=True)),
                (
                    "alert",
                    models.ForeignKey(
                        db_index=False, on_delete=models.CASCADE, related_name="notifications", to="alerts.alert"
                    ),
                ),
                ("currency", models.CharField(db_default="USD", default="USD", max_length=3)),
                ("reason", models.CharField(blank=True, db_default="", max_length=200)),
                ("read_at", models.DateTimeField(null=True)),
            ],
            options={
                "ordering": ("-id",),
                "indexes": [
                    models.Index(
                        condition=models.Q(("read_at", None)), fields=["alert"], name="alerts_notification_unread"
                    )
                ],
                "constraints": [
                    models.UniqueConstraint(fields=("alert", "event_id"), name="alerts_notification_identity"),
                    models.CheckConstraint(
                        condition=models.Q(("state", "queued"), ("settled_at__isnull", False), _connector="XOR"),
                        name="alerts_notification_settled",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="SeenPrice",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("price_usd", models.DecimalField(decimal_places=2, max_digits=10)),
                ("occurred_at", models.DateTimeField()),
                ("event_id", models.TextField()),
                ("merchant", models.ForeignKey(db_index=False, on_delete=models.CASCADE, to="pricing.merchant")),
                ("wine", models.ForeignKey(db_index=False, on_delete=models.CASCADE, to="pricing.wine")),
                ("withdrawn", models.BooleanField(db_default=False, default=False)),
                ("native_currency", models.CharField(blank=True, db_default="", default="", max_length=3)),
                ("native_price", models.DecimalField(decimal_places=2, max_digits=14, null=True)),
            ],
            options={
                "constraints": [models.UniqueConstraint(fields=("wine", "merchant"), name="alerts_seenprice_identity")],
            },
        ),
        migrations.CreateModel(
            name="Suppression",
            fields=[
                (
                    "user",
                    models.OneToOneField(
                        on_delete=models.CASCADE,
                        primary_key=True,
                        related_name="mail_suppression",
                        serialize=False,
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                ("address", models.EmailField(max_length=254)),
                ("why", models.CharField(max_length=10)),
                ("since", models.DateTimeField()),
                ("event_id", models.CharField(blank=True, max_length=200)),
                ("lifted_at", models.DateTimeField(blank=True, null=True)),
                ("lift_again_at", models.DateTimeField(blank=True, null=True)),
            ],
            options={
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            ("lifted_at__isnull", True), ("lifted_at__gte", models.F("since")), _connector="OR"
                        ),
                        name="alerts_suppression_lifted_later",
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="AtomFeed",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("token_sha256", models.CharField(max_length=64, unique=True)),
                ("created_at", models.DateTimeField()),
                (
                    "user",
                    models.OneToOneField(
                        on_delete=models.CASCADE, related_name="atom_feed", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Channel",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("kind", models.CharField(max_length=10)),
                ("shown", models.CharField(max_length=120)),
                ("sealed_address", models.TextField()),
                ("sealed_secret", models.TextField(blank=True)),
                ("sealed_old_secret", models.TextField(blank=True)),
                ("old_secret_until", models.DateTimeField(null=True)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("last_delivery_at", models.DateTimeField(db_column="told_at", null=True)),
                ("retry_at", models.DateTimeField(null=True)),
                ("given_up", models.PositiveSmallIntegerField(default=0)),
                ("off_at", models.DateTimeField(null=True)),
                ("off_because", models.CharField(blank=True, max_length=200)),
                (
                    "user",
                    models.ForeignKey(on_delete=models.CASCADE, related_name="channels", to=settings.AUTH_USER_MODEL),
                ),
            ],
            options={
                "ordering": ("id",),
                "indexes": [
                    models.Index(
                        condition=models.Q(("off_at__isnull", True)), fields=["user"], name="alerts_channel_live"
                    )
                ],
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            ("off_at__isnull", True), models.Q(("off_because", ""), _negated=True), _connector="XOR"
                        ),
                        name="alerts_channel_off",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("kind", "apprise"), ("sealed_secret", "")),
                            models.Q(("sealed_secret", ""), _negated=True),
                            _connector="OR",
                        ),
                        name="alerts_channel_secret",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("old_secret_until__isnull", True), ("sealed_old_secret", "")),
                            models.Q(
                                models.Q(("sealed_old_secret", ""), _negated=True), ("old_secret_until__isnull", False)
                            ),
                            _connector="OR",
                        ),
                        name="alerts_channel_old_secret",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="ChannelDelivery",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("state", models.CharField(db_default="queued", default="queued", max_length=10)),
                ("tries", models.PositiveSmallIntegerField(db_default=0, default=0)),
                ("answer", models.CharField(blank=True, db_default="", max_length=120)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("settled_at", models.DateTimeField(null=True)),
                (
                    "channel",
                    models.ForeignKey(
                        db_index=False, on_delete=models.CASCADE, related_name="deliveries", to="alerts.channel"
                    ),
                ),
                (
                    "notification",
                    models.ForeignKey(
                        null=True, on_delete=models.CASCADE, related_name="channel_deliveries", to="alerts.notification"
                    ),
                ),
            ],
            options={
                "verbose_name_plural": "channel deliveries",
                "constraints": [
                    models.UniqueConstraint(fields=("channel", "notification"), name="alerts_channeldelivery_identity"),
                    models.UniqueConstraint(
                        condition=models.Q(("notification__isnull", True), ("state", "queued")),
                        fields=("channel",),
                        name="alerts_channeldelivery_one_test",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("state", "queued"), ("settled_at__isnull", False), _connector="XOR"),
                        name="alerts_channeldelivery_settled",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="Digest",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("monday", models.DateField()),
                ("facts", models.JSONField()),
                ("state", models.CharField(default="queued", max_length=10)),
                ("created_at", models.DateTimeField()),
                ("settled_at", models.DateTimeField(null=True)),
                ("read_at", models.DateTimeField(null=True)),
                (
                    "user",
                    models.ForeignKey(
                        db_index=False, on_delete=models.CASCADE, related_name="digests", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
            options={
                "ordering": ("-monday",),
                "constraints": [
                    models.UniqueConstraint(fields=("user", "monday"), name="alerts_digest_identity"),
                    models.CheckConstraint(
                        condition=models.Q(("state", "queued"), ("settled_at__isnull", False), _connector="XOR"),
                        name="alerts_digest_settled",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="DigestWeek",
            fields=[
                ("monday", models.DateField(primary_key=True, serialize=False)),
                ("done_to", models.BigIntegerField(default=0)),
            ],
        ),
        migrations.CreateModel(
            name="EmailPreference",
            fields=[
                (
                    "user",
                    models.OneToOneField(
                        on_delete=models.CASCADE,
                        primary_key=True,
                        related_name="email_preference",
                        serialize=False,
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                ("alerts_off_at", models.DateTimeField(blank=True, null=True)),
                ("digest_off_at", models.DateTimeField(blank=True, null=True)),
            ],
            options={
                "verbose_name": "email preference",
                "db_table": "alerts_mailwish",
                "verbose_name_plural": "mail wishes",
            },
        ),
    ]
