"""Removes the names of wines from the model, drops what no running release uses, and validates the new foreign key."""

# squawk: ban-drop-function: 0.3.0 calls none of these functions

from django.db import migrations

VALIDATE = "ALTER TABLE pricing_refusedrequests VALIDATE CONSTRAINT pricing_refusedrequests_merchant_id_fk"
DROP_FUNCTIONS = """
DROP FUNCTION IF EXISTS pricing_look(text, text, text), pricing_lookup(text, text, text), pricing_stage_create(text)
"""


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0060_merchant_of_refused_requests")]

    operations = [
        migrations.RunSQL(VALIDATE, migrations.RunSQL.noop),
        # Remove after 0.4.0, in a new migration: the column and its index, which 0.3.0 reads.
        migrations.SeparateDatabaseAndState(
            state_operations=[
                migrations.RemoveIndex("wine", "pricing_wine_by_names"),
                migrations.RemoveField("wine", "names"),
            ]
        ),
        migrations.RunSQL(DROP_FUNCTIONS, migrations.RunSQL.noop),
    ]
