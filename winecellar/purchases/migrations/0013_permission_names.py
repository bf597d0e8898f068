"""Updates permission names, labels and help texts. Changes no table's structure."""

from django.core.validators import MinValueValidator
from django.db import migrations, models

from jobs.lib.migrations import TextChanges
from winecellar.purchases.delivery import check_rates

PERMISSIONS = (
    ("resume_purchase", "Can resume a purchase"),
    ("compensate_purchase", "Can cancel and refund a purchase"),
    ("resolve_purchase", "Can mark a purchase as resolved"),
)


def rename_permissions(apps, schema_editor):
    """Renames existing permissions, since Django only creates missing ones."""
    permissions = apps.get_model("auth", "Permission").objects.using(schema_editor.connection.alias)
    for codename, name in PERMISSIONS:
        permissions.filter(content_type__app_label="purchases", codename=codename).update(name=name)


class Migration(migrations.Migration):
    dependencies = [("purchases", "0012_purchases_of_item"), ("auth", "0012_alter_user_first_name_max_length")]

    operations = [
        TextChanges(
            [
                migrations.AlterModelOptions(
                    name="purchase", options={"ordering": ("-id",), "permissions": PERMISSIONS}
                ),
                migrations.AlterField(
                    model_name="purchase",
                    name="arrived_at",
                    field=models.DateTimeField(
                        null=True, help_text="When the buyer confirmed that the bottles arrived."
                    ),
                ),
                migrations.AlterField(
                    model_name="seller",
                    name="stock_from_feed",
                    field=models.BooleanField(
                        "use stock from feeds",
                        default=True,
                        db_default=False,
                        help_text="Updates the stock from the quantities in the merchant’s feeds and price lists.",
                    ),
                ),
                migrations.AlterField(
                    model_name="seller",
                    name="shipping_rates",
                    field=models.TextField(
                        "shipping costs",
                        blank=True,
                        default="",
                        db_default="",
                        validators=[check_rates],
                        help_text="The cost per order, one line per group of countries: “DE, AT: 9.90 EUR”. "
                        "Use “*” for all other countries. Leave empty if the merchant ships everywhere "
                        "at no extra cost.",
                    ),
                ),
                migrations.AlterField(
                    model_name="seller",
                    name="tax_percent",
                    field=models.DecimalField(
                        max_digits=4,
                        decimal_places=2,
                        default=0,
                        db_default=0,
                        validators=[MinValueValidator(0)],
                        help_text="Added to prices that the merchant lists without tax.",
                    ),
                ),
            ]
        ),
        migrations.RunPython(rename_permissions, migrations.RunPython.noop),
    ]
