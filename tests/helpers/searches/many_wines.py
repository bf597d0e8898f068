"""Copies a wine with its offers and its search document, much faster than a shop could send them."""

from django.db import connection

OWN_COLUMNS = """
SELECT attname FROM pg_attribute WHERE attrelid = %s::regclass AND attnum > 0 AND NOT attisdropped
  AND attgenerated = '' AND NOT (attname = 'id' AND atttypid = 'bigint'::regtype)
"""


def copy_wine(wine_id: str, count: int) -> None:
    """Adds wines whose IDs and names end in the numbers from 1, each in a family of its own."""
    _copy_rows("pricing_wine", "id", wine_id, count, name="name || ' Lot ' || number")
    _copy_rows("pricing_offer", "wine_id", wine_id, count, event_id="event_id || number")
    _copy_rows("pricing_winedocument", "wine_id", wine_id, count, place="place || number")


def _copy_rows(table: str, key: str, wine_id: str, count: int, **changed: str) -> None:
    changed |= {key: f"{key} || 'x' || number", "family_id": f"md5({key} || 'x' || number)::uuid"}
    with connection.cursor() as cursor:
        columns = [name for (name,) in cursor.execute(OWN_COLUMNS, [table]).fetchall()]
        values = [changed.get(name, name) for name in columns]
        cursor.execute(
            f"INSERT INTO {table} ({', '.join(columns)}) SELECT {', '.join(values)}"
            f" FROM {table}, generate_series(1, %s) number WHERE {key} = %s",
            [count, wine_id],
        )
