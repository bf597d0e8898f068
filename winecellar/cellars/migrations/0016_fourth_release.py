"""Makes the changes of 0.3.0."""

import django.contrib.postgres.fields
import django.contrib.postgres.search
import django.core.serializers.json
from django.conf import settings
from django.contrib.postgres.indexes import GinIndex
from django.db import migrations, models
from django.db.models import Q

from jobs.lib.squashed_migrations import SquashedMigration

ALLOW_NO_OWNER = "ALTER TABLE cellars_cellar ALTER COLUMN owner_id DROP NOT NULL"
REQUIRE_OWNER = "ALTER TABLE cellars_cellar ALTER COLUMN owner_id SET NOT NULL"
ERASE_WITH_USER_OR_CELLAR = """
ALTER TABLE cellars_membership
    ADD CONSTRAINT cellars_membership_user FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE;
ALTER TABLE cellars_author
    ADD CONSTRAINT cellars_author_user FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE,
    ADD CONSTRAINT cellars_author_cellar FOREIGN KEY (cellar_id) REFERENCES cellars_cellar (id) ON DELETE CASCADE;
ALTER TABLE cellars_invitation
    ADD CONSTRAINT cellars_invitation_user FOREIGN KEY (created_by_id) REFERENCES accounts_user (id) ON DELETE CASCADE,
    ADD CONSTRAINT cellars_invitation_cellar FOREIGN KEY (cellar_id) REFERENCES cellars_cellar (id) ON DELETE CASCADE;
"""
HAS_AUTHOR = models.Q(("author__isnull", False))
DELETE_WITH_BOTTLE = """
ALTER TABLE cellars_bottlefacts ADD CONSTRAINT cellars_bottlefacts_bottle
    FOREIGN KEY (bottle_id) REFERENCES cellars_bottle (id) ON DELETE CASCADE
"""
FORGET_WHEN_CHANGED = """
CREATE FUNCTION cellars_forget_bottle_facts() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF TG_TABLE_NAME = 'cellars_bottle' THEN
        DELETE FROM cellars_bottlefacts WHERE bottle_id = OLD.id;
    ELSE
        DELETE FROM cellars_bottlefacts WHERE bottle_id IN (OLD.bottle_id, NEW.bottle_id);
    END IF;
    RETURN NULL;
END $$;
CREATE TRIGGER cellars_bottle_described
    AFTER UPDATE OF wine_id, family_id, name, producer, vintage, non_vintage, size_ml, colour, country, region, grapes,
        drink_from, drink_until, purchased_on, location, bin, store, note
    ON cellars_bottle FOR EACH ROW EXECUTE FUNCTION cellars_forget_bottle_facts();
CREATE TRIGGER cellars_consumption_described AFTER INSERT OR UPDATE OF note, bottle_id OR DELETE
    ON cellars_consumption FOR EACH ROW EXECUTE FUNCTION cellars_forget_bottle_facts();
"""
DELETE_WITH_USER_OR_BOTTLE = """
ALTER TABLE cellars_labelphoto
    ADD CONSTRAINT cellars_labelphoto_user FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE;
ALTER TABLE cellars_bottlephoto
    ADD CONSTRAINT cellars_bottlephoto_bottle FOREIGN KEY (bottle_id) REFERENCES cellars_bottle (id) ON DELETE CASCADE;
"""


def user_key():
    return models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE, related_name="+", db_constraint=False)


def author_key():
    return models.ForeignKey(
        "cellars.author", models.SET_NULL, null=True, blank=True, related_name="+", db_constraint=False, db_index=False
    )


