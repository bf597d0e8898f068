"""Makes the changes of 0.5.0."""

from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.search import SearchVectorField
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

DELETE_WITH_ROW = """
ALTER TABLE cellars_rowfacts
    ADD CONSTRAINT cellars_rowfacts_bottle FOREIGN KEY (bottle_id) REFERENCES cellars_bottle (id)
        ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED,
    ADD CONSTRAINT cellars_rowfacts_entry FOREIGN KEY (entry_id) REFERENCES cellars_consumption (id)
        ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED
"""
FORGET_WHEN_CHANGED = """
CREATE FUNCTION cellars_forget_row_facts() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF TG_TABLE_NAME = 'cellars_bottle' THEN
        DELETE FROM cellars_rowfacts WHERE id = OLD.id;
    ELSE
        DELETE FROM cellars_rowfacts WHERE id IN (-OLD.id, OLD.bottle_id, NEW.bottle_id);
    END IF;
    RETURN NULL;
END $$;
CREATE TRIGGER cellars_bottle_facts
    AFTER UPDATE OF cellar_id, wine_id, family_id, name, producer, vintage, non_vintage, size_ml, colour, country,
        region, grapes, drink_from, drink_until, purchased_on, location, bin, store, note, is_spirit
    ON cellars_bottle FOR EACH ROW EXECUTE FUNCTION cellars_forget_row_facts();
CREATE TRIGGER cellars_consumption_facts
    AFTER INSERT OR DELETE
        OR UPDATE OF cellar_id, bottle_id, note, name, producer, vintage, non_vintage, colour, country, region
    ON cellars_consumption FOR EACH ROW EXECUTE FUNCTION cellars_forget_row_facts();
"""
# If the last change was to drink and rate a bottle, that rating stays the later one, also with yesterday's date.
EDITED = """
UPDATE cellars_bottle bottle SET rated_at = least(changed_at, (
    SELECT min(greatest(entry."on"::timestamptz, bottle.created_at)) FROM cellars_consumption entry
    WHERE entry.bottle_id = bottle.id AND entry.created_at = bottle.changed_at AND entry.rating IS NOT NULL
))
WHERE rating IS NOT NULL AND rated_at IS NULL AND coalesce(file_values ? 'rating', imported_by_id IS NULL)
"""
CHANGED_BY_FILE = """
UPDATE cellars_bottle bottle SET rated_at = changed.at
FROM (
    SELECT (change ->> 'id')::bigint AS id, max(applied_at) AS at
    FROM cellars_import, jsonb_array_elements(replaced) change
    WHERE change -> 'before' ? 'rating' GROUP BY 1
) changed
WHERE bottle.id = changed.id AND rating IS NOT NULL AND rated_at IS NULL
"""
ENTERED_WITH_BOTTLES = """
UPDATE cellars_bottle SET rated_at = created_at WHERE rating IS NOT NULL AND rated_at IS NULL AND imported_by_id IS NULL
"""
# Stored ratings get the latest time at which they can have been entered. A rating that came with its bottles from a
# file gets none: it may be much older than the import.
FILL_RATING_TIMES = [EDITED, CHANGED_BY_FILE, ENTERED_WITH_BOTTLES]


