"""Drops the index by which alerts for any vintage were found by name. Matching finds them by their wine."""

from django.contrib.postgres.operations import RemoveIndexConcurrently
from django.db import migrations


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("alerts", "0023_third_release")]

    operations = [RemoveIndexConcurrently("alert", "alerts_alert_vintage_name")]
