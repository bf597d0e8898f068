"""Creates the tables of the first release."""

import django.contrib.postgres.fields
import django.contrib.postgres.indexes
import django.contrib.postgres.search
import django.db.models.functions.datetime
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# titles.comparable and matching.Candidate.names, as they are in Python. Bodies of this form are bound to what they call
# when they are made, so that a restored dump has them whatever its search path. For the letters see folding.py.
NAMES = r"""
CREATE FUNCTION pricing_comparable(name text) RETURNS text LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN (
    SELECT coalesce(string_agg(
        CASE found.words[1]
            WHEN 'ch' THEN 'chateau' WHEN 'cht' THEN 'chateau' WHEN 'chat' THEN 'chateau'
            WHEN 'dom' THEN 'domaine' WHEN 'bod' THEN 'bodega'
            WHEN 'st' THEN 'saint' WHEN 'ste' THEN 'sainte'
            WHEN 'and' THEN 'et' WHEN 'und' THEN 'et' WHEN 'e' THEN 'et' WHEN 'y' THEN 'et'
            ELSE found.words[1] END, ' ' ORDER BY found.place), '')
    FROM regexp_matches(replace(lower(replace(replace(replace(replace(replace(translate(
        regexp_replace(normalize(name, NFKD), '[\u0300-\u036f]', '', 'g'),
        'øØłŁđĐı’‘-–', 'oollddi''''  '), 'œ', 'oe'), 'Œ', 'oe'), 'æ', 'ae'), 'Æ', 'ae'), 'ß', 'ss')),
        '&', ' et '), '[[:alnum:]]+(?:''[[:alnum:]]+)?', 'g') WITH ORDINALITY AS found (words, place)
);
CREATE FUNCTION pricing_wine_names(name text, producer text, region text) RETURNS text[]
LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN (
    SELECT array_agg(DISTINCT concat_ws(' ', nullif(called, ''), nullif(place, '')))
    FROM (SELECT pricing_comparable(name) AS n, pricing_comparable(producer) AS p,
                 pricing_comparable(region) AS r) AS words,
         LATERAL (VALUES (n), (concat_ws(' ', nullif(p, ''), nullif(n, ''))),
                         (concat_ws(' ', nullif(n, ''), nullif(p, '')))) AS calls (called),
         LATERAL (VALUES (''), (r)) AS places (place)
);
"""
UNDO_NAMES = """
DROP FUNCTION pricing_wine_names(text, text, text);
DROP FUNCTION pricing_comparable(text);
"""

WORDS = """
CREATE FUNCTION pricing_wine_words(name text, producer text, region text) RETURNS text[]
LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN (
    SELECT array_agg(DISTINCT word)
    FROM unnest(string_to_array(pricing_comparable(name), ' ') || string_to_array(pricing_comparable(producer), ' ')
                || string_to_array(pricing_comparable(region), ' ')) AS word
    WHERE word <> ''
);
"""
UNDO_WORDS = "DROP FUNCTION pricing_wine_words(text, text, text)"

# A file confirms every offer of a merchant each night. In a half-filled page the new row stands beside the old one, and
# no index has to be told. For pages written from now on.
ROOM = "ALTER TABLE pricing_offer SET (fillfactor = 50)"
UNDO_ROOM = "ALTER TABLE pricing_offer RESET (fillfactor)"

