"""Caches the facts of all bottles and notes in one table."""

import django.contrib.postgres.fields
import django.contrib.postgres.indexes
import django.contrib.postgres.search
import django.db.models.deletion
from django.db import migrations, models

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


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0024_times_of_stored_ratings"),
        ("pricing", "0068_linked_pages"),
    ]

    operations = [
        migrations.AlterField(
            model_name="bottlefacts",
            name="bottle",
            field=models.OneToOneField(
                db_constraint=False,
                on_delete=django.db.models.deletion.CASCADE,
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
                ("words", django.contrib.postgres.search.SearchVectorField()),
                (
                    "match_keys",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.BigIntegerField(), null=True, size=None
                    ),
                ),
                ("matched_version", models.IntegerField(null=True)),
                (
                    "bottle",
                    models.OneToOneField(
                        db_constraint=False,
                        null=True,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="facts",
                        to="cellars.bottle",
                    ),
                ),
                (
                    "cellar",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="facts",
                        to="cellars.cellar",
                    ),
                ),
                (
                    "entry",
                    models.OneToOneField(
                        db_constraint=False,
                        null=True,
                        on_delete=django.db.models.deletion.CASCADE,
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
                        on_delete=django.db.models.deletion.DO_NOTHING,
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
                    django.contrib.postgres.indexes.GinIndex(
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
    ]
