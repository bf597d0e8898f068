"""Lets an owner choose the wine of some bottles in any vintage."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("cellars", "0025_row_facts")]

    operations = [
        migrations.AddField(
            "bottle",
            "relative",
            models.ForeignKey(
                "pricing.wine",
                on_delete=models.SET_NULL,
                null=True,
                blank=True,
                related_name="+",
                db_constraint=False,
                db_index=False,
            ),
        ),
        migrations.AddField("bottle", "doubts_relative", models.BooleanField(db_default=False, default=False)),
    ]
