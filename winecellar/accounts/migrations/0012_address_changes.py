"""Counts the changes of a person's address, each of which ends the unsubscribe links that were sent before."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("accounts", "0011_third_release")]

    operations = [
        migrations.AddField("user", "address_changes", models.BigIntegerField(db_default=0, default=0, editable=False)),
    ]
