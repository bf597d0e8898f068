"""Stores a sale's end, an operator's answer about short files, and the prices that this answer may bring back."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0086_offer_ids_and_permissions")]

    operations = [
        migrations.AlterField("cataloguesettings", "smallest_share", models.PositiveSmallIntegerField(default=66)),
        migrations.AddField(
            "cataloguesettings", "short_files", models.CharField(blank=True, db_default="", default="", max_length=5)
        ),
        migrations.AddField(
            "missingrow", "price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)
        ),
        migrations.AddField("listing", "ends_at", models.DateTimeField(editable=False, null=True)),
    ]
