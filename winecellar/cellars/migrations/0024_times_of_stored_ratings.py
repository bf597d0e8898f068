"""Gives the stored ratings of bottles the latest time at which they can have been entered.

A rating that came with its bottles from a file gets none: it may be much older than the import.
"""

from django.db import migrations

# If the last change was to drink and rate a bottle, that rating stays the later one, also with yesterday's date.
EDITED = """
UPDATE cellars_bottle bottle SET rated_at = least(changed_at, (
    SELECT min(greatest(entry."on"::timestamptz, bottle.created_at)) FROM cellars_consumption entry
    WHERE entry.bottle_id = bottle.id AND entry.created_at = bottle.changed_at AND entry.rating IS NOT NULL
))
WHERE rating IS NOT NULL AND rated_at IS NULL AND coalesce(file_values ? 'rating', imported_by_id IS NULL)
"""
CHANGED_BY_FILE = """
UPDATE cellars_bottle bottle SET rated_at = changed.at
FROM (
    SELECT (change ->> 'id')::bigint AS id, max(applied_at) AS at
    FROM cellars_import, jsonb_array_elements(replaced) change
    WHERE change -> 'before' ? 'rating' GROUP BY 1
) changed
WHERE bottle.id = changed.id AND rating IS NOT NULL AND rated_at IS NULL
"""
ENTERED_WITH_BOTTLES = """
UPDATE cellars_bottle SET rated_at = created_at WHERE rating IS NOT NULL AND rated_at IS NULL AND imported_by_id IS NULL
"""


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("cellars", "0024_likes_and_rating_times")]

    operations = [
        migrations.RunSQL(EDITED, migrations.RunSQL.noop),
        migrations.RunSQL(CHANGED_BY_FILE, migrations.RunSQL.noop),
        migrations.RunSQL(ENTERED_WITH_BOTTLES, migrations.RunSQL.noop),
    ]
