"""Keeps that a file has called a bottle a spirit."""

from django.db import migrations, models

FORGET_FACTS = """
CREATE OR REPLACE TRIGGER cellars_bottle_described
    AFTER UPDATE OF wine_id, family_id, name, producer, vintage, non_vintage, size_ml, colour, country, region, grapes,
        drink_from, drink_until, purchased_on, location, bin, store, note{further}
    ON cellars_bottle FOR EACH ROW EXECUTE FUNCTION cellars_forget_bottle_facts()
"""


class Migration(migrations.Migration):
    dependencies = [("cellars", "0021_notes_of_imports")]

    operations = [
        migrations.AddField("bottle", "is_spirit", models.BooleanField(db_default=False, default=False)),
        migrations.RunSQL(FORGET_FACTS.format(further=", is_spirit"), FORGET_FACTS.format(further="")),
    ]
