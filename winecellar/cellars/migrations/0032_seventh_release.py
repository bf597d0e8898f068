"""Makes the changes of 0.6.0."""

from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# The cache has words of people's notes, so it is emptied before it stops following their bottles.
EMPTY_BOTTLE_FACTS = """
DROP FUNCTION cellars_forget_bottle_facts CASCADE;
ALTER TABLE cellars_bottlefacts DROP CONSTRAINT cellars_bottlefacts_bottle;
TRUNCATE cellars_bottlefacts;
"""
REQUIRE_CELLARS = """
DROP FUNCTION cellars_take_cellar_of_bottle CASCADE;
ALTER TABLE cellars_consumption ALTER COLUMN cellar_id SET NOT NULL;
"""
CELLAR = models.ForeignKey(
    "cellars.cellar", on_delete=models.CASCADE, related_name="entries", db_constraint=False, db_index=False
)


class Migration(SquashedMigration):
    replaces = [("cellars", "0029_no_bottle_facts"), ("cellars", "0030_entries_have_cellars")]
    dependencies = [("cellars", "0031_sixth_release")]

    operations = [
        migrations.RunSQL("DROP TABLE cellars_nightprice"),
        migrations.RunSQL(EMPTY_BOTTLE_FACTS, state_operations=[migrations.DeleteModel("BottleFacts")]),
        migrations.RunSQL(REQUIRE_CELLARS, state_operations=[migrations.AlterField("consumption", "cellar", CELLAR)]),
    ]
