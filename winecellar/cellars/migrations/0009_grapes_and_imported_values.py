"""Adds the grapes of bottles, and their values from imported files."""

from django.contrib.postgres.operations import AddConstraintNotValid
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0008_plural_of_valuation_lines"),
    ]

    operations = [
        migrations.AddField(
            model_name="bottle",
            name="grapes",
            field=models.CharField(blank=True, db_default="", default="", max_length=200),
        ),
        migrations.AddField(
            model_name="bottle",
            name="imported_currency",
            field=models.CharField(blank=True, db_default="", default="", max_length=3),
        ),
        migrations.AddField(
            model_name="bottle",
            name="imported_value",
            field=models.DecimalField(blank=True, decimal_places=2, max_digits=10, null=True),
        ),
        migrations.AddField(
            model_name="bottle",
            name="imported_value_on",
            field=models.DateField(blank=True, null=True),
        ),
        AddConstraintNotValid(
            model_name="bottle",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(
                        ("imported_currency", ""), ("imported_value__isnull", True), ("imported_value_on__isnull", True)
                    ),
                    models.Q(
                        ("imported_currency__regex", "^[A-Z]{3}$"),
                        ("imported_value__gt", 0),
                        ("imported_value__isnull", False),
                        ("imported_value_on__isnull", False),
                    ),
                    _connector="OR",
                ),
                name="cellars_bottle_imported_value",
            ),
        ),
    ]
