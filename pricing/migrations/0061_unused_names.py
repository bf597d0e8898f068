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
        # The column and its index stay, since catalogues/diff.py reads them.
        migrations.SeparateDatabaseAndState(
            state_operations=[
                migrations.RemoveIndex("wine", "pricing_wine_by_names"),
                migrations.RemoveField("wine", "names"),
            ]
        ),
        migrations.RunSQL(DROP_FUNCTIONS, migrations.RunSQL.noop),
    ]
