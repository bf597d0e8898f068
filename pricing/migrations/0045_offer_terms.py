"""Gives the table of plain offers the columns of the other offers, so that both can become partitions of one."""

from django.db import migrations

# The check saves reading all rows while the table is locked to attach it.
ADD_COLUMNS = """
ALTER TABLE pricing_offer
    ADD COLUMN terms varchar(40) NOT NULL DEFAULT '',
    ADD COLUMN case_price numeric(14, 2),
    ADD CONSTRAINT pricing_offer_plain CHECK (terms = '') NOT VALID;
"""
DROP_COLUMNS = "ALTER TABLE pricing_offer DROP COLUMN terms, DROP COLUMN case_price;"


class Migration(migrations.Migration):
    dependencies = [("pricing", "0044_last_lists_index")]

    operations = [
        migrations.RunSQL(ADD_COLUMNS, DROP_COLUMNS),
        # Only the first 0.1.0 called it. Without the owner's rights, it needs no grants.
        migrations.RunSQL("ALTER FUNCTION pricing_stage_create(text) SECURITY INVOKER;", ""),
    ]
