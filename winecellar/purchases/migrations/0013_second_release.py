"""Adds what the second release needs. The first one can still run on the result."""

import django.db.models.expressions
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# Lets the provider's fee be filled in once it is known. Everything else of a row of money stays as it was written.
LATE_FEE = """
CREATE FUNCTION purchases_money_fee_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF OLD.fee IS NULL AND to_jsonb(NEW) - 'fee' = to_jsonb(OLD) - 'fee' THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'purchases_money is append-only: UPDATE is refused' USING ERRCODE = 'insufficient_privilege';
END $$;
DROP TRIGGER purchases_money_rows ON purchases_money;
CREATE TRIGGER purchases_money_rows BEFORE DELETE ON purchases_money
    FOR EACH STATEMENT EXECUTE FUNCTION purchases_append_only();
CREATE TRIGGER purchases_money_fee BEFORE UPDATE ON purchases_money
    FOR EACH ROW EXECUTE FUNCTION purchases_money_fee_only();
ALTER TABLE purchases_money ENABLE ALWAYS TRIGGER purchases_money_rows;
ALTER TABLE purchases_money ENABLE ALWAYS TRIGGER purchases_money_fee;
"""
UNDO_LATE_FEE = """
DROP TRIGGER purchases_money_fee ON purchases_money;
DROP TRIGGER purchases_money_rows ON purchases_money;
DROP FUNCTION purchases_money_fee_only();
CREATE TRIGGER purchases_money_rows BEFORE UPDATE OR DELETE ON purchases_money
    FOR EACH STATEMENT EXECUTE FUNCTION purchases_append_only();
ALTER TABLE purchases_money ENABLE ALWAYS TRIGGER purchases_money_rows;
"""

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


class Migration(SquashedMigration):
    replaces = [
        ("purchases", "0002_leaving"),
        ("purchases", "0004_disputes"),
        ("purchases", "0005_late_fees"),
        ("purchases", "0006_texts"),
        ("purchases", "0007_stock_from_feeds"),
        ("purchases", "0008_delivery"),
        ("purchases", "0010_shipping"),
        ("purchases", "0011_corrections"),
        ("purchases", "0013_permission_names"),
    ]
    dependencies = [("purchases", "0001_first_release"), ("auth", "0012_alter_user_first_name_max_length")]
    operations = [
        migrations.RunPython(rename_permissions, migrations.RunPython.noop),
        migrations.CreateModel(
            name="Removal",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("customer_id", models.CharField(max_length=100)),
                ("method_id", models.CharField(blank=True, max_length=100)),
                ("created_at", models.DateTimeField()),
                ("ask_at", models.DateTimeField()),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("customer_id", "method_id"), name="purchases_removal_identity")
                ],
            },
        ),
        migrations.CreateModel(
            name="Dispute",
            fields=[
                ("dispute_id", models.CharField(max_length=100, primary_key=True, serialize=False)),
                ("status", models.CharField(max_length=50)),
                ("respond_by", models.DateTimeField(null=True)),
                ("reported_at", models.DateTimeField()),
                (
                    "purchase",
                    models.ForeignKey(on_delete=models.PROTECT, related_name="disputes", to="purchases.purchase"),
                ),
            ],
            options={
                "ordering": ("respond_by",),
            },
        ),
        migrations.AddField(
            model_name="seller",
            name="stock_from_feed",
            field=models.BooleanField(db_default=False, default=True),
        ),
        migrations.AddField(
            model_name="seller",
            name="shipping_rates",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        migrations.AddField(
            model_name="seller",
            name="tax_percent",
            field=models.DecimalField(db_default=0, decimal_places=2, default=0, max_digits=4),
        ),
        migrations.AddField(
            model_name="stockitem",
            name="counted",
            field=models.PositiveIntegerField(editable=False, null=True),
        ),
        migrations.AddField(
            model_name="stockitem",
            name="counted_at",
            field=models.DateTimeField(editable=False, null=True),
        ),
        migrations.AddField(
            model_name="stockitem",
            name="missing",
            field=models.PositiveIntegerField(db_default=0, default=0, editable=False),
        ),
        migrations.AddField(
            model_name="purchase",
            name="buyer_email",
            field=models.EmailField(blank=True, db_default="", default="", max_length=254),
        ),
        migrations.AddField(
            model_name="purchase",
            name="bank_url",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        migrations.AddField(
            model_name="purchase",
            name="ship_to",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        migrations.AddField(
            model_name="purchase",
            name="shipping",
            field=models.DecimalField(db_default=0, decimal_places=2, default=0, max_digits=16),
        ),
        migrations.AddField(
            model_name="purchase",
            name="arrived_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="purchase",
            name="shipped_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="purchase",
            name="tracking",
            field=models.CharField(blank=True, db_default="", default="", max_length=100),
        ),
        migrations.AddField(
            model_name="purchase",
            name="canceled_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.RemoveConstraint(
            model_name="purchase",
            name="purchases_purchase_amount",
        ),
        migrations.AddConstraint(
            model_name="purchase",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    (
                        "amount",
                        django.db.models.expressions.CombinedExpression(
                            django.db.models.expressions.CombinedExpression(
                                models.F("unit_price"), "*", models.F("quantity")
                            ),
                            "+",
                            models.F("shipping"),
                        ),
                    ),
                    ("quantity__gt", 0),
                    ("shipping__gte", 0),
                    ("amount__gt", 0),
                ),
                name="purchases_purchase_total",
            ),
        ),
        migrations.RunSQL(LATE_FEE, UNDO_LATE_FEE),
    ]
