"""Adds what the second release needs. The first one can still run on the result."""

import datetime

import django.db.models.functions.datetime
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# As pricing_look of the first release, with the links.
LOOKUP = """
CREATE FUNCTION pricing_lookup(
    of_merchant text, of_wine text, of_key text,
    OUT used boolean, OUT raw_body bigint, OUT name text, OUT vintage int, OUT wine_version text,
    OUT offer_version text, OUT price_usd numeric, OUT occurred_at timestamptz, OUT seen_at timestamptz,
    OUT event_id text, OUT updated_at timestamptz, OUT native_price numeric, OUT native_currency text,
    OUT withdrawn_at timestamptz, OUT tax text, OUT url text, OUT image_url text
)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    SELECT EXISTS (SELECT FROM pricing_feedanswer a WHERE a.merchant_id = of_merchant AND a.key = of_key),
           nextval('pricing_rawbody_id_seq'), w.name, w.vintage, w.xmin::text,
           o.xmin::text, o.price_usd, o.occurred_at, o.seen_at,
           o.event_id, o.updated_at, o.native_price, o.native_currency, o.withdrawn_at, o.tax, o.url, o.image_url
    INTO used, raw_body, name, vintage, wine_version,
         offer_version, price_usd, occurred_at, seen_at,
         event_id, updated_at, native_price, native_currency, withdrawn_at, tax, url, image_url
    FROM pricing_wine w LEFT JOIN pricing_offer o ON o.wine_id = w.id AND o.merchant_id = of_merchant
    WHERE w.id = of_wine AND w.retired_at IS NULL;
END $$;
"""

# The columns are `n`, `line`, and texts with the names that the caller gives.
STAGE = """
CREATE FUNCTION pricing_stage_create(name text, fields text[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    columns text;
BEGIN
    PERFORM pricing_stage_checked(name);
    SELECT string_agg(format('%I text NOT NULL DEFAULT ''''', field), ', ' ORDER BY place) INTO columns
    FROM unnest(fields) WITH ORDINALITY AS given (field, place);
    EXECUTE format('DROP TABLE IF EXISTS %I', name);
    EXECUTE format(
        'CREATE UNLOGGED TABLE %I (n integer, line integer NOT NULL, %s) WITH (autovacuum_enabled = off)',
        name, columns);
END $$;

REVOKE EXECUTE ON FUNCTION pricing_stage_create(text, text[]) FROM PUBLIC;
"""

# An index on the price itself would make every new price many times as expensive, and few prices leave their band.
# Wines without an offer are in the last one.
PRICE_BAND = """
CREATE FUNCTION pricing_price_band(price numeric) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT width_bucket(
        coalesce(price, 1e9), '{4,6,8,10,12,15,20,30,45,70,100,150,250,400,700,1500,5000}'::numeric[]
    )::smallint
$$;
CREATE FUNCTION pricing_keep_price_band() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE pricing_winedocument SET price_band = pricing_price_band(NEW.best_usd) WHERE wine_id = NEW.wine_id;
    RETURN NULL;
END $$;
CREATE TRIGGER pricing_price_band AFTER INSERT OR UPDATE OF best_usd ON pricing_winedocument FOR EACH ROW
    WHEN (NEW.price_band <> pricing_price_band(NEW.best_usd)) EXECUTE FUNCTION pricing_keep_price_band();
"""
UNDO_PRICE_BAND = """
DROP TRIGGER pricing_price_band ON pricing_winedocument;
DROP FUNCTION pricing_keep_price_band();
DROP FUNCTION pricing_price_band(numeric);
"""


