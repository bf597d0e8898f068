"""Makes the changes of 0.2.0."""

import django.contrib.postgres.fields
import django.db.models.functions.datetime
from django.conf import settings
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# No process may update the history. This changes only which wine a row belongs to, as pricing_movedprice records it.
MOVE_HISTORY = """
CREATE FUNCTION pricing_move_history(wines text[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    name text;
BEGIN
    FOREACH name IN ARRAY ARRAY['pricing_pricehistory', 'pricing_availability', 'pricing_removedprice'] LOOP
        EXECUTE format(
            $sql$UPDATE %I stored SET wine_id = moved.wine_id, terms = coalesce(nullif(moved.terms, ''), stored.terms)
                 FROM pricing_movedprice moved
                 WHERE stored.wine_id = ANY($1) AND moved.event_id = stored.event_id
                   AND (moved.wine_id <> stored.wine_id OR moved.terms NOT IN ('', stored.terms))$sql$,
            name) USING wines;
    END LOOP;
END $$;

REVOKE EXECUTE ON FUNCTION pricing_move_history(text[]) FROM PUBLIC;
"""
ERASE_REPORTS_WITH_USER = """
ALTER TABLE pricing_wrongwinereport ADD CONSTRAINT pricing_wrongwinereport_user
    FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE
"""
ERASE_BOTTLES_WITH_USER = """
ALTER TABLE pricing_followedbottle ADD CONSTRAINT pricing_followedbottle_user
    FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE
"""
# Only the admin's log tells which pages an operator stopped. Pasting one again used to undo that.
KEEP_STOPS = """
UPDATE pricing_pricesource source SET is_blocked = true, stopped_at = coalesce(stopped_at, now())
WHERE kind = 'page' AND 'Stopped.' = (
    SELECT change_message FROM django_admin_log entry JOIN django_content_type type ON type.id = entry.content_type_id
    WHERE type.model = 'pricesource' AND object_id = source.id::text ORDER BY entry.id DESC LIMIT 1)
"""
RESTORE_AMOUNTS = """
CREATE FUNCTION pricing_restore_amounts(wines text[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    name text;
BEGIN
    FOREACH name IN ARRAY ARRAY['pricing_pricehistory', 'pricing_removedprice'] LOOP
        EXECUTE format($query$
            UPDATE %1$I stored SET native_price = stated.price, native_currency = coalesce(stated.currency, '')
            FROM %1$I old LEFT JOIN LATERAL (
                SELECT (body ->> 'native_price')::numeric AS price, body ->> 'native_currency' AS currency
                FROM jobs_message
                WHERE event_id = old.event_id AND body ->> 'native_price' ~ '^[0-9]{1,12}([.][0-9]{1,2})?$'
                  AND body ->> 'native_currency' ~ '^[A-Z]{3}$'
                UNION ALL
                SELECT native_price, native_currency FROM pricing_offer
                WHERE wine_id = old.wine_id AND event_id = old.event_id AND native_price IS NOT NULL
                LIMIT 1
            ) stated ON true
            WHERE old.wine_id = ANY($1) AND old.native_price IS NULL
              AND stored.wine_id = old.wine_id AND stored.ctid = old.ctid
              AND (stated.price IS NOT NULL OR old.native_currency IS NULL)
        $query$, name) USING wines;
    END LOOP;
END $$;

REVOKE EXECUTE ON FUNCTION pricing_restore_amounts(text[]) FROM PUBLIC;
"""


