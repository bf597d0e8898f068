"""Adds the facts of bottles, and how much prices have changed the value of a cellar."""

# squawk: adding-foreign-key-constraint: the table is new and empty
# squawk: constraint-missing-not-valid: the table is new and empty

import django.contrib.postgres.search
import django.db.models.deletion
from django.db import migrations, models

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


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0013_bottle_match_indexes"),
    ]

    operations = [
        migrations.CreateModel(
            name="BottleFacts",
            fields=[
                (
                    "bottle",
                    models.OneToOneField(
                        db_constraint=False,
                        on_delete=django.db.models.deletion.CASCADE,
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
            options={
                "verbose_name_plural": "bottle facts",
            },
        ),
        migrations.AddField(
            model_name="nightprice",
            name="previous_share",
            field=models.FloatField(null=True),
        ),
        migrations.AddField(
            model_name="valuation",
            name="price_change",
            field=models.DecimalField(decimal_places=2, max_digits=16, null=True),
        ),
        migrations.RunSQL(DELETE_WITH_BOTTLE, migrations.RunSQL.noop),
        migrations.RunSQL(FORGET_WHEN_CHANGED, "DROP FUNCTION cellars_forget_bottle_facts CASCADE"),
    ]
