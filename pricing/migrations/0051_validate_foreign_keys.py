"""Checks the stored rows against the new foreign keys, while others go on writing."""

from importlib import import_module

from django.db import migrations

REFERENCES = import_module("pricing.migrations.0049_foreign_keys").REFERENCES
# A row whose wine or source is gone must not stop the upgrade. It stays, and `doctor` names its constraint.
VALIDATE = """
DO $$
BEGIN
    ALTER TABLE {table} VALIDATE CONSTRAINT {table}_{column}_fk;
EXCEPTION WHEN foreign_key_violation THEN
    RAISE WARNING '%', SQLERRM;
END $$;
"""


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0050_private_names")]

    operations = [
        migrations.RunSQL([VALIDATE.format(table=table, column=column)], migrations.RunSQL.noop)
        for table, column, _ in REFERENCES
    ]
