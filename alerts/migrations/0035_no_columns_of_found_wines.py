"""Drops the columns in which a match waited for its report, and with them their index."""

from django.db import migrations

# squawk: ban-drop-column: 0.6.0 has no fields for them, and no statement that names them.
DROP_COLUMNS = """
ALTER TABLE alerts_alertmatch
    DROP COLUMN merchant_name, DROP COLUMN found_at, DROP COLUMN merchant_id, DROP COLUMN event_id
"""


class Migration(migrations.Migration):
    dependencies = [("alerts", "0034_seventh_release")]

    operations = [migrations.RunSQL(DROP_COLUMNS)]
