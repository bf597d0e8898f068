"""Leaves one model of offers, and gives its table the checks of the partitions. These stay, since 0.14.0 reads them."""

from django.contrib.postgres.operations import AddConstraintNotValid
from django.db import migrations, models
from django.db.models import Q

PERMISSIONS = (
    ("view_offer", "Can view offer"),
    ("add_offer", "Unused (add offer)"),
    ("change_offer", "Unused (change offer)"),
    ("delete_offer", "Unused (delete offer)"),
    ("add_specialoffer", "Unused (add special offer)"),
    ("change_specialoffer", "Unused (change special offer)"),
    ("delete_specialoffer", "Unused (delete special offer)"),
    ("view_specialoffer", "Unused (view special offer)"),
)
# The database has these columns and keys already.
ONE_MODEL = [
    migrations.DeleteModel("Offer"),
    migrations.DeleteModel("SpecialOffer"),
    migrations.RemoveField("anyoffer", "id_in_partition"),
    migrations.RemoveField("anyoffer", "pk"),
    migrations.AddField("anyoffer", "id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
    migrations.AlterField(
        "anyoffer",
        "wine",
        models.ForeignKey("pricing.wine", on_delete=models.PROTECT, related_name="all_offers", db_index=False),
    ),
    migrations.AlterField(
        "anyoffer",
        "merchant",
        models.ForeignKey("pricing.merchant", on_delete=models.PROTECT, related_name="all_offers", db_index=False),
    ),
    migrations.AddConstraint(
        "anyoffer", models.UniqueConstraint(name="pricing_anyoffer_key", fields=["wine", "merchant", "terms"])
    ),
    migrations.AlterModelOptions(
        "anyoffer", {"verbose_name": "offer", "default_permissions": (), "permissions": PERMISSIONS}
    ),
]
IN_DOLLARS = Q(native_price__isnull=True, native_currency="")
IN_OTHER_CURRENCY = Q(native_price__gt=0, native_currency__regex=r"^[A-Z]{3}$") & ~Q(native_currency="USD")
KEY_OF_TERMS = "^(?:(ex_vat|in_bond|en_primeur)(?:,(?!$)|$))?(?:case_([2-9]|[1-9][0-9]{1,2})(?:,(?!$)|$))?(gift_box)?$"
CHECKS = [
    models.CheckConstraint(name="pricing_anyoffer_price", condition=Q(price_usd__gt=0)),
    models.CheckConstraint(name="pricing_anyoffer_terms", condition=Q(terms="") | Q(terms__regex=KEY_OF_TERMS)),
    models.CheckConstraint(name="pricing_anyoffer_native", condition=IN_DOLLARS | IN_OTHER_CURRENCY),
    models.CheckConstraint(name="pricing_anyoffer_tax", condition=Q(tax__in=["included", "excluded", ""])),
]


class Migration(migrations.Migration):
    dependencies = [("pricing", "0084_unanswered_shops")]

    operations = [
        migrations.SeparateDatabaseAndState(state_operations=ONE_MODEL),
        *(AddConstraintNotValid("anyoffer", check) for check in CHECKS),
    ]
