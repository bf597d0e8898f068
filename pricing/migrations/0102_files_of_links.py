"""Marks the files of followed feeds as found at a link, so that they count like their merchants' other lists."""

from django.db import migrations

MARK = """
UPDATE pricing_cataloguefile file SET link_id = source.id
FROM pricing_pricesource source
WHERE source.kind = 'feed' AND file.merchant_id = source.merchant_id AND file.settings -> 'source' = to_jsonb(source.id)
  AND file.finished_at IS NOT NULL
"""


class Migration(migrations.Migration):
    dependencies = [("pricing", "0101_links_and_contacts")]

    operations = [migrations.RunSQL(MARK, migrations.RunSQL.noop)]