class Migration(SquashedMigration):
    replaces = [
        ("pricing", "0029_wine_aliases"),
        ("pricing", "0030_wine_indexes"),
        ("pricing", "0031_corrections"),
        ("pricing", "0032_host_budget"),
        ("pricing", "0033_terms_and_amounts"),
        ("pricing", "0034_shop_facts"),
        ("pricing", "0035_followed_bottles"),
        ("pricing", "0036_listing_terms"),
        ("pricing", "0037_old_cases"),
        ("pricing", "0038_sitemap_pages"),
        ("pricing", "0039_sheets_and_chosen_columns"),
        ("pricing", "0040_restore_amounts"),
        ("pricing", "0041_outdated_rows_indexes"),
        ("pricing", "0042_paused_shops"),
    ]
    dependencies = [
        ("pricing", "0028_second_release_indexes"),
        ("admin", "0001_initial"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        migrations.CreateModel(
            name="LikelyDuplicate",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "dismissed_at",
                    models.DateTimeField(
                        help_text="When an operator decided that they are different wines.", null=True
                    ),
                ),
                (
                    "other",
                    models.ForeignKey(
                        db_constraint=False, on_delete=models.CASCADE, related_name="+", to="pricing.wine"
                    ),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.CASCADE,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("wine", "other"), name="pricing_likelyduplicate_identity")
                ]
            },
        ),
        migrations.CreateModel(
            name="WineAlias",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("merchant_id", models.CharField(blank=True, max_length=40)),
                ("source_id", models.CharField(blank=True, max_length=200)),
                ("title", models.CharField(max_length=500)),
                ("producer", models.CharField(blank=True, max_length=200)),
                ("category", models.CharField(blank=True, max_length=500)),
                ("gtin", models.CharField(blank=True, max_length=14, verbose_name="GTIN")),
                ("lwin", models.CharField(blank=True, max_length=7, verbose_name="LWIN")),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False, on_delete=models.CASCADE, related_name="aliases", to="pricing.wine"
                    ),
                ),
            ],
            options={"verbose_name_plural": "wine aliases"},
        ),
        migrations.CreateModel(
            name="WineKey",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "key", "wine_id", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("key", models.BigIntegerField()),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.DO_NOTHING,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
        ),
        migrations.AddField("wine", "keys_version", models.IntegerField(db_default=0, editable=False)),
        migrations.AddField(
            "wine",
            "merged_into",
            models.ForeignKey(
                db_constraint=False,
                db_index=False,
                editable=False,
                help_text="The wine that replaces this duplicate, which is retired.",
                null=True,
                on_delete=models.PROTECT,
                related_name="merged_wines",
                to="pricing.wine",
            ),
        ),
        migrations.AddField(
            "wine",
            "vintage_unknown",
            models.BooleanField(
                db_default=False,
                help_text="Shops name no year and do not call it NV.",
                verbose_name="vintage not stated",
            ),
        ),
        migrations.AlterField(
            "wine",
            "colour",
            models.CharField(
                blank=True,
                choices=[
                    ("red", "Red"),
                    ("white", "White"),
                    ("rose", "Rosé"),
                    ("sparkling", "Sparkling"),
                    ("sweet", "Sweet"),
                    ("fortified", "Fortified"),
                ],
                max_length=10,
            ),
        ),
        migrations.AlterField("wine", "country", models.CharField(blank=True, max_length=80)),
        migrations.AlterField("wine", "producer", models.CharField(blank=True, max_length=200)),
        migrations.AlterField("merchant", "adds_wines", models.BooleanField(db_default=False, default=True)),
        migrations.AddIndex("wine", models.Index(fields=["keys_version"], name="pricing_wine_by_keys_version")),
        migrations.AddIndex(
            "wine",
            models.Index(
                condition=models.Q(merged_into__isnull=False), fields=["merged_into"], name="pricing_wine_merged"
            ),
        ),
        migrations.CreateModel(
            name="MovedPrice",
            fields=[
                ("event_id", models.TextField(primary_key=True, serialize=False)),
                ("logged_wine_id", models.CharField(db_index=True, max_length=40)),
                ("wine_id", models.CharField(db_index=True, max_length=40)),
                ("terms", models.CharField(blank=True, db_default="", default="", max_length=40)),
            ],
        ),
        migrations.CreateModel(
            name="Correction",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("kind", models.CharField(max_length=5)),
                ("summary", models.TextField()),
                ("moved", models.JSONField(default=dict)),
                ("created_at", models.DateTimeField()),
                ("undone_at", models.DateTimeField(null=True)),
                (
                    "source",
                    models.ForeignKey(
                        db_constraint=False, on_delete=models.PROTECT, related_name="+", to="pricing.wine"
                    ),
                ),
                (
                    "target",
                    models.ForeignKey(
                        db_constraint=False, on_delete=models.PROTECT, related_name="+", to="pricing.wine"
                    ),
                ),
            ],
            options={"ordering": ("-id",)},
        ),
        migrations.CreateModel(
            name="WrongWineReport",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "merchant",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.CASCADE,
                        related_name="+",
                        to="pricing.merchant",
                    ),
                ),
                (
                    "user",
                    models.ForeignKey(
                        db_constraint=False, on_delete=models.CASCADE, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.CASCADE,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(
                        fields=("wine", "merchant", "user"), name="pricing_wrongwinereport_identity"
                    )
                ]
            },
        ),
        migrations.RunSQL([ERASE_REPORTS_WITH_USER], migrations.RunSQL.noop),
        migrations.RunSQL([MOVE_HISTORY], "DROP FUNCTION pricing_move_history(text[])"),
        migrations.AddField("fetchhost", "day", models.DateField(null=True)),
        migrations.AddField("fetchhost", "requests", models.IntegerField(db_default=0)),
        migrations.AddField(
            "availability", "terms", models.CharField(blank=True, db_default="", default="", max_length=40)
        ),
        migrations.AddField("dailyprice", "amounts", models.JSONField(null=True)),
        migrations.AddField(
            "heldprice", "case_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)
        ),
        migrations.AddField(
            "heldprice", "terms", models.CharField(blank=True, db_default="", default="", max_length=40)
        ),
        migrations.AddField(
            "merchant", "country", models.CharField(blank=True, db_default="", default="", max_length=2)
        ),
        migrations.AddField(
            "merchant",
            "delivers_to",
            django.contrib.postgres.fields.ArrayField(
                base_field=models.CharField(max_length=2), blank=True, db_default=[], default=list, size=None
            ),
        ),
        migrations.AddField("pricehistory", "native_currency", models.CharField(default="", max_length=3, null=True)),
        migrations.AddField(
            "pricehistory", "native_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)
        ),
        migrations.AddField(
            "pricehistory", "terms", models.CharField(blank=True, db_default="", default="", max_length=40)
        ),
        migrations.AddField("removedprice", "native_currency", models.CharField(default="", max_length=3, null=True)),
        migrations.AddField(
            "removedprice", "native_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)
        ),
        migrations.AddField(
            "removedprice", "terms", models.CharField(blank=True, db_default="", default="", max_length=40)
        ),
        migrations.CreateModel(
            name="SpecialOffer",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("url", models.CharField(blank=True, db_default="", max_length=1000)),
                ("image_url", models.CharField(blank=True, db_default="", max_length=1000)),
                ("price_usd", models.DecimalField(decimal_places=2, max_digits=10)),
                ("occurred_at", models.DateTimeField()),
                ("event_id", models.TextField()),
                ("updated_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("seen_at", models.DateTimeField()),
                ("native_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                ("native_currency", models.CharField(blank=True, db_default="", max_length=3)),
                ("withdrawn_at", models.DateTimeField(blank=True, null=True)),
                ("tax", models.CharField(blank=True, db_default="", max_length=8)),
                ("terms", models.CharField(blank=True, db_default="", default="", max_length=40)),
                ("case_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                (
                    "merchant",
                    models.ForeignKey(on_delete=models.PROTECT, related_name="special_offers", to="pricing.merchant"),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        db_index=False, on_delete=models.PROTECT, related_name="special_offers", to="pricing.wine"
                    ),
                ),
            ],
            options={
                "verbose_name": "offer on special terms",
                "verbose_name_plural": "offers on special terms",
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("tax__in", ["included", "excluded", ""])), name="pricing_specialoffer_tax"
                    ),
                    models.UniqueConstraint(fields=("wine", "merchant", "terms"), name="pricing_specialoffer_identity"),
                    models.CheckConstraint(condition=models.Q(("price_usd__gt", 0)), name="pricing_specialoffer_price"),
                    models.CheckConstraint(
                        condition=models.Q(
                            (
                                "terms__regex",
                                "^(?:(ex_vat|in_bond|en_primeur)(?:,(?!$)|$))?(?:case_([2-9]|[1-9][0-9]{1,2})(?:,(?!$)|$))?(gift_box)?$",
                            ),
                            models.Q(("terms", ""), _negated=True),
                        ),
                        name="pricing_specialoffer_terms",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("native_currency", ""), ("native_price__isnull", True)),
                            models.Q(
                                ("native_currency__regex", "^[A-Z]{3}$"),
                                ("native_price__gt", 0),
                                models.Q(("native_currency", "USD"), _negated=True),
                            ),
                            _connector="OR",
                        ),
                        name="pricing_specialoffer_native",
                    ),
                ],
            },
        ),
        migrations.AddField("pricesource", "early_at", models.DateTimeField(editable=False, null=True)),
        migrations.AddField("pricesource", "folder", models.TextField(blank=True, db_default="", editable=False)),
        migrations.AddField("pricesource", "stated", models.JSONField(editable=False, null=True)),
        migrations.CreateModel(
            name="PageHost",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("host", models.TextField(unique=True)),
                ("website", models.TextField()),
                ("decision", models.CharField(blank=True, max_length=10)),
                ("requests", models.PositiveIntegerField(default=0)),
                ("asked_at", models.DateTimeField()),
            ],
            options={"verbose_name": "requested shop"},
        ),
        migrations.AddField(
            "pricesource", "is_blocked", models.BooleanField(db_default=False, default=False, editable=False)
        ),
        migrations.AddField("pricesource", "product", models.JSONField(editable=False, null=True)),
        migrations.AddField(
            "wine", "visibility", models.CharField(db_default="public", default="public", editable=False, max_length=10)
        ),
        migrations.CreateModel(
            name="FollowedBottle",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("pin", models.JSONField()),
                ("details", models.JSONField()),
                ("listing_id", models.TextField(blank=True)),
                ("wants_other_shops", models.BooleanField(default=False)),
                ("created_at", models.DateTimeField()),
                ("missing_since", models.DateTimeField(null=True)),
                ("missing_reason", models.TextField(blank=True)),
                ("missing_emailed_at", models.DateTimeField(null=True)),
                (
                    "private_wine",
                    models.ForeignKey(
                        db_constraint=False, null=True, on_delete=models.PROTECT, related_name="+", to="pricing.wine"
                    ),
                ),
                (
                    "source",
                    models.ForeignKey(
                        db_constraint=False, on_delete=models.CASCADE, related_name="bottles", to="pricing.pricesource"
                    ),
                ),
                (
                    "user",
                    models.ForeignKey(
                        db_constraint=False, on_delete=models.CASCADE, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                ("host", models.ForeignKey(on_delete=models.PROTECT, related_name="bottles", to="pricing.pagehost")),
            ],
            options={
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("listing_id", ""), ("private_wine__isnull", False)),
                            models.Q(("private_wine", None), models.Q(("listing_id", ""), _negated=True)),
                            _connector="OR",
                        ),
                        name="pricing_followedbottle_private_or_public",
                    )
                ]
            },
        ),
        migrations.RunSQL([ERASE_BOTTLES_WITH_USER, KEEP_STOPS], migrations.RunSQL.noop),
        migrations.AddField("listing", "tax", models.CharField(blank=True, db_default="", max_length=8)),
        migrations.AddField("listing", "terms", models.CharField(blank=True, db_default="", default="", max_length=40)),
        migrations.AddIndex(
            "listing",
            models.Index(condition=models.Q(pack__gt=1, terms=""), fields=["id"], name="pricing_listing_old_case"),
        ),
        migrations.AddField("pricesource", "listed_at", models.DateTimeField(editable=False, null=True)),
        migrations.AddField("pricesource", "note", models.TextField(blank=True, db_default="", editable=False)),
        migrations.AddField("pricesource", "sitemap_note", models.TextField(blank=True, db_default="", editable=False)),
        migrations.CreateModel(
            name="SitemapPage",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("url_hash", models.TextField()),
                ("url", models.TextField()),
                ("lastmod", models.TextField()),
                ("listed_at", models.DateTimeField()),
                ("read_at", models.DateTimeField(null=True)),
                ("is_changed", models.BooleanField(db_default=False)),
                ("is_product", models.BooleanField()),
                ("is_gone", models.BooleanField(db_default=False)),
                ("failures", models.SmallIntegerField(db_default=0)),
                ("etag", models.TextField(db_default="")),
                ("products", models.JSONField(db_default=[])),
                (
                    "source",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.CASCADE,
                        related_name="+",
                        to="pricing.pricesource",
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("source", "url_hash"), name="pricing_sitemappage_identity")
                ]
            },
        ),
        migrations.AddField("cataloguefile", "sheets", models.JSONField(null=True)),
        migrations.AddField(
            "cataloguesettings", "chosen_columns", models.JSONField(blank=True, db_default={}, default=dict)
        ),
        migrations.RunSQL([RESTORE_AMOUNTS], "DROP FUNCTION pricing_restore_amounts(text[])"),
        migrations.AddIndex(
            "dailyprice",
            models.Index(condition=models.Q(amounts__isnull=True), fields=["wine"], name="pricing_dailyprice_outdated"),
        ),
        migrations.AddIndex(
            "pricehistory",
            models.Index(
                condition=models.Q(native_currency__isnull=True), fields=["wine"], name="pricing_history_outdated"
            ),
        ),
        migrations.AddField("pricesource", "paused_at", models.DateTimeField(editable=False, null=True)),
    ]
