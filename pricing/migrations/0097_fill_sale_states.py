"""Lets the triggers of the last migration fill in the stored rows that are not on sale. It publishes no event."""

from django.db import migrations

IDS_AT_ONCE = 5_000
TOUCHED = {
    "pricing_anyoffer": "SET state = state WHERE withdrawn_at IS NOT NULL AND state = 'on_sale'",
    "pricing_listing": "SET state = state WHERE price IS NULL AND state = 'on_sale'",
    "pricing_cataloguefile": """
        SET shrunken = shrunken WHERE coverage = 'whole'
        AND (shrunken OR broken OR late OR settings @> '{"partial": true}')""",
}


def fill(apps, schema_editor):
    with schema_editor.connection.cursor() as cursor:
        for table, touch in TOUCHED.items():
            after = 0
            while True:
                cursor.execute(
                    f"SELECT max(id) FROM (SELECT id FROM {table} WHERE id > %s ORDER BY id LIMIT %s) chunk",  # noqa: S608
                    [after, IDS_AT_ONCE],
                )
                [last] = cursor.fetchone()
                if last is None:
                    break
                cursor.execute(f"UPDATE {table} {touch} AND id > %s AND id <= %s", [after, last])
                after = last
        cursor.execute("SELECT pricing_take_missing_rows()")


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0096_sale_states")]

    operations = [migrations.RunPython(fill, migrations.RunPython.noop)]
