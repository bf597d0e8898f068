"""Checks the keys to cellars and bottles at the commit, as Django does. `loaddata` can insert their rows first."""

from django.db import migrations

CONSTRAINTS = {
    "cellars_author": "cellars_author_cellar",
    "cellars_invitation": "cellars_invitation_cellar",
    "cellars_bottlefacts": "cellars_bottlefacts_bottle",
    "cellars_bottlephoto": "cellars_bottlephoto_bottle",
}


class Migration(migrations.Migration):
    atomic = False  # so that it locks one table at a time
    dependencies = [("cellars", "0016_fourth_release")]

    operations = [
        migrations.RunSQL(
            f"ALTER TABLE {table} ALTER CONSTRAINT {name} DEFERRABLE INITIALLY DEFERRED",
            f"ALTER TABLE {table} ALTER CONSTRAINT {name} NOT DEFERRABLE",
        )
        for table, name in CONSTRAINTS.items()
    ]
