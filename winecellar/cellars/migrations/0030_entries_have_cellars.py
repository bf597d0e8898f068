"""Requires the cellar of each entry. The validated check spares Postgres from reading the table while it is locked."""

from django.db import migrations, models

# squawk: adding-not-nullable-field: the check proves it, and 0.5.0 gives each entry its cellar.
# squawk: ban-drop-constraint: NOT NULL has taken its place.
REQUIRE_CELLARS = """
ALTER TABLE cellars_consumption VALIDATE CONSTRAINT cellars_consumption_has_cellar;
ALTER TABLE cellars_consumption ALTER COLUMN cellar_id SET NOT NULL;
ALTER TABLE cellars_consumption DROP CONSTRAINT cellars_consumption_has_cellar;
"""
CELLAR = models.ForeignKey(
    "cellars.cellar", on_delete=models.CASCADE, related_name="entries", db_constraint=False, db_index=False
)


class Migration(migrations.Migration):
    dependencies = [("cellars", "0029_no_bottle_facts")]

    operations = [
        migrations.RunSQL(REQUIRE_CELLARS, state_operations=[migrations.AlterField("consumption", "cellar", CELLAR)])
    ]
