"""Makes the changes of 0.6.0."""

from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.search import SearchVectorField
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# Here and not in a backfill, since workers may not read the admin's log.
KEEP_HIDDEN = """
UPDATE pricing_listing SET hidden_at = entry.action_time
FROM django_admin_log entry JOIN django_content_type type ON type.id = entry.content_type_id
WHERE type.app_label = 'pricing' AND type.model = 'listing' AND entry.change_message = 'Set aside.'
  AND pricing_listing.id = CASE WHEN entry.object_id ~ '^[0-9]{1,18}$' THEN entry.object_id::bigint END
  AND pricing_listing.set_aside_at IS NOT NULL
"""


class Migration(SquashedMigration):
    replaces = [
        ("pricing", "0071_lapses_in_history"),
        ("pricing", "0072_reductions"),
        ("pricing", "0073_unread_documents"),
    ]
    dependencies = [("pricing", "0074_sixth_release")]

    operations = [
        migrations.AddField(
            model_name="availability",
            name="is_lapse",
            field=models.BooleanField(
                db_default=False,
                default=False,
                help_text="Whether we could no longer confirm it. It may have stayed on sale.",
            ),
        ),
        migrations.CreateModel(
            name="Reduction",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("offers", models.TextField()),
                ("is_general", models.BooleanField()),
                ("percent", models.DecimalField(decimal_places=1, max_digits=4, null=True)),
                ("usual_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                ("usual_currency", models.CharField(blank=True, max_length=3)),
                ("fell_at", models.DateTimeField(null=True)),
                ("checked_at", models.DateTimeField()),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        on_delete=models.DO_NOTHING,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "indexes": [
                    models.Index(
                        condition=models.Q(("percent__isnull", False)),
                        fields=["percent"],
                        name="pricing_reduction_percent",
                    )
                ],
            },
        ),
        migrations.AddField(
            model_name="listing",
            name="hidden_at",
            field=models.DateTimeField(editable=False, null=True),
        ),
        migrations.CreateModel(
            name="UnreadDocument",
            fields=[
                (
                    "listing",
                    models.OneToOneField(
                        db_constraint=False,
                        on_delete=models.DO_NOTHING,
                        primary_key=True,
                        related_name="+",
                        serialize=False,
                        to="pricing.listing",
                    ),
                ),
                ("merchant_id", models.TextField()),
                ("digest", models.BigIntegerField()),
                ("version", models.TextField()),
                ("words", SearchVectorField()),
                ("colour", models.TextField()),
                ("has_link", models.BooleanField()),
                ("reason", models.TextField()),
                ("is_wine", models.BooleanField()),
            ],
            options={
                "default_permissions": (),
                "indexes": [GinIndex(fastupdate=False, fields=["words"], name="pricing_unread_words")],
            },
        ),
        migrations.RunSQL(KEEP_HIDDEN, migrations.RunSQL.noop),
    ]