class Migration(SquashedMigration):
    replaces = [
        ("cellars", "0023_no_night_prices"),
        ("cellars", "0024_likes_and_rating_times"),
        ("cellars", "0024_times_of_stored_ratings"),
        ("cellars", "0025_row_facts"),
        ("cellars", "0026_relatives"),
        ("cellars", "0027_index_of_relatives"),
        ("cellars", "0028_index_of_held_wines"),
    ]
    dependencies = [("cellars", "0022_fifth_release"), ("pricing", "0074_sixth_release")]

    operations = [
        migrations.SeparateDatabaseAndState(state_operations=[migrations.DeleteModel("NightPrice")]),
        migrations.AddField("bottle", "rated_at", models.DateTimeField(blank=True, null=True)),
        migrations.AddField("consumption", "liked", models.BooleanField(blank=True, null=True)),
        migrations.AddField("consumption", "is_flawed", models.BooleanField(db_default=False, default=False)),
        migrations.AlterField(
            model_name="bottlefacts",
            name="bottle",
            field=models.OneToOneField(
                db_constraint=False,
                on_delete=models.CASCADE,
                primary_key=True,
                related_name="+",
                serialize=False,
                to="cellars.bottle",
            ),
        ),
        migrations.CreateModel(
            name="RowFacts",
            fields=[
                ("id", models.BigIntegerField(primary_key=True, serialize=False)),
                ("kind", models.TextField()),
                ("version", models.TextField()),
                ("name_tag", models.TextField(db_collation="C")),
                ("colour", models.TextField()),
                ("country", models.TextField()),
                ("region", models.TextField()),
                ("main_region", models.TextField()),
                ("grapes", models.TextField()),
                ("vintage", models.TextField()),
                ("drink_from", models.PositiveSmallIntegerField(null=True)),
                ("drink_until", models.PositiveSmallIntegerField(null=True)),
                ("is_suggested", models.BooleanField()),
                ("sort_name", models.TextField(db_collation="C")),
                ("spellings", models.TextField(db_collation="C")),
                ("words", SearchVectorField()),
                (
                    "match_keys",
                    ArrayField(base_field=models.BigIntegerField(), null=True, size=None),
                ),
                ("matched_version", models.IntegerField(null=True)),
                (
                    "bottle",
                    models.OneToOneField(
                        db_constraint=False,
                        null=True,
                        on_delete=models.CASCADE,
                        related_name="facts",
                        to="cellars.bottle",
                    ),
                ),
                (
                    "cellar",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.CASCADE,
                        related_name="facts",
                        to="cellars.cellar",
                    ),
                ),
                (
                    "entry",
                    models.OneToOneField(
                        db_constraint=False,
                        null=True,
                        on_delete=models.CASCADE,
                        related_name="facts",
                        to="cellars.consumption",
                    ),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        null=True,
                        on_delete=models.DO_NOTHING,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "verbose_name_plural": "row facts",
                "indexes": [
                    models.Index(
                        fields=["cellar", "name_tag"], include=("id", "version"), name="cellars_rowfacts_by_name"
                    ),
                    models.Index(
                        condition=models.Q(("wine__isnull", False)),
                        fields=["wine", "cellar"],
                        name="cellars_rowfacts_by_wine",
                    ),
                    GinIndex(
                        condition=models.Q(("kind", "note")),
                        fastupdate=False,
                        fields=["match_keys"],
                        name="cellars_rowfacts_by_key",
                    ),
                    models.Index(
                        condition=models.Q(("kind", "note")),
                        fields=["matched_version"],
                        name="cellars_rowfacts_by_matcher",
                    ),
                ],
            },
        ),
        migrations.RunSQL(DELETE_WITH_ROW, migrations.RunSQL.noop),
        migrations.RunSQL(FORGET_WHEN_CHANGED, "DROP FUNCTION cellars_forget_row_facts CASCADE"),
        migrations.AddField(
            "bottle",
            "relative",
            models.ForeignKey(
                "pricing.wine",
                on_delete=models.SET_NULL,
                null=True,
                blank=True,
                related_name="+",
                db_constraint=False,
                db_index=False,
            ),
        ),
        migrations.AddField("bottle", "doubts_relative", models.BooleanField(db_default=False, default=False)),
        migrations.AddIndex(
            "bottle",
            models.Index(
                name="cellars_bottle_of_relative", fields=["relative"], condition=models.Q(relative__isnull=False)
            ),
        ),
        migrations.AddIndex(
            "bottle",
            models.Index(
                name="cellars_bottle_held",
                fields=["wine", "cellar"],
                condition=models.Q(wine__isnull=False, quantity__gt=0),
            ),
        ),
        # Rows change last, since Postgres alters no table with checks that wait for the commit.
        migrations.RunSQL(FILL_RATING_TIMES, migrations.RunSQL.noop),
    ]
