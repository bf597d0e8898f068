"""Lets an alert for a wine do without a price."""

# squawk: ban-drop-constraint: its replacement accepts every row that 0.4.0 writes.

from django.contrib.postgres.operations import AddConstraintNotValid
from django.db import migrations, models
from django.db.models import Q


class Migration(migrations.Migration):
    dependencies = [("alerts", "0026_fifth_release")]

    operations = [
        migrations.RemoveConstraint("alert", "alerts_alert_wine_or_search"),
        AddConstraintNotValid(
            "alert",
            models.CheckConstraint(
                name="alerts_alert_wine_or_search",
                condition=Q(wine__isnull=False, search__isnull=True)
                | Q(wine__isnull=True, search__isnull=False, kind__in=["threshold", "any"]),
            ),
        ),
    ]
