"""Lets the database check the merchant of refused requests."""

from django.db import migrations, models

ADD = """
ALTER TABLE pricing_refusedrequests ADD CONSTRAINT pricing_refusedrequests_merchant_id_fk
    FOREIGN KEY (merchant_id) REFERENCES pricing_merchant (id) DEFERRABLE INITIALLY DEFERRED NOT VALID
"""
DROP = "ALTER TABLE pricing_refusedrequests DROP CONSTRAINT pricing_refusedrequests_merchant_id_fk"
# Running code writes the two tables in any order. So this gives up, and is tried again, before Postgres would end
# another transaction for a deadlock.
LOCK = """
LOCK TABLE pricing_merchant IN SHARE ROW EXCLUSIVE MODE;
SET LOCAL lock_timeout = '100ms';
"""
FORGET_DELETED_MERCHANTS = """
DELETE FROM pricing_refusedrequests WHERE NOT EXISTS (SELECT FROM pricing_merchant WHERE id = merchant_id)
"""
FIELD = models.OneToOneField("pricing.merchant", models.CASCADE, primary_key=True, related_name="+", serialize=False)


class Migration(migrations.Migration):
    dependencies = [("pricing", "0059_fourth_release")]

    operations = [
        migrations.RunSQL(
            LOCK + ADD, DROP, state_operations=[migrations.AlterField("refusedrequests", "merchant", FIELD)]
        ),
        migrations.RunSQL(FORGET_DELETED_MERCHANTS, migrations.RunSQL.noop),
    ]