# The stages of catalogue files are tables that come and go: made and dropped by their owner, for whoever takes a file.
# Nothing else can be made or dropped through these: a stage's name is a prefix, a file's number and a lease's token.
STAGES = """
CREATE FUNCTION pricing_stage_checked(name text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    IF name !~ '^pricing_stage_[0-9]+_[a-z0-9]+$' THEN
        RAISE EXCEPTION '% is no stage of a catalogue file', name USING ERRCODE = 'insufficient_privilege';
    END IF;
    RETURN name;
END $$;

-- The columns are `n` and those of Raw in pricing/catalogues/rows.py, in its order.
CREATE FUNCTION pricing_stage_create(name text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
BEGIN
    PERFORM pricing_stage_checked(name);
    EXECUTE format('DROP TABLE IF EXISTS %I', name);
    EXECUTE format(
        'CREATE UNLOGGED TABLE %I (
            n integer, line integer NOT NULL, source_id text NOT NULL, title text NOT NULL, size text NOT NULL,
            vintage text NOT NULL, gtin text NOT NULL, lwin text NOT NULL, wine_id text NOT NULL, price text NOT NULL,
            currency text NOT NULL, availability text NOT NULL, url text NOT NULL
        ) WITH (autovacuum_enabled = off)', name);
END $$;

CREATE FUNCTION pricing_stage_finish(name text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
BEGIN
    PERFORM pricing_stage_checked(name);
    EXECUTE format('CREATE UNIQUE INDEX ON %I (n)', name);
    EXECUTE format('ANALYZE %I', name);
END $$;

CREATE FUNCTION pricing_stage_drop(name text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
BEGIN
    PERFORM pricing_stage_checked(name);
    EXECUTE format('DROP TABLE IF EXISTS %I', name);
END $$;

REVOKE EXECUTE ON FUNCTION pricing_stage_create(text), pricing_stage_finish(text), pricing_stage_drop(text) FROM PUBLIC;
"""
UNDO_STAGES = """
DROP FUNCTION pricing_stage_drop(text);
DROP FUNCTION pricing_stage_finish(text);
DROP FUNCTION IF EXISTS pricing_stage_create(text);
DROP FUNCTION pricing_stage_checked(text);
"""

# A function for the sake of its settings: they hold whenever its statement is planned, and nowhere else. A plan made
# while the tables fit a page would read all of them, and be kept while they grow; planning it for each request costs
# more than running it. `xmin` is the version of a row; where there is no such wine its version is NULL.
LOOK = """
CREATE FUNCTION pricing_look(
    of_merchant text, of_wine text, of_key text,
    OUT used boolean, OUT raw_body bigint, OUT name text, OUT vintage int, OUT wine_version text,
    OUT offer_version text, OUT price_usd numeric, OUT occurred_at timestamptz, OUT seen_at timestamptz,
    OUT event_id text, OUT updated_at timestamptz, OUT native_price numeric, OUT native_currency text,
    OUT withdrawn_at timestamptz, OUT tax text
)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    SELECT EXISTS (SELECT FROM pricing_feedanswer a WHERE a.merchant_id = of_merchant AND a.key = of_key),
           nextval('pricing_rawbody_id_seq'), w.name, w.vintage, w.xmin::text,
           o.xmin::text, o.price_usd, o.occurred_at, o.seen_at,
           o.event_id, o.updated_at, o.native_price, o.native_currency, o.withdrawn_at, o.tax
    INTO used, raw_body, name, vintage, wine_version,
         offer_version, price_usd, occurred_at, seen_at,
         event_id, updated_at, native_price, native_currency, withdrawn_at, tax
    FROM pricing_wine w LEFT JOIN pricing_offer o ON o.wine_id = w.id AND o.merchant_id = of_merchant
    WHERE w.id = of_wine AND w.retired_at IS NULL;
END $$;
"""
UNDO_LOOK = "DROP FUNCTION IF EXISTS pricing_look(text, text, text);"


