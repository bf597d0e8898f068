"""Lets workers take private wines' names out of the message log, and takes pasted addresses out of the admin's log."""

from django.db import migrations

BLANK_PRIVATE_NAMES = """
CREATE FUNCTION pricing_blank_private_names(since timestamptz, until timestamptz) RETURNS bigint
LANGUAGE sql SECURITY DEFINER SET search_path = public, pg_temp AS $$
    WITH blanked AS (
        UPDATE jobs_message SET body = body || '{"wine_name": ""}'
        WHERE published_at >= since AND published_at < until AND body ->> 'wine_name' <> ''
          AND key IN (SELECT id FROM pricing_wine WHERE visibility = 'private')
        RETURNING id
    )
    SELECT count(*) FROM blanked
$$;

REVOKE EXECUTE ON FUNCTION pricing_blank_private_names(timestamptz, timestamptz) FROM PUBLIC;
"""
NUMBER_PAGES = """
UPDATE django_admin_log entry SET object_repr = 'page ' || page.id
FROM django_content_type type, pricing_pricesource page
WHERE type.id = entry.content_type_id AND type.app_label = 'pricing' AND type.model = 'pricesource'
  AND entry.object_id = page.id::text AND page.kind = 'page'
"""


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0049_foreign_keys"),
        ("jobs", "0021_second_release"),
        ("admin", "0003_logentry_add_action_flag_choices"),
        ("contenttypes", "0002_remove_content_type_name"),
    ]

    operations = [
        migrations.RunSQL([BLANK_PRIVATE_NAMES], "DROP FUNCTION pricing_blank_private_names(timestamptz, timestamptz)"),
        migrations.RunSQL([NUMBER_PAGES], migrations.RunSQL.noop),
    ]
