"""Makes the changes of 0.5.0."""

from datetime import UTC

from django.contrib.postgres.fields import ArrayField
from django.db import migrations, models
from django.db.models.functions import TruncMinute

from jobs.lib.squashed_migrations import SquashedMigration

# Here and not in the backfill, since workers may not read the admin's log. It names a field by its label of the time.
KEEP_CHOICES = """
UPDATE pricing_cataloguesettings SET may_have_old_default = false WHERE merchant_id IN (
    SELECT object_id FROM django_admin_log JOIN django_content_type type ON type.id = content_type_id
    WHERE type.app_label = 'pricing' AND type.model = 'cataloguesettings'
      AND change_message ~* '"(Absent|Listings missing from a new file)"')
"""


class Migration(SquashedMigration):
    replaces = [
        ("pricing", "0064_page_doubts"),
        ("pricing", "0065_missing_rows"),
        ("pricing", "0066_listing_tags"),
        ("pricing", "0067_listing_years"),
        ("pricing", "0068_linked_pages"),
        ("pricing", "0069_page_tags"),
        ("pricing", "0070_indexes_of_news"),
    ]
    dependencies = [("admin", "0003_logentry_add_action_flag_choices"), ("pricing", "0063_fifth_release")]

    operations = [
        migrations.AddField(
            model_name="sitemappage",
            name="doubts",
            field=models.JSONField(null=True),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="id_sample",
            field=models.JSONField(null=True),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="lapsed",
            field=models.IntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="lapsing",
            field=models.IntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="lapsing_listings",
            field=models.JSONField(null=True),
        ),
        migrations.AddField(
            model_name="cataloguesettings",
            name="may_have_old_default",
            field=models.BooleanField(db_default=True, default=False, editable=False),
        ),
        migrations.AlterField(
            model_name="cataloguesettings",
            name="absent",
            field=models.CharField(default="lapse", max_length=8),
        ),
        migrations.CreateModel(
            name="MissingRow",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("source_id", models.TextField()),
                ("since", models.DateTimeField()),
                ("lapses_at", models.DateTimeField(null=True)),
                ("is_sent_apart", models.BooleanField(db_default=False)),
                (
                    "merchant",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=models.CASCADE,
                        related_name="+",
                        to="pricing.merchant",
                    ),
                ),
            ],
            options={
                "default_permissions": (),
                "constraints": [
                    models.UniqueConstraint(fields=("merchant", "source_id"), name="pricing_missingrow_identity")
                ],
            },
        ),
        migrations.AddField(
            model_name="listing",
            name="tags",
            field=models.CharField(blank=True, db_default="", max_length=1000),
        ),
        migrations.AddField(
            model_name="listing",
            name="years",
            field=ArrayField(base_field=models.PositiveSmallIntegerField(null=True), editable=False, null=True, size=3),
        ),
        migrations.AddField(
            model_name="pricesource",
            name="follows_links",
            field=models.BooleanField(db_default=False, default=False, editable=False),
        ),
        migrations.AddField(
            model_name="sitemappage",
            name="depth",
            field=models.SmallIntegerField(db_default=0),
        ),
        migrations.AddField(
            model_name="sitemappage",
            name="found_on",
            field=models.TextField(db_default=""),
        ),
        migrations.AddField(
            model_name="sitemappage",
            name="links_digest",
            field=models.TextField(db_default=""),
        ),
        migrations.AddField(
            model_name="sitemappage",
            name="requests",
            field=models.SmallIntegerField(db_default=1),
        ),
        migrations.AddField(
            model_name="sitemappage",
            name="tags",
            field=models.JSONField(null=True),
        ),
        migrations.AddIndex(
            "arrival", models.Index(TruncMinute("arrived_at", tzinfo=UTC), name="pricing_arrival_minute")
        ),
        migrations.AddIndex("biggestdrop", models.Index(name="pricing_biggestdrop_percent", fields=["percent"])),
        migrations.RunSQL(KEEP_CHOICES, migrations.RunSQL.noop),
    ]