class Migration(SquashedMigration):
    initial = True
    replaces = [
        ("pricing", "0001_initial"),
        ("pricing", "0002_feedrate_unlogged"),
        ("pricing", "0003_signing_secret"),
        ("pricing", "0004_listing"),
        ("pricing", "0005_signing_kind"),
        ("pricing", "0006_rates"),
        ("pricing", "0007_catalogues"),
        ("pricing", "0008_projections"),
        ("pricing", "0009_tax_words_turns"),
        ("pricing", "0010_stage_functions"),
        ("pricing", "0011_words_of_names"),
        ("pricing", "0012_look"),
        ("pricing", "0013_logs_unchecked"),
    ]
    dependencies = []
    operations = [
        migrations.RunSQL(NAMES, UNDO_NAMES),
        migrations.RunSQL(WORDS, UNDO_WORDS),
        migrations.CreateModel(
            name="Merchant",
            fields=[
                ("id", models.CharField(max_length=40, primary_key=True, serialize=False)),
                ("name", models.CharField(max_length=120, unique=True)),
                ("website", models.URLField(blank=True)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("currency", models.CharField(blank=True, max_length=3)),
                ("default_size_ml", models.PositiveIntegerField(blank=True, db_column="unsaid_size_ml", null=True)),
                ("tax", models.CharField(blank=True, db_default="", max_length=8)),
            ],
            options={
                "ordering": ("name",),
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("id__regex", "^mch_[a-z0-9_]+$")), name="pricing_merchant_id"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("tax__in", ["included", "excluded", ""])), name="pricing_merchant_tax"
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="FeedAnswer",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("key", models.CharField(max_length=200)),
                ("body_sha256", models.CharField(max_length=64)),
                ("answer", models.JSONField(null=True)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "merchant",
                    models.ForeignKey(
                        db_constraint=False, db_index=False, on_delete=models.CASCADE, to="pricing.merchant"
                    ),
                ),
            ],
            options={
                "indexes": [models.Index(fields=["created_at"], name="pricing_feedanswer_age")],
                "constraints": [
                    models.UniqueConstraint(fields=("merchant", "key"), name="pricing_feedanswer_identity")
                ],
            },
        ),
        migrations.CreateModel(
            name="FeedKey",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("prefix", models.CharField(max_length=12, unique=True)),
                ("secret_sha256", models.CharField(max_length=64)),
                ("note", models.CharField(blank=True, max_length=120)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("expires_at", models.DateTimeField(blank=True, null=True)),
                ("revoked_at", models.DateTimeField(blank=True, null=True)),
                (
                    "merchant",
                    models.ForeignKey(on_delete=models.CASCADE, related_name="feed_keys", to="pricing.merchant"),
                ),
            ],
            options={
                "ordering": ("-created_at",),
            },
        ),
        migrations.CreateModel(
            name="Wine",
            fields=[
                ("id", models.CharField(max_length=40, primary_key=True, serialize=False)),
                ("name", models.CharField(max_length=200)),
                ("producer", models.CharField(max_length=200)),
                ("vintage", models.PositiveSmallIntegerField(blank=True, null=True)),
                ("size_ml", models.PositiveIntegerField(default=750)),
                ("colour", models.CharField(max_length=10)),
                ("country", models.CharField(max_length=80)),
                ("region", models.CharField(blank=True, max_length=120)),
                ("retired_at", models.DateTimeField(blank=True, null=True)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("gtin", models.CharField(blank=True, max_length=14)),
                ("lwin", models.CharField(blank=True, max_length=7)),
                (
                    "names",
                    models.GeneratedField(
                        db_persist=True,
                        expression=models.Func(
                            models.F("name"), models.F("producer"), models.F("region"), function="pricing_wine_names"
                        ),
                        output_field=django.contrib.postgres.fields.ArrayField(
                            base_field=models.TextField(), size=None
                        ),
                    ),
                ),
                (
                    "words",
                    models.GeneratedField(
                        db_persist=True,
                        expression=models.Func(
                            models.F("name"), models.F("producer"), models.F("region"), function="pricing_wine_words"
                        ),
                        output_field=django.contrib.postgres.fields.ArrayField(
                            base_field=models.TextField(), size=None
                        ),
                    ),
                ),
            ],
            options={
                "ordering": ("name", "vintage"),
                "indexes": [
                    models.Index(
                        condition=models.Q(("gtin", ""), _negated=True), fields=["gtin"], name="pricing_wine_by_gtin"
                    ),
                    models.Index(
                        condition=models.Q(("lwin", ""), _negated=True), fields=["lwin"], name="pricing_wine_by_lwin"
                    ),
                    models.Index(fields=["vintage"], name="pricing_wine_by_vintage"),
                    django.contrib.postgres.indexes.GinIndex(fields=["names"], name="pricing_wine_by_names"),
                    django.contrib.postgres.indexes.GinIndex(fields=["words"], name="pricing_wine_by_words"),
                ],
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("id__regex", "^wn_[A-Za-z0-9_]+$")), name="pricing_wine_id"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("size_ml__gte", 50), ("size_ml__lte", 30000)), name="pricing_wine_size"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("vintage__isnull", True),
                            models.Q(("vintage__gte", 1700), ("vintage__lte", 2200)),
                            _connector="OR",
                        ),
                        name="pricing_wine_vintage",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("gtin__regex", "^([0-9]{14})?$")), name="pricing_wine_gtin"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("lwin__regex", "^([0-9]{7})?$")), name="pricing_wine_lwin"
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="HeldPrice",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("price_usd", models.DecimalField(blank=True, decimal_places=2, max_digits=10, null=True)),
                ("last_price_usd", models.DecimalField(blank=True, decimal_places=2, max_digits=10, null=True)),
                ("occurred_at", models.DateTimeField()),
                ("reason", models.CharField(max_length=200)),
                ("held_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("merchant", models.ForeignKey(on_delete=models.PROTECT, to="pricing.merchant")),
                ("wine", models.ForeignKey(on_delete=models.PROTECT, to="pricing.wine")),
                ("attributes", models.JSONField(db_default={}, default=dict)),
                ("cause", models.CharField(db_default="jump", default="jump", max_length=10)),
                ("native_currency", models.CharField(blank=True, db_default="", max_length=3)),
                ("native_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                ("seen_at", models.DateTimeField(blank=True, null=True)),
                ("tax", models.CharField(blank=True, db_default="", max_length=8)),
            ],
            options={
                "ordering": ("-held_at",),
                "indexes": [models.Index(fields=["merchant", "wine"], name="pricing_heldprice_of_wine")],
                "constraints": [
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
                        name="pricing_heldprice_native",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("price_usd__isnull", False), ("native_price__isnull", False), _connector="OR"
                        ),
                        name="pricing_heldprice_price",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("tax__in", ["included", "excluded", ""])), name="pricing_heldprice_tax"
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="Offer",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("price_usd", models.DecimalField(decimal_places=2, max_digits=10)),
                ("occurred_at", models.DateTimeField()),
                ("event_id", models.TextField()),
                ("updated_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("seen_at", models.DateTimeField()),
                ("merchant", models.ForeignKey(on_delete=models.PROTECT, related_name="offers", to="pricing.merchant")),
                (
                    "wine",
                    models.ForeignKey(
                        db_index=False, on_delete=models.PROTECT, related_name="offers", to="pricing.wine"
                    ),
                ),
                ("native_currency", models.CharField(blank=True, db_default="", max_length=3)),
                ("native_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                ("withdrawn_at", models.DateTimeField(blank=True, null=True)),
                ("tax", models.CharField(blank=True, db_default="", max_length=8)),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("wine", "merchant"), name="pricing_offer_identity"),
                    models.CheckConstraint(condition=models.Q(("price_usd__gt", 0)), name="pricing_offer_price"),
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
                        name="pricing_offer_native",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("tax__in", ["included", "excluded", ""])), name="pricing_offer_tax"
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="PriceHistory",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("merchant_id", models.CharField(max_length=40)),
                ("price_usd", models.DecimalField(decimal_places=2, max_digits=10)),
                ("observed_at", models.DateTimeField()),
                ("event_id", models.TextField()),
                ("late", models.BooleanField(default=False)),
                ("recorded_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.DO_NOTHING,
                        related_name="history",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "verbose_name_plural": "price history",
                "db_table": "pricing_pricehistory",
                "indexes": [models.Index(fields=["wine", "observed_at"], name="pricing_history_of_wine")],
                "constraints": [
                    models.CheckConstraint(condition=models.Q(("price_usd__gt", 0)), name="pricing_history_price")
                ],
            },
        ),
        migrations.CreateModel(
            name="FeedRate",
            fields=[
                (
                    "merchant",
                    models.OneToOneField(
                        db_constraint=False,
                        on_delete=models.CASCADE,
                        primary_key=True,
                        serialize=False,
                        to="pricing.merchant",
                    ),
                ),
                ("minute", models.DateTimeField()),
                ("requests", models.PositiveIntegerField()),
            ],
        ),
        migrations.CreateModel(
            name="SigningSecret",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("prefix", models.CharField(max_length=12, unique=True)),
                ("sealed", models.TextField()),
                ("note", models.CharField(blank=True, max_length=120)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("expires_at", models.DateTimeField(blank=True, null=True)),
                ("revoked_at", models.DateTimeField(blank=True, null=True)),
                (
                    "merchant",
                    models.ForeignKey(on_delete=models.CASCADE, related_name="signing_secrets", to="pricing.merchant"),
                ),
                ("kind", models.CharField(default="standard", max_length=12)),
            ],
            options={
                "ordering": ("-created_at",),
            },
        ),
        migrations.CreateModel(
            name="Listing",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("source_id", models.CharField(max_length=200)),
                ("title", models.CharField(max_length=500)),
                ("name", models.CharField(blank=True, max_length=500)),
                ("vintage", models.PositiveSmallIntegerField(blank=True, null=True)),
                ("non_vintage", models.BooleanField(default=False)),
                ("pack", models.PositiveSmallIntegerField(blank=True, null=True)),
                ("size_ml", models.PositiveIntegerField(blank=True, null=True)),
                ("gtin", models.CharField(blank=True, max_length=14)),
                ("lwin", models.CharField(blank=True, max_length=7)),
                ("sent_wine_id", models.CharField(blank=True, db_column="said_wine_id", max_length=40)),
                ("unclear", models.CharField(blank=True, max_length=500)),
                ("matched_by", models.CharField(blank=True, max_length=10)),
                ("price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)),
                ("currency", models.CharField(blank=True, max_length=3)),
                ("occurred_at", models.DateTimeField(null=True)),
                ("set_aside_at", models.DateTimeField(blank=True, null=True)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "merchant",
                    models.ForeignKey(
                        db_index=False, on_delete=models.PROTECT, related_name="listings", to="pricing.merchant"
                    ),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        blank=True, null=True, on_delete=models.PROTECT, related_name="listings", to="pricing.wine"
                    ),
                ),
                ("price_digest", models.BigIntegerField(db_column="file_asked", editable=False, null=True)),
                ("details_digest", models.BigIntegerField(db_column="file_said", editable=False, null=True)),
                ("in_file", models.BooleanField(default=False)),
            ],
            options={
                "ordering": ("-created_at",),
                "indexes": [
                    models.Index(
                        condition=models.Q(("set_aside_at__isnull", True), ("wine__isnull", True)),
                        fields=["created_at"],
                        name="pricing_listing_waiting",
                    )
                ],
                "constraints": [
                    models.UniqueConstraint(fields=("merchant", "source_id"), name="pricing_listing_identity"),
                    models.CheckConstraint(
                        condition=models.Q(("price__isnull", True), ("price__gt", 0), _connector="OR"),
                        name="pricing_listing_price",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("wine__isnull", True), ("matched_by", "")),
                            models.Q(("wine__isnull", False), models.Q(("matched_by", ""), _negated=True)),
                            _connector="OR",
                        ),
                        name="pricing_listing_matched",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("pack__isnull", True), ("size_ml__isnull", True)),
                            models.Q(("pack__gte", 1), ("size_ml__gte", 1)),
                            _connector="OR",
                        ),
                        name="pricing_listing_packing",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="Availability",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("merchant_id", models.CharField(max_length=40)),
                ("price_usd", models.DecimalField(decimal_places=2, max_digits=10, null=True)),
                ("observed_at", models.DateTimeField()),
                ("event_id", models.TextField()),
                ("recorded_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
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
            options={
                "verbose_name_plural": "availability",
                "indexes": [models.Index(fields=["wine", "observed_at"], name="pricing_availability_of_wine")],
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("price_usd__isnull", True), ("price_usd__gt", 0), _connector="OR"),
                        name="pricing_availability_price",
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="ExchangeRate",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("currency", models.CharField(max_length=3)),
                ("day", models.DateField()),
                ("per_eur", models.DecimalField(decimal_places=8, max_digits=18)),
                ("source", models.CharField(max_length=40)),
            ],
            options={
                "ordering": ("-day", "currency"),
                "constraints": [
                    models.UniqueConstraint(fields=("currency", "day"), name="pricing_exchangerate_identity"),
                    models.CheckConstraint(
                        condition=models.Q(("per_eur__gt", 0)), name="pricing_exchangerate_positive"
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="IgnoredWebhook",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("system", models.CharField(max_length=12)),
                ("count", models.PositiveIntegerField()),
                ("last_topic", models.CharField(blank=True, max_length=100)),
                ("last_at", models.DateTimeField()),
                ("merchant", models.ForeignKey(db_index=False, on_delete=models.CASCADE, to="pricing.merchant")),
            ],
            options={
                "ordering": ("-last_at",),
                "constraints": [
                    models.UniqueConstraint(fields=("merchant", "system"), name="pricing_ignoredwebhook_identity")
                ],
            },
        ),
        migrations.CreateModel(
            name="RawBody",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("source", models.CharField(max_length=20)),
                ("headers", models.JSONField()),
                ("body", models.BinaryField()),
                ("size", models.PositiveIntegerField()),
                ("received_at", models.DateTimeField()),
                (
                    "merchant",
                    models.ForeignKey(
                        db_constraint=False, db_index=False, on_delete=models.CASCADE, to="pricing.merchant"
                    ),
                ),
            ],
            options={
                "ordering": ("-id",),
                "indexes": [models.Index(fields=["received_at"], name="pricing_rawbody_age")],
                "verbose_name": "stored request",
            },
        ),
        migrations.CreateModel(
            name="CatalogueFile",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("name", models.CharField(max_length=200)),
                ("sha256", models.CharField(blank=True, max_length=64)),
                ("bytes", models.BigIntegerField(default=0)),
                ("as_of", models.DateTimeField()),
                ("received_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("finished_at", models.DateTimeField(null=True)),
                ("status", models.CharField(default="receiving", max_length=9)),
                ("error", models.TextField(blank=True)),
                ("shrunken", models.BooleanField(default=False)),
                ("broken", models.BooleanField(default=False)),
                ("late", models.BooleanField(default=False)),
                ("settings", models.JSONField(null=True)),
                ("style", models.JSONField(null=True)),
                ("reading", models.BigIntegerField(null=True)),
                ("stage", models.CharField(blank=True, max_length=60)),
                ("seen", models.PositiveIntegerField(default=0)),
                ("rows", models.PositiveIntegerField(default=0)),
                ("unread", models.PositiveIntegerField(default=0)),
                ("nameless", models.PositiveIntegerField(default=0)),
                ("bare", models.PositiveIntegerField(default=0)),
                ("cursor", models.PositiveIntegerField(default=0)),
                ("changed", models.PositiveIntegerField(default=0)),
                ("unchanged", models.PositiveIntegerField(default=0)),
                ("stale", models.PositiveIntegerField(default=0)),
                ("held", models.PositiveIntegerField(default=0)),
                ("unmatched", models.PositiveIntegerField(default=0)),
                ("kept", models.PositiveIntegerField(default=0)),
                ("rejected", models.PositiveIntegerField(default=0)),
                ("absent", models.PositiveIntegerField(null=True)),
                ("absent_done", models.PositiveIntegerField(default=0)),
                ("withdrawn", models.PositiveIntegerField(default=0)),
                ("lease_token", models.CharField(blank=True, max_length=32)),
                ("leased_until", models.DateTimeField(null=True)),
                (
                    "merchant",
                    models.ForeignKey(on_delete=models.PROTECT, related_name="catalogue_files", to="pricing.merchant"),
                ),
                ("queued", models.BooleanField(default=False)),
            ],
            options={
                "ordering": ("-id",),
                "indexes": [models.Index(fields=["received_at"], name="pricing_catalogue_age")],
                "constraints": [
                    models.UniqueConstraint(
                        condition=models.Q(("status__in", ["reading", "applying"])),
                        fields=("merchant",),
                        name="pricing_catalogue_one_at_a_time",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("finished_at__isnull", False), ("status__in", ["done", "refused"])),
                            models.Q(
                                models.Q(("status__in", ["done", "refused"]), _negated=True),
                                ("finished_at__isnull", True),
                            ),
                            _connector="OR",
                        ),
                        name="pricing_catalogue_finished",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("status", "refused"), _negated=True),
                            models.Q(("error", ""), _negated=True),
                            _connector="OR",
                        ),
                        name="pricing_catalogue_refused_says_why",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="CataloguePiece",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("number", models.PositiveIntegerField()),
                ("data", models.BinaryField()),
                (
                    "file",
                    models.ForeignKey(
                        db_index=False, on_delete=models.CASCADE, related_name="pieces", to="pricing.cataloguefile"
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("file", "number"), name="pricing_cataloguepiece_identity")
                ],
            },
        ),
        migrations.CreateModel(
            name="CatalogueRemark",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("kind", models.CharField(max_length=8)),
                ("line", models.PositiveIntegerField(null=True)),
                ("field", models.CharField(blank=True, max_length=60)),
                ("reason", models.CharField(blank=True, max_length=500)),
                ("source_id", models.CharField(blank=True, max_length=200)),
                (
                    "file",
                    models.ForeignKey(
                        db_index=False, on_delete=models.CASCADE, related_name="remarks", to="pricing.cataloguefile"
                    ),
                ),
            ],
            options={
                "ordering": ("file", "kind", "id"),
                "indexes": [models.Index(fields=["file", "kind", "id"], name="pricing_catalogueremark_of")],
            },
        ),
        migrations.CreateModel(
            name="CatalogueSettings",
            fields=[
                (
                    "merchant",
                    models.OneToOneField(
                        on_delete=models.CASCADE,
                        primary_key=True,
                        related_name="catalogue_settings",
                        serialize=False,
                        to="pricing.merchant",
                    ),
                ),
                ("format", models.CharField(blank=True, max_length=20)),
                ("encoding", models.CharField(blank=True, max_length=20)),
                ("delimiter", models.CharField(blank=True, max_length=1)),
                ("decimal_sign", models.CharField(blank=True, max_length=1)),
                ("unit", models.CharField(default="currency", max_length=8)),
                ("currency", models.CharField(blank=True, max_length=3)),
                ("tax", models.CharField(blank=True, max_length=8)),
                ("columns", models.JSONField(blank=True, default=dict)),
                ("absent", models.CharField(default="report", max_length=8)),
                ("smallest_share", models.PositiveSmallIntegerField(default=80)),
                ("open_end", models.BooleanField(default=False)),
                ("take_broken", models.BooleanField(default=False)),
                ("rows", models.PositiveIntegerField(editable=False, null=True)),
                ("as_of", models.DateTimeField(editable=False, null=True)),
            ],
            options={
                "verbose_name_plural": "catalogue settings",
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("smallest_share__gte", 1), ("smallest_share__lte", 100)),
                        name="pricing_catalogue_share",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("currency", ""),
                            (
                                "currency__in",
                                [
                                    "AED",
                                    "AFN",
                                    "ALL",
                                    "AMD",
                                    "AOA",
                                    "ARS",
                                    "AUD",
                                    "AWG",
                                    "AZN",
                                    "BAM",
                                    "BBD",
                                    "BDT",
                                    "BHD",
                                    "BIF",
                                    "BMD",
                                    "BND",
                                    "BOB",
                                    "BRL",
                                    "BSD",
                                    "BTN",
                                    "BWP",
                                    "BYN",
                                    "BZD",
                                    "CAD",
                                    "CDF",
                                    "CHF",
                                    "CLP",
                                    "CNY",
                                    "COP",
                                    "CRC",
                                    "CUP",
                                    "CVE",
                                    "CZK",
                                    "DJF",
                                    "DKK",
                                    "DOP",
                                    "DZD",
                                    "EGP",
                                    "ERN",
                                    "ETB",
                                    "EUR",
                                    "FJD",
                                    "FKP",
                                    "GBP",
                                    "GEL",
                                    "GHS",
                                    "GIP",
                                    "GMD",
                                    "GNF",
                                    "GTQ",
                                    "GYD",
                                    "HKD",
                                    "HNL",
                                    "HTG",
                                    "HUF",
                                    "IDR",
                                    "ILS",
                                    "INR",
                                    "IQD",
                                    "IRR",
                                    "ISK",
                                    "JMD",
                                    "JOD",
                                    "JPY",
                                    "KES",
                                    "KGS",
                                    "KHR",
                                    "KMF",
                                    "KPW",
                                    "KRW",
                                    "KWD",
                                    "KYD",
                                    "KZT",
                                    "LAK",
                                    "LBP",
                                    "LKR",
                                    "LRD",
                                    "LSL",
                                    "LYD",
                                    "MAD",
                                    "MDL",
                                    "MGA",
                                    "MKD",
                                    "MMK",
                                    "MNT",
                                    "MOP",
                                    "MRU",
                                    "MUR",
                                    "MVR",
                                    "MWK",
                                    "MXN",
                                    "MYR",
                                    "MZN",
                                    "NAD",
                                    "NGN",
                                    "NIO",
                                    "NOK",
                                    "NPR",
                                    "NZD",
                                    "OMR",
                                    "PAB",
                                    "PEN",
                                    "PGK",
                                    "PHP",
                                    "PKR",
                                    "PLN",
                                    "PYG",
                                    "QAR",
                                    "RON",
                                    "RSD",
                                    "RUB",
                                    "RWF",
                                    "SAR",
                                    "SBD",
                                    "SCR",
                                    "SDG",
                                    "SEK",
                                    "SGD",
                                    "SHP",
                                    "SLE",
                                    "SOS",
                                    "SRD",
                                    "SSP",
                                    "STN",
                                    "SVC",
                                    "SYP",
                                    "SZL",
                                    "THB",
                                    "TJS",
                                    "TMT",
                                    "TND",
                                    "TOP",
                                    "TRY",
                                    "TTD",
                                    "TWD",
                                    "TZS",
                                    "UAH",
                                    "UGX",
                                    "USD",
                                    "UYU",
                                    "UZS",
                                    "VED",
                                    "VES",
                                    "VND",
                                    "VUV",
                                    "WST",
                                    "XAF",
                                    "XCD",
                                    "XCG",
                                    "XOF",
                                    "XPF",
                                    "YER",
                                    "ZAR",
                                    "ZMW",
                                    "ZWG",
                                ],
                            ),
                            _connector="OR",
                        ),
                        name="pricing_catalogue_currency",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="SearchWord",
            fields=[
                ("word", models.CharField(max_length=200, primary_key=True, serialize=False)),
                ("parts", django.contrib.postgres.fields.ArrayField(base_field=models.TextField(), size=None)),
            ],
            options={
                "indexes": [
                    django.contrib.postgres.indexes.GinIndex(
                        fastupdate=False, fields=["parts"], name="pricing_searchword_parts"
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="WineDocument",
            fields=[
                (
                    "wine",
                    models.OneToOneField(
                        on_delete=models.CASCADE,
                        primary_key=True,
                        related_name="document",
                        serialize=False,
                        to="pricing.wine",
                    ),
                ),
                ("words", django.contrib.postgres.search.SearchVectorField()),
                ("place", models.TextField(db_collation="C", unique=True)),
                ("vintage", models.PositiveSmallIntegerField(null=True)),
                ("colour", models.CharField(max_length=10)),
                ("offers", models.PositiveIntegerField(default=0)),
                ("best_usd", models.DecimalField(decimal_places=2, max_digits=10, null=True)),
            ],
            options={
                "indexes": [
                    django.contrib.postgres.indexes.GinIndex(
                        fastupdate=False, fields=["words"], name="pricing_document_words"
                    ),
                    models.Index(fields=["vintage", "place"], name="pricing_document_vintage"),
                ],
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("best_usd__isnull", True), ("offers", 0)),
                            models.Q(("best_usd__isnull", False), ("offers__gt", 0)),
                            _connector="OR",
                        ),
                        name="pricing_document_offers",
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="DailyPrice",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "wine_id", "day", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("day", models.DateField()),
                ("low", models.DecimalField(decimal_places=2, max_digits=10, null=True)),
                ("high", models.DecimalField(decimal_places=2, max_digits=10, null=True)),
                ("close", models.DecimalField(decimal_places=2, max_digits=10, null=True)),
                ("average", models.DecimalField(decimal_places=2, max_digits=10, null=True)),
                ("offers", models.PositiveIntegerField()),
                ("merchant_prices", models.JSONField(db_column="asked")),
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
            options={
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("average__isnull", True), ("close__isnull", True), ("offers", 0)),
                            models.Q(
                                ("average__gte", models.F("close")),
                                ("close__lte", models.F("high")),
                                ("low__lte", models.F("close")),
                                ("offers__gt", 0),
                            ),
                            _connector="OR",
                        ),
                        name="pricing_dailyprice_offers",
                    )
                ],
            },
        ),
        # Counting a merchant's requests costs no disk flush; a crash forgets one minute's count.
        migrations.RunSQL(
            "ALTER TABLE pricing_feedrate SET UNLOGGED",
            "ALTER TABLE pricing_feedrate SET LOGGED",
        ),
        migrations.RunSQL(ROOM, UNDO_ROOM),
        # Both are updated with every price: room on the page keeps those updates off the indexes.
        migrations.RunSQL(
            "ALTER TABLE pricing_winedocument SET (fillfactor = 70)",
            "ALTER TABLE pricing_winedocument RESET (fillfactor)",
        ),
        migrations.RunSQL(
            "ALTER TABLE pricing_dailyprice SET (fillfactor = 80)", "ALTER TABLE pricing_dailyprice RESET (fillfactor)"
        ),
        migrations.RunSQL(STAGES, UNDO_STAGES),
        migrations.RunSQL(LOOK, UNDO_LOOK),
    ]
