"""Gives the incidents of `shop-silent` and `source-failing` to `prices-missing`, so that they go on and can close."""

from django.db import migrations

# A subject has at most one unclosed incident. If it has one under each name, the old one ends as the monitor would end
# it: it is closed, or forgotten if it never opened.
RENAME_INCIDENTS = """
UPDATE jobs_incident SET subject = 'source ' || subject WHERE alarm = 'source-failing';

UPDATE jobs_incident SET closed_at = now()
WHERE alarm IN ('shop-silent', 'source-failing') AND closed_at IS NULL AND opened_at IS NOT NULL
  AND subject IN (SELECT subject FROM jobs_incident WHERE alarm = 'prices-missing' AND closed_at IS NULL);

DELETE FROM jobs_incident
WHERE alarm IN ('shop-silent', 'source-failing') AND opened_at IS NULL
  AND subject IN (SELECT subject FROM jobs_incident WHERE alarm = 'prices-missing' AND closed_at IS NULL);

UPDATE jobs_incident SET alarm = 'prices-missing' WHERE alarm IN ('shop-silent', 'source-failing');
"""


class Migration(migrations.Migration):
    dependencies = [("pricing", "0092_unused_fields_and_permissions"), ("jobs", "0038_before_redrive")]

    operations = [migrations.RunSQL(RENAME_INCIDENTS, migrations.RunSQL.noop)]