class Migration(SquashedMigration):
    replaces = [
        ("pricing", "0014_file_problems"),
        ("pricing", "0015_shops"),
        ("pricing", "0016_removed_prices"),
        ("pricing", "0017_links"),
        ("pricing", "0018_pictures"),
        ("pricing", "0019_texts"),
        ("pricing", "0020_price_drops"),
        ("pricing", "0021_sources"),
        ("pricing", "0022_bottles_in_stock"),
        ("pricing", "0023_forbidden_since"),
        ("pricing", "0024_price_band"),
        ("pricing", "0026_cached_pages"),
        ("pricing", "0027_help_texts"),
    ]
    dependencies = [("pricing", "0001_first_release")]
    operations = [
        migrations.CreateModel(
            name="ShopRhythm",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("system", models.CharField(max_length=12)),
                ("since", models.DateTimeField()),
                ("last_at", models.DateTimeField()),
                ("period_began_at", models.DateTimeField()),
                ("longest", models.DurationField()),
                ("longest_before", models.DurationField()),
                ("merchant", models.ForeignKey(db_index=False, on_delete=models.CASCADE, to="pricing.merchant")),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("merchant", "system"), name="pricing_shoprhythm_identity")
                ],
            },
        ),
        migrations.CreateModel(
            name="VariableProduct",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("source_id", models.CharField(max_length=200)),
                ("is_sold", models.BooleanField(default=True)),
                ("changed_at", models.DateTimeField(null=True)),
                ("variations", models.JSONField(default=dict)),
                ("merchant", models.ForeignKey(db_index=False, on_delete=models.CASCADE, to="pricing.merchant")),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("merchant", "source_id"), name="pricing_variableproduct_id")
                ],
            },
        ),
        migrations.CreateModel(
            name="RemovedPrice",
            fields=[
                ("event_id", models.TextField(primary_key=True, serialize=False)),
                ("wine_id", models.CharField(db_index=True, max_length=40)),
                ("merchant_id", models.CharField(max_length=40)),
                ("price_usd", models.DecimalField(decimal_places=2, max_digits=10)),
                ("observed_at", models.DateTimeField()),
                ("late", models.BooleanField(default=False)),
                ("removed_at", models.DateTimeField()),
            ],
            options={
                "ordering": ("-removed_at",),
            },
        ),
        migrations.CreateModel(
            name="FetchHost",
            fields=[
                ("host", models.TextField(primary_key=True, serialize=False)),
                ("free_at", models.DateTimeField()),
                ("next_start_at", models.DateTimeField()),
                ("failures", models.PositiveIntegerField()),
                ("robots", models.TextField(blank=True, db_default="")),
                ("robots_at", models.DateTimeField(null=True)),
            ],
        ),
        migrations.CreateModel(
            name="Picture",
            fields=[
                ("hash", models.CharField(max_length=32, primary_key=True, serialize=False)),
                ("small", models.BinaryField()),
                ("large", models.BinaryField()),
                ("email", models.BinaryField()),
                ("width", models.PositiveSmallIntegerField()),
                ("height", models.PositiveSmallIntegerField()),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("unused_since", models.DateTimeField(null=True)),
            ],
            options={
                "indexes": [
                    models.Index(
                        condition=models.Q(("unused_since__isnull", False)),
                        fields=["unused_since"],
                        name="pricing_picture_unused",
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="WinePicture",
            fields=[
                (
                    "wine",
                    models.OneToOneField(
                        on_delete=models.CASCADE, primary_key=True, related_name="+", serialize=False, to="pricing.wine"
                    ),
                ),
                ("url", models.TextField()),
                ("etag", models.TextField(blank=True, db_default="")),
                ("last_modified", models.TextField(blank=True, db_default="")),
                ("due_at", models.DateTimeField()),
                ("tried_at", models.DateTimeField(null=True)),
                ("failures", models.PositiveSmallIntegerField(db_default=0)),
                ("error", models.TextField(blank=True, db_default="")),
                (
                    "picture",
                    models.ForeignKey(null=True, on_delete=models.PROTECT, related_name="wines", to="pricing.picture"),
                ),
            ],
        ),
        migrations.CreateModel(
            name="BiggestDrop",
            fields=[
                (
                    "wine",
                    models.OneToOneField(
                        on_delete=models.CASCADE, primary_key=True, related_name="+", serialize=False, to="pricing.wine"
                    ),
                ),
                ("price_usd", models.DecimalField(decimal_places=2, max_digits=10)),
                ("earlier_price_usd", models.DecimalField(decimal_places=2, max_digits=10)),
                ("percent", models.DecimalField(decimal_places=1, max_digits=4)),
            ],
            options={
                "ordering": ("-percent", "wine"),
            },
        ),
        migrations.CreateModel(
            name="PriceSource",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("address", models.CharField(max_length=1000, unique=True)),
                ("kind", models.CharField(blank=True, editable=False, max_length=12)),
                ("url", models.TextField(blank=True, editable=False)),
                ("format", models.CharField(blank=True, editable=False, max_length=20)),
                (
                    "created_at",
                    models.DateTimeField(db_default=django.db.models.functions.datetime.Now(), editable=False),
                ),
                ("followed_at", models.DateTimeField(editable=False, null=True)),
                ("stopped_at", models.DateTimeField(editable=False, null=True)),
                (
                    "every",
                    models.DurationField(db_default=datetime.timedelta(days=1), default=datetime.timedelta(days=1)),
                ),
                ("due_at", models.DateTimeField(editable=False, null=True)),
                ("checked_at", models.DateTimeField(editable=False, null=True)),
                ("succeeded_at", models.DateTimeField(editable=False, null=True)),
                ("failures", models.PositiveSmallIntegerField(db_default=0, default=0, editable=False)),
                ("error", models.TextField(blank=True, db_default="", editable=False)),
                ("etag", models.TextField(blank=True, db_default="", editable=False)),
                ("last_modified", models.TextField(blank=True, db_default="", editable=False)),
                ("preview", models.JSONField(editable=False, null=True)),
                (
                    "file",
                    models.ForeignKey(
                        editable=False,
                        null=True,
                        on_delete=models.SET_NULL,
                        related_name="+",
                        to="pricing.cataloguefile",
                    ),
                ),
                (
                    "merchant",
                    models.ForeignKey(
                        editable=False,
                        null=True,
                        on_delete=models.CASCADE,
                        related_name="sources",
                        to="pricing.merchant",
                    ),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        editable=False, null=True, on_delete=models.SET_NULL, related_name="+", to="pricing.wine"
                    ),
                ),
                ("forbidden_since", models.DateTimeField(editable=False, null=True)),
                ("cached_pages", models.BinaryField(db_default=b"", default=b"")),
            ],
            options={
                "verbose_name": "followed shop",
                "ordering": ("address",),
                "indexes": [
                    models.Index(
                        condition=models.Q(("followed_at__isnull", False), ("stopped_at__isnull", True)),
                        fields=["due_at"],
                        name="pricing_source_due",
                    )
                ],
                "constraints": [
                    models.UniqueConstraint(
                        condition=models.Q(("kind", "page"), _negated=True),
                        fields=("merchant",),
                        name="pricing_source_of_merchant",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("followed_at__isnull", True), models.Q(("kind", ""), _negated=True), _connector="OR"
                        ),
                        name="pricing_source_followed",
                    ),
                ],
            },
        ),
        migrations.AddField(
            model_name="merchant",
            name="adds_wines",
            field=models.BooleanField(db_default=False),
        ),
        migrations.AddField(
            model_name="heldprice",
            name="url",
            field=models.CharField(blank=True, db_default="", max_length=1000),
        ),
        migrations.AddField(
            model_name="heldprice",
            name="image_url",
            field=models.CharField(blank=True, db_default="", max_length=1000),
        ),
        migrations.AddField(
            model_name="offer",
            name="url",
            field=models.CharField(blank=True, db_default="", max_length=1000),
        ),
        migrations.AddField(
            model_name="offer",
            name="image_url",
            field=models.CharField(blank=True, db_default="", max_length=1000),
        ),
        migrations.AddField(
            model_name="listing",
            name="url",
            field=models.CharField(blank=True, db_default="", max_length=1000),
        ),
        migrations.AddField(
            model_name="listing",
            name="image_url",
            field=models.CharField(blank=True, db_default="", max_length=1000),
        ),
        migrations.AddField(
            model_name="listing",
            name="category",
            field=models.CharField(blank=True, db_default="", max_length=500),
        ),
        migrations.AddField(
            model_name="listing",
            name="missing_since",
            field=models.DateTimeField(editable=False, null=True),
        ),
        migrations.AddField(
            model_name="listing",
            name="producer",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="listing",
            name="counted_at",
            field=models.DateTimeField(editable=False, null=True),
        ),
        migrations.AddField(
            model_name="listing",
            name="quantity",
            field=models.PositiveIntegerField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="charset",
            field=models.CharField(blank=True, db_default="", max_length=40),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="open_end",
            field=models.BooleanField(null=True),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="problems",
            field=models.JSONField(null=True),
        ),
        migrations.AddField(
            model_name="winedocument",
            name="price_band",
            field=models.PositiveSmallIntegerField(db_default=17, editable=False),
        ),
        migrations.RunSQL(LOOKUP, "DROP FUNCTION IF EXISTS pricing_lookup(text, text, text);"),
        migrations.RunSQL(STAGE, "DROP FUNCTION pricing_stage_create(text, text[]);"),
        migrations.RunSQL(PRICE_BAND, UNDO_PRICE_BAND),
    ]
