"""Makes the changes of 0.4.0."""

from django.conf import settings
from django.contrib.postgres.fields import ArrayField
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# These are checked at the commit, as Django does, so that `loaddata` can insert their rows first.
CONSTRAINTS = {
    "cellars_author": "cellars_author_cellar",
    "cellars_invitation": "cellars_invitation_cellar",
    "cellars_bottlefacts": "cellars_bottlefacts_bottle",
    "cellars_bottlephoto": "cellars_bottlephoto_bottle",
}
DELETE_WITH_CELLAR = """
ALTER TABLE cellars_consumption ADD CONSTRAINT cellars_consumption_cellar
    FOREIGN KEY (cellar_id) REFERENCES cellars_cellar (id) ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED
"""
TAKE_CELLAR_OF_BOTTLE = """
CREATE FUNCTION cellars_take_cellar_of_bottle() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.cellar_id := (SELECT cellar_id FROM cellars_bottle WHERE id = NEW.bottle_id);
    RETURN NEW;
END $$;
CREATE TRIGGER cellars_consumption_in_cellar BEFORE INSERT ON cellars_consumption
    FOR EACH ROW WHEN (NEW.cellar_id IS NULL) EXECUTE FUNCTION cellars_take_cellar_of_bottle();
"""
ERASE_WITH_USER = """
ALTER TABLE cellars_departure ADD CONSTRAINT cellars_departure_user
    FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED
"""
# In the database, so that a link also ends when the previous release deletes one of these rows.
DELETE_WITH_USER_CELLAR_OR_MEMBERSHIP = """
ALTER TABLE cellars_jsonlink
    ADD CONSTRAINT cellars_jsonlink_user FOREIGN KEY (user_id) REFERENCES accounts_user (id)
        ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED,
    ADD CONSTRAINT cellars_jsonlink_cellar FOREIGN KEY (cellar_id) REFERENCES cellars_cellar (id)
        ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED,
    ADD CONSTRAINT cellars_jsonlink_membership FOREIGN KEY (membership_id) REFERENCES cellars_membership (id)
        ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED
"""
FORGET_FACTS = """
CREATE OR REPLACE TRIGGER cellars_bottle_described
    AFTER UPDATE OF wine_id, family_id, name, producer, vintage, non_vintage, size_ml, colour, country, region, grapes,
        drink_from, drink_until, purchased_on, location, bin, store, note{further}
    ON cellars_bottle FOR EACH ROW EXECUTE FUNCTION cellars_forget_bottle_facts()
"""
FILL_CELLARS = """
UPDATE cellars_consumption entry SET cellar_id = bottle.cellar_id
FROM cellars_bottle bottle WHERE bottle.id = entry.bottle_id AND entry.cellar_id IS NULL
"""
# Until the first member joined, only the owner could add anything. Former members joined when they had a cellar of
# their own, at the earliest.
WITH_OWNERS = """
WITH owners AS (
    SELECT founder.id, founder.cellar_id, (
        SELECT coalesce(min(coalesce(membership.joined_at, own.created_at, '-infinity')), 'infinity')
        FROM cellars_author other
        LEFT JOIN cellars_membership membership USING (cellar_id, user_id)
        LEFT JOIN cellars_cellar own ON own.owner_id = other.user_id
        WHERE other.cellar_id = founder.cellar_id AND other.id <> founder.id
    ) AS alone_until
    FROM cellars_author founder
    JOIN cellars_cellar cellar ON (cellar.id, cellar.owner_id) = (founder.cellar_id, founder.user_id)
)
"""
IMPORTS_BEFORE_SHARING = """
UPDATE cellars_import file SET added_by_id = owners.id FROM owners
WHERE file.cellar_id = owners.cellar_id AND file.applied_at < owners.alone_until AND file.added_by_id IS NULL
"""
# The notes of a file got the name of the user who imported it.
IMPORTS_WITH_NOTES = """
UPDATE cellars_import file SET added_by_id = bottle.author_id FROM cellars_bottle bottle
WHERE bottle.imported_by_id = file.id AND bottle.author_id IS NOT NULL AND bottle.changed_at IS NULL
  AND file.added_by_id IS NULL
"""
# A copy of a member's own cellar had their name in place of a file's, where it outlasted their account.
COPIES = r"""
UPDATE cellars_import file SET
    file_name = 'Copy of own cellar',
    added_by_id = coalesce(added_by_id, (
        SELECT min(id) FROM cellars_author
        WHERE cellar_id = file.cellar_id AND 'Bottles of ' || name = file.file_name AND file.applied_at IS NOT NULL
    ))
WHERE starts_with(file_name, 'Bottles of ') AND file_name !~ '\.\w{3,4}$' AND choices -> 'is_additional' = 'true'
"""
IMPORTED_BOTTLES = """
UPDATE cellars_bottle bottle SET added_by_id = file.added_by_id FROM cellars_import file
WHERE bottle.imported_by_id = file.id AND file.added_by_id IS NOT NULL AND bottle.added_by_id IS NULL
"""
BOTTLES_BEFORE_SHARING = """
UPDATE cellars_bottle bottle SET added_by_id = owners.id FROM owners
WHERE bottle.cellar_id = owners.cellar_id AND bottle.created_at < owners.alone_until AND bottle.added_by_id IS NULL
"""
# A row from a form has its user as the author, until a form or a file changes its note or rating.
ENTERED_BOTTLES = """
UPDATE cellars_bottle SET added_by_id = author_id
WHERE author_id IS NOT NULL AND imported_by_id IS NULL AND added_by_id IS NULL
  AND starts_with(keys[1], 'wc:') AND NOT coalesce(file_values ?| ARRAY['note', 'rating'], false)
"""
# Rows whose data does not show who added them stay nobody's, so that no file changes them unless its user asks.
FILL_ADDED_BY = [
    WITH_OWNERS + IMPORTS_BEFORE_SHARING,
    IMPORTS_WITH_NOTES,
    COPIES,
    IMPORTED_BOTTLES,
    WITH_OWNERS + BOTTLES_BEFORE_SHARING,
    ENTERED_BOTTLES,
]
IS_KNOWN = models.Q(("added_by__isnull", False))
UNIQUE_SOURCE = models.UniqueConstraint(
    name="cellars_consumption_source", fields=["author", "source_key"], condition=~models.Q(source_key="")
)


