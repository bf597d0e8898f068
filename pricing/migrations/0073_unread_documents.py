"""Adds the search documents of listings without a wine, and notes which listings an operator has set aside."""

import django.db.models.deletion
from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.search import SearchVectorField
from django.db import migrations, models

# Here and not in a backfill, since workers may not read the admin's log.
KEEP_HIDDEN = """
UPDATE pricing_listing SET hidden_at = entry.action_time
FROM django_admin_log entry JOIN django_content_type type ON type.id = entry.content_type_id
WHERE type.app_label = 'pricing' AND type.model = 'listing' AND entry.change_message = 'Set aside.'
  AND pricing_listing.id = CASE WHEN entry.object_id ~ '^[0-9]{1,18}$' THEN entry.object_id::bigint END
  AND pricing_listing.set_aside_at IS NOT NULL
"""


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0072_reductions"),
    ]

    operations = [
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
                        on_delete=django.db.models.deletion.DO_NOTHING,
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
