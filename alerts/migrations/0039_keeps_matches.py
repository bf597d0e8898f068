"""Lets an alert keep its matches after it has lost its further wines."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("alerts", "0038_edited_alerts")]

    operations = [
        migrations.AddField("alert", "keeps_matches", models.BooleanField(db_default=False, default=False)),
    ]
