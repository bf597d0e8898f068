"""Makes the changes of 0.2.0."""

from django.conf import settings
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# Prices without VAT no longer count unless an alert asks for them. An alert without other offers keeps them.
KEEP_UNTAXED = """
UPDATE alerts_alert alert SET includes_untaxed = true
WHERE wine_id IN (SELECT wine_id FROM pricing_offer WHERE tax = 'excluded') AND (
    SELECT bool_and(tax = 'excluded' AND native_currency NOT IN ('', 'CAD', 'HKD')) FROM pricing_offer offer
    WHERE offer.wine_id = alert.wine_id AND offer.merchant_id = coalesce(alert.merchant_id, offer.merchant_id))
"""


class Migration(SquashedMigration):
    replaces = [
        ("alerts", "0020_pending_alert_nonce"),
        ("alerts", "0021_offer_options"),
        ("alerts", "0022_vintage_indexes"),
        ("alerts", "0023_only_stored_emails"),
    ]
    dependencies = [
        ("alerts", "0019_second_release_indexes"),
        ("pricing", "0042_third_release"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        migrations.AddField("pendingalert", "nonce", models.CharField(db_default="", max_length=32)),
        migrations.CreateModel(
            name="SeenSpecialPrice",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("price_usd", models.DecimalField(decimal_places=2, max_digits=10)),
                ("withdrawn", models.BooleanField(db_default=False, default=False)),
                ("native_price", models.DecimalField(decimal_places=2, max_digits=14, null=True)),
                ("native_currency", models.CharField(blank=True, db_default="", default="", max_length=3)),
                ("occurred_at", models.DateTimeField()),
                ("event_id", models.TextField()),
                ("terms", models.CharField(blank=True, db_default="", default="", max_length=40)),
                ("merchant", models.ForeignKey(db_index=False, on_delete=models.CASCADE, to="pricing.merchant")),
                ("wine", models.ForeignKey(db_index=False, on_delete=models.CASCADE, to="pricing.wine")),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(
                        fields=("wine", "merchant", "terms"), name="alerts_seenspecialprice_identity"
                    )
                ]
            },
        ),
        migrations.AddField("alert", "includes_cases", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("alert", "includes_untaxed", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("alert", "vintage_name", models.TextField(blank=True, db_default="", default="")),
        migrations.AddField("decision", "offer", models.JSONField(null=True)),
        migrations.AddField("notification", "offer", models.JSONField(null=True)),
        migrations.AddField(
            "notification",
            "vintage",
            models.ForeignKey(
                db_constraint=False,
                db_index=False,
                null=True,
                on_delete=models.DO_NOTHING,
                related_name="+",
                to="pricing.wine",
            ),
        ),
        migrations.RunSQL([KEEP_UNTAXED], migrations.RunSQL.noop),
        migrations.AddIndex(
            "alert",
            models.Index(
                condition=~models.Q(vintage_name=""), fields=["vintage_name"], name="alerts_alert_vintage_name"
            ),
        ),
        migrations.AddIndex(
            "alert",
            models.Index(condition=~models.Q(vintage_name=""), fields=["wine"], name="alerts_alert_any_vintage"),
        ),
        migrations.AddField("digest", "is_only_stored", models.BooleanField(null=True)),
        migrations.AddField("notification", "is_only_stored", models.BooleanField(null=True)),
    ]
