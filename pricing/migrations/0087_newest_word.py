"""Stores a sale's end, an operator's answer about short files, and the prices that this answer may bring back."""

from django.db import migrations, models

# 80 was the default. It stays where an operator has chosen it, or has missing rows marked as sold out.
LOWER_DEFAULT_SHARE = """
UPDATE pricing_cataloguesettings stored SET smallest_share = 66
WHERE smallest_share = 80 AND absent <> 'withdraw' AND NOT EXISTS (
    SELECT FROM pricing_cataloguefile file
    WHERE file.merchant_id = stored.merchant_id AND file.settings ->> 'smallest_share' NOT IN ('0', '80'))
"""


class Migration(migrations.Migration):
    dependencies = [("pricing", "0086_offer_ids_and_permissions")]

    operations = [
        migrations.RunSQL(LOWER_DEFAULT_SHARE, migrations.RunSQL.noop),
        migrations.AlterField("cataloguesettings", "smallest_share", models.PositiveSmallIntegerField(default=66)),
        migrations.AddField(
            "cataloguesettings", "short_files", models.CharField(blank=True, db_default="", default="", max_length=5)
        ),
        migrations.AddField(
            "missingrow", "price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)
        ),
        migrations.AddField("listing", "ends_at", models.DateTimeField(editable=False, null=True)),
    ]