def allow_null(column, name, field):
    """Django's own operation would drop a column's foreign key, and check all rows to add it again."""
    return migrations.RunSQL(
        f'ALTER TABLE cellars_consumption ALTER COLUMN "{column}" DROP NOT NULL',
        f'ALTER TABLE cellars_consumption ALTER COLUMN "{column}" SET NOT NULL',
        state_operations=[migrations.AlterField("consumption", name, field)],
    )


def optional_text(max_length, **options):
    return models.CharField(blank=True, db_default="", default="", max_length=max_length, **options)


def author_key():
    return models.ForeignKey(
        "cellars.author", models.SET_NULL, null=True, blank=True, related_name="+", db_constraint=False, db_index=False
    )


class Migration(SquashedMigration):
    replaces = [
        ("cellars", "0017_deferred_keys"),
        ("cellars", "0018_frozen_prices"),
        ("cellars", "0019_notes"),
        ("cellars", "0019_notes_of_cellars"),
        ("cellars", "0020_added_by"),
        ("cellars", "0020_added_by_of_stored_rows"),
        ("cellars", "0021_json_links"),
        ("cellars", "0021_notes_of_imports"),
        ("cellars", "0022_spirits"),
    ]
    dependencies = [
        ("cellars", "0016_fourth_release"),
        ("pricing", "0063_fifth_release"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        *[
            migrations.RunSQL(
                f"ALTER TABLE {table} ALTER CONSTRAINT {name} DEFERRABLE INITIALLY DEFERRED",
                f"ALTER TABLE {table} ALTER CONSTRAINT {name} NOT DEFERRABLE",
            )
            for table, name in CONSTRAINTS.items()
        ],
        migrations.CreateModel(
            name="FrozenPrice",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "day",
                        "wine_id",
                        "country",
                        "includes_untaxed",
                        blank=True,
                        editable=False,
                        primary_key=True,
                        serialize=False,
                    ),
                ),
                ("day", models.DateField()),
                ("country", models.CharField(max_length=2)),
                ("includes_untaxed", models.BooleanField()),
                ("size_ml", models.PositiveIntegerField()),
                ("usd", models.DecimalField(decimal_places=8, max_digits=18)),
                ("currency", models.CharField(max_length=3)),
                ("last_seen_on", models.DateField(null=True)),
                ("merchant_id", models.CharField(max_length=40)),
                (
                    "lapsed_merchant_ids",
                    ArrayField(base_field=models.CharField(max_length=40), size=None),
                ),
                ("previous_share", models.FloatField(null=True)),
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
        migrations.AlterModelOptions("consumption", {"ordering": (models.F("on").desc(nulls_last=True), "-id")}),
        migrations.AddField(
            "consumption",
            "cellar",
            models.ForeignKey(
                "cellars.cellar", models.CASCADE, null=True, related_name="entries", db_constraint=False, db_index=False
            ),
        ),
        migrations.RunSQL(DELETE_WITH_CELLAR, migrations.RunSQL.noop),
        migrations.RunSQL(TAKE_CELLAR_OF_BOTTLE, "DROP FUNCTION cellars_take_cellar_of_bottle CASCADE"),
        allow_null(
            "bottle_id",
            "bottle",
            models.ForeignKey("cellars.bottle", models.CASCADE, null=True, blank=True, related_name="consumptions"),
        ),
        allow_null("on", "on", models.DateField(blank=True, null=True)),
        migrations.AddField("consumption", "in_stars", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("consumption", "source_key", optional_text(200)),
        migrations.AddField("consumption", "name", optional_text(200)),
        migrations.AddField("consumption", "producer", optional_text(200)),
        migrations.AddField("consumption", "vintage", models.PositiveSmallIntegerField(blank=True, null=True)),
        migrations.AddField("consumption", "non_vintage", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("consumption", "colour", optional_text(10)),
        migrations.AddField("consumption", "country", optional_text(80)),
        migrations.AddField("consumption", "region", optional_text(120)),
        migrations.AddConstraint(
            "consumption",
            models.CheckConstraint(
                name="cellars_consumption_bottle_or_name",
                condition=models.Q(bottle__isnull=False, on__isnull=False, name="")
                | (models.Q(bottle__isnull=True, cellar__isnull=False) & ~models.Q(name="")),
            ),
        ),
        migrations.AddIndex("consumption", models.Index(fields=["cellar"], name="cellars_consumption_of_cellar")),
        migrations.AddConstraint("consumption", UNIQUE_SOURCE),
        migrations.CreateModel(
            name="Departure",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "user",
                    models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE, related_name="+", db_constraint=False),
                ),
                (
                    "author",
                    models.ForeignKey(
                        "cellars.author", models.SET_NULL, null=True, related_name="departures", db_constraint=False
                    ),
                ),
                ("reason", models.CharField(max_length=20)),
                ("left_at", models.DateTimeField()),
                ("is_announced", models.BooleanField()),
                ("rows", models.PositiveIntegerField()),
                ("copy", models.TextField()),
            ],
            options={"ordering": ("-id",)},
        ),
        migrations.RunSQL(ERASE_WITH_USER, migrations.RunSQL.noop),
        migrations.AddField("invitation", "has_created_account", models.BooleanField(db_default=False)),
        migrations.AddField("import", "added_by", author_key()),
        migrations.AddField("bottle", "added_by", author_key()),
        migrations.AddIndex(
            "import", models.Index(condition=IS_KNOWN, fields=["added_by"], name="cellars_import_added_by")
        ),
        migrations.AddIndex(
            "bottle", models.Index(condition=IS_KNOWN, fields=["added_by"], name="cellars_bottle_added_by")
        ),
        migrations.CreateModel(
            name="JsonLink",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "user",
                    models.OneToOneField(
                        settings.AUTH_USER_MODEL, models.CASCADE, related_name="+", db_constraint=False
                    ),
                ),
                ("cellar", models.ForeignKey("cellars.cellar", models.CASCADE, related_name="+", db_constraint=False)),
                (
                    "membership",
                    models.OneToOneField(
                        "cellars.membership", models.CASCADE, null=True, related_name="+", db_constraint=False
                    ),
                ),
                ("token_sha256", models.CharField(max_length=64)),
                ("created_at", models.DateTimeField()),
            ],
            options={"constraints": [models.UniqueConstraint(fields=("token_sha256",), name="cellars_jsonlink_token")]},
        ),
        migrations.RunSQL(DELETE_WITH_USER_CELLAR_OR_MEMBERSHIP, migrations.RunSQL.noop),
        migrations.AddField("import", "notes", models.JSONField(db_default=[])),
        migrations.AddField("bottle", "is_spirit", models.BooleanField(db_default=False, default=False)),
        migrations.RunSQL(FORGET_FACTS.format(further=", is_spirit"), FORGET_FACTS.format(further="")),
        # Rows change last, since Postgres alters no table with checks that wait for the commit.
        migrations.RunSQL(FILL_CELLARS, migrations.RunSQL.noop),
        migrations.RunSQL(FILL_ADDED_BY, migrations.RunSQL.noop),
    ]
