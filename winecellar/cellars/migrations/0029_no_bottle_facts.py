"""Removes the caches that RowFacts and FrozenPrice have replaced, and begins to require the cellar of each entry."""

from django.db import migrations

# squawk: ban-drop-table: 0.5.0 has no model of cellars_nightprice, and no statement that names it.
# squawk: ban-drop-function: only their triggers call them, for a cache and a default that 0.5.0 does not use.
# squawk: ban-drop-constraint: it is that of the cache, to which 0.5.0 adds no rows.

# The cache has words of people's notes, so it is emptied before it stops following their bottles.
# Remove after 0.6.0, in a new migration: the table cellars_bottlefacts, from which 0.5.0 deletes with each bottle.
EMPTY_BOTTLE_FACTS = """
DROP FUNCTION cellars_forget_bottle_facts CASCADE;
ALTER TABLE cellars_bottlefacts DROP CONSTRAINT cellars_bottlefacts_bottle;
TRUNCATE cellars_bottlefacts;
"""
CHECK_CELLARS = """
DROP FUNCTION cellars_take_cellar_of_bottle CASCADE;
ALTER TABLE cellars_consumption ADD CONSTRAINT cellars_consumption_has_cellar CHECK (cellar_id IS NOT NULL) NOT VALID;
"""


class Migration(migrations.Migration):
    dependencies = [("cellars", "0028_index_of_held_wines")]

    operations = [
        migrations.RunSQL("DROP TABLE cellars_nightprice"),
        migrations.RunSQL(EMPTY_BOTTLE_FACTS, state_operations=[migrations.DeleteModel("BottleFacts")]),
        migrations.RunSQL(CHECK_CELLARS),
    ]
