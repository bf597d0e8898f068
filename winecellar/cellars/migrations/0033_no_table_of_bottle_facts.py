"""Drops the empty table of the cache that RowFacts has replaced."""

from django.db import migrations

# squawk: ban-drop-table: 0.6.0 has no model of cellars_bottlefacts, and no statement that names it.


class Migration(migrations.Migration):
    dependencies = [("cellars", "0032_seventh_release")]

    operations = [migrations.RunSQL("DROP TABLE cellars_bottlefacts")]