class Migration(SquashedMigration):
    replaces = [
        ("cellars", "0008_plural_of_valuation_lines"),
        ("cellars", "0009_grapes_and_imported_values"),
        ("cellars", "0010_households"),
        ("cellars", "0011_notes_of_authors"),
        ("cellars", "0012_bottle_matches"),
        ("cellars", "0013_bottle_match_indexes"),
        ("cellars", "0014_bottle_facts"),
        ("cellars", "0015_refreshed_values"),
        ("cellars", "0016_photos"),
    ]
    dependencies = [
        ("cellars", "0007_third_release"),
        ("pricing", "0059_fourth_release"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        migrations.AlterModelOptions(name="valuationlines", options={"verbose_name_plural": "valuation lines"}),
        migrations.AddField(
            "bottle", "grapes", models.CharField(blank=True, db_default="", default="", max_length=200)
        ),
        migrations.AddField(
            "bottle", "imported_currency", models.CharField(blank=True, db_default="", default="", max_length=3)
        ),
        migrations.AddField(
            "bottle", "imported_value", models.DecimalField(blank=True, decimal_places=2, max_digits=10, null=True)
        ),
        migrations.AddField("bottle", "imported_value_on", models.DateField(blank=True, null=True)),
        migrations.AddConstraint(
            "bottle",
            models.CheckConstraint(
                condition=models.Q(
                    models.Q(
                        ("imported_currency", ""), ("imported_value__isnull", True), ("imported_value_on__isnull", True)
                    ),
                    models.Q(
                        ("imported_currency__regex", "^[A-Z]{3}$"),
                        ("imported_value__gt", 0),
                        ("imported_value__isnull", False),
                        ("imported_value_on__isnull", False),
                    ),
                    _connector="OR",
                ),
                name="cellars_bottle_imported_value",
            ),
        ),
        # AlterField alone would drop the foreign key, and check it again while the table is locked.
        migrations.RunSQL(
            ALLOW_NO_OWNER,
            REQUIRE_OWNER,
            state_operations=[
                migrations.AlterField(
                    model_name="cellar",
                    name="owner",
                    field=models.OneToOneField(
                        settings.AUTH_USER_MODEL, models.CASCADE, null=True, related_name="cellar"
                    ),
                )
            ],
        ),
        migrations.CreateModel(
            name="Membership",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                (
                    "user",
                    models.OneToOneField(
                        settings.AUTH_USER_MODEL, models.CASCADE, related_name="+", db_constraint=False
                    ),
                ),
                ("cellar", models.ForeignKey("cellars.cellar", models.CASCADE, related_name="memberships")),
                ("joined_at", models.DateTimeField()),
            ],
            options={"ordering": ("id",)},
        ),
        migrations.CreateModel(
            name="Author",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("user", user_key()),
                (
                    "cellar",
                    models.ForeignKey(
                        "cellars.cellar", models.CASCADE, related_name="authors", db_constraint=False, db_index=False
                    ),
                ),
                ("name", models.CharField(max_length=40)),
            ],
            options={
                "constraints": [models.UniqueConstraint(fields=("cellar", "user"), name="cellars_author_identity")]
            },
        ),
        migrations.CreateModel(
            name="Invitation",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("created_by", user_key()),
                (
                    "cellar",
                    models.ForeignKey(
                        "cellars.cellar", models.CASCADE, related_name="invitations", db_constraint=False
                    ),
                ),
                ("token_sha256", models.CharField(max_length=64)),
                ("created_at", models.DateTimeField()),
                ("expires_at", models.DateTimeField()),
            ],
            options={
                "ordering": ("id",),
                "constraints": [models.UniqueConstraint(fields=("token_sha256",), name="cellars_invitation_token")],
            },
        ),
        migrations.RunSQL(ERASE_WITH_USER_OR_CELLAR, migrations.RunSQL.noop),
        migrations.AddField("bottle", "author", author_key()),
        migrations.AddField("consumption", "author", author_key()),
        migrations.AddIndex(
            "bottle", models.Index(condition=HAS_AUTHOR, fields=["author"], name="cellars_bottle_of_author")
        ),
        migrations.AddIndex(
            "consumption", models.Index(condition=HAS_AUTHOR, fields=["author"], name="cellars_consumption_of_author")
        ),
        migrations.AddField(
            "bottle",
            "declined_wines",
            django.contrib.postgres.fields.ArrayField(base_field=models.TextField(), db_default=[], size=None),
        ),
        migrations.AddField("bottle", "family_id", models.UUIDField(null=True)),
        migrations.AddField(
            "bottle",
            "guess",
            models.ForeignKey(
                blank=True,
                db_constraint=False,
                db_index=False,
                null=True,
                on_delete=models.SET_NULL,
                related_name="+",
                to="pricing.wine",
            ),
        ),
        migrations.AddField(
            "bottle",
            "match_keys",
            django.contrib.postgres.fields.ArrayField(base_field=models.BigIntegerField(), db_default=[], size=None),
        ),
        migrations.AddField("bottle", "matched_version", models.IntegerField(db_default=0)),
        migrations.AddField("bottle", "wants_wine", models.BooleanField(null=True)),
        migrations.AddIndex("bottle", GinIndex(fastupdate=False, fields=["match_keys"], name="cellars_bottle_by_key")),
        migrations.AddIndex(
            "bottle",
            models.Index(
                condition=models.Q(family_id__isnull=False), fields=["family_id"], name="cellars_bottle_of_family"
            ),
        ),
        migrations.AddIndex("bottle", models.Index(fields=["matched_version"], name="cellars_bottle_by_matcher")),
        migrations.CreateModel(
            name="BottleFacts",
            fields=[
                (
                    "bottle",
                    models.OneToOneField(
                        db_constraint=False,
                        on_delete=models.CASCADE,
                        primary_key=True,
                        related_name="facts",
                        serialize=False,
                        to="cellars.bottle",
                    ),
                ),
                ("version", models.TextField()),
                ("colour", models.TextField()),
                ("country", models.TextField()),
                ("region", models.TextField()),
                ("main_region", models.TextField()),
                ("grapes", models.TextField()),
                ("drink_from", models.PositiveSmallIntegerField(null=True)),
                ("drink_until", models.PositiveSmallIntegerField(null=True)),
                ("is_suggested", models.BooleanField()),
                ("sort_name", models.TextField(db_collation="C")),
                ("words", django.contrib.postgres.search.SearchVectorField()),
                ("own_words", django.contrib.postgres.search.SearchVectorField()),
            ],
            options={"verbose_name_plural": "bottle facts"},
        ),
        migrations.AddField("nightprice", "previous_share", models.FloatField(null=True)),
        migrations.AddField(
            "valuation", "price_change", models.DecimalField(decimal_places=2, max_digits=16, null=True)
        ),
        migrations.RunSQL(DELETE_WITH_BOTTLE, migrations.RunSQL.noop),
        migrations.RunSQL(FORGET_WHEN_CHANGED, "DROP FUNCTION cellars_forget_bottle_facts CASCADE"),
        migrations.AddField(
            "import",
            "refreshed",
            models.JSONField(db_default=[], encoder=django.core.serializers.json.DjangoJSONEncoder),
        ),
        migrations.CreateModel(
            name="BottlePhoto",
            fields=[
                (
                    "bottle",
                    models.OneToOneField(
                        "cellars.bottle",
                        models.CASCADE,
                        primary_key=True,
                        related_name="photo",
                        serialize=False,
                        db_constraint=False,
                    ),
                ),
                ("small", models.BinaryField()),
                ("large", models.BinaryField()),
            ],
        ),
        migrations.CreateModel(
            name="LabelPhoto",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                (
                    "user",
                    models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE, related_name="+", db_constraint=False),
                ),
                ("state", models.CharField(default="waiting", max_length=10)),
                ("file", models.BinaryField(null=True)),
                ("small", models.BinaryField(null=True)),
                ("large", models.BinaryField(null=True)),
                ("lines", models.JSONField(default=list)),
                ("barcode", models.TextField(blank=True)),
                ("matches", models.JSONField(default=list)),
                ("is_sure", models.BooleanField(default=False)),
                ("is_by_barcode", models.BooleanField(default=False)),
                ("error", models.TextField(blank=True)),
                ("created_at", models.DateTimeField()),
            ],
            options={
                "constraints": [
                    models.CheckConstraint(
                        name="cellars_labelphoto_state",
                        condition=Q(state="waiting", file__isnull=False)
                        | Q(state="read", file__isnull=True, small__isnull=False, large__isnull=False)
                        | Q(state="unusable", file__isnull=True),
                    )
                ]
            },
        ),
        migrations.RunSQL(DELETE_WITH_USER_OR_BOTTLE, migrations.RunSQL.noop),
    ]
