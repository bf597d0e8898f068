"""Removes the names of wines from the model, drops what no running release uses, and validates the new foreign key."""

# squawk: ban-drop-column: no model of 0.3.0 has the words of wines
# squawk: ban-drop-function: 0.3.0 calls none of these functions

from importlib import import_module

from django.contrib.postgres.operations import RemoveIndexConcurrently
from django.db import migrations

VALIDATE = "ALTER TABLE pricing_refusedrequests VALIDATE CONSTRAINT pricing_refusedrequests_merchant_id_fk"
DROP_WORDS = """
ALTER TABLE pricing_wine DROP COLUMN IF EXISTS words;
DROP FUNCTION IF EXISTS pricing_wine_words(text, text, text);
"""
CREATE_WORDS_FUNCTION = import_module("pricing.migrations.0001_first_release").WORDS
ADD_WORDS = """
ALTER TABLE pricing_wine ADD COLUMN words text[] GENERATED ALWAYS AS (pricing_wine_words(name, producer, region)) STORED
"""
DROP_FUNCTIONS = """
DROP FUNCTION IF EXISTS pricing_look(text, text, text), pricing_lookup(text, text, text), pricing_stage_create(text)
"""


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0060_merchant_of_refused_requests")]

    operations = [
        migrations.RunSQL(VALIDATE, migrations.RunSQL.noop),
        RemoveIndexConcurrently("wine", "pricing_wine_by_names"),
        # The column stays, since 0.3.0 reads it.
        migrations.SeparateDatabaseAndState(state_operations=[migrations.RemoveField("wine", "names")]),
        migrations.RunSQL(DROP_WORDS, [CREATE_WORDS_FUNCTION, ADD_WORDS]),
        migrations.RunSQL(DROP_FUNCTIONS, migrations.RunSQL.noop),
    ]
