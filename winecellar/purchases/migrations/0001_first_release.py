"""Creates the tables of the first release."""

import django.db.models.expressions
import django.db.models.functions.datetime
from django.conf import settings
from django.db import migrations, models

import winecellar.purchases.models
from jobs.lib.squashed_migrations import SquashedMigration

# What happened to a purchase, and what money moved, is never rewritten: also not by the table's owner, nor under
# session_replication_role = replica. (TRUNCATE is left to the tests; no role that serves requests has it.)
APPEND_ONLY = """
CREATE FUNCTION purchases_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION '% is append-only: % is refused', TG_TABLE_NAME, TG_OP USING ERRCODE = 'insufficient_privilege';
END $$;
CREATE TRIGGER purchases_entry_rows BEFORE UPDATE OR DELETE ON purchases_entry
    FOR EACH STATEMENT EXECUTE FUNCTION purchases_append_only();
CREATE TRIGGER purchases_money_rows BEFORE UPDATE OR DELETE ON purchases_money
    FOR EACH STATEMENT EXECUTE FUNCTION purchases_append_only();
ALTER TABLE purchases_entry ENABLE ALWAYS TRIGGER purchases_entry_rows;
ALTER TABLE purchases_money ENABLE ALWAYS TRIGGER purchases_money_rows;
"""
UNDO_APPEND_ONLY = """
DROP TRIGGER purchases_entry_rows ON purchases_entry;
DROP TRIGGER purchases_money_rows ON purchases_money;
DROP FUNCTION purchases_append_only();
"""


class Migration(SquashedMigration):
    initial = True
    replaces = [("purchases", "0001_purchases")]
    dependencies = [("pricing", "0001_first_release"), migrations.swappable_dependency(settings.AUTH_USER_MODEL)]
    operations = [
        migrations.CreateModel(
            name="Card",
            fields=[
                (
                    "user",
                    models.OneToOneField(
                        on_delete=models.CASCADE,
                        primary_key=True,
                        related_name="card",
                        serialize=False,
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                ("customer_id", models.CharField(max_length=100)),
                ("method_id", models.CharField(blank=True, max_length=100)),
                ("label", models.CharField(blank=True, max_length=100)),
                ("changed_at", models.DateTimeField()),
            ],
        ),
        migrations.CreateModel(
            name="ProviderReport",
            fields=[
                ("event_id", models.CharField(max_length=100, primary_key=True, serialize=False)),
                ("kind", models.CharField(max_length=100)),
                ("received_at", models.DateTimeField(db_index=True)),
            ],
        ),
        migrations.CreateModel(
            name="Seller",
            fields=[
                (
                    "merchant",
                    models.OneToOneField(
                        on_delete=models.CASCADE,
                        primary_key=True,
                        related_name="seller",
                        serialize=False,
                        to="pricing.merchant",
                    ),
                ),
                ("orders_to", models.EmailField(max_length=254)),
            ],
        ),
        migrations.CreateModel(
            name="StockItem",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("on_hand", models.PositiveIntegerField()),
                ("reserved", models.PositiveIntegerField(db_default=0, default=0, editable=False)),
                ("price", models.DecimalField(decimal_places=2, max_digits=14)),
                ("currency", models.CharField(default="USD", max_length=3)),
                (
                    "changed_at",
                    models.DateTimeField(db_default=django.db.models.functions.datetime.Now(), editable=False),
                ),
                (
                    "merchant",
                    models.ForeignKey(
                        db_index=False, on_delete=models.PROTECT, related_name="stock", to="pricing.merchant"
                    ),
                ),
                ("wine", models.ForeignKey(on_delete=models.PROTECT, related_name="stock", to="pricing.wine")),
            ],
            options={
                "ordering": ("wine", "price", "id"),
                "constraints": [
                    models.UniqueConstraint(fields=("merchant", "wine"), name="purchases_stockitem_identity"),
                    models.CheckConstraint(
                        condition=models.Q(("reserved__lte", models.F("on_hand"))), name="purchases_stockitem_reserved"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("currency__regex", "^[A-Z]{3}$"), ("price__gt", 0)),
                        name="purchases_stockitem_price",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="Purchase",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                (
                    "reference",
                    models.CharField(
                        default=winecellar.purchases.models.new_reference, editable=False, max_length=24, unique=True
                    ),
                ),
                ("token", models.CharField(max_length=32)),
                ("merchant_name", models.CharField(max_length=120)),
                ("wine_name", models.CharField(max_length=220)),
                ("quantity", models.PositiveSmallIntegerField()),
                ("unit_price", models.DecimalField(decimal_places=2, max_digits=14)),
                ("amount", models.DecimalField(decimal_places=2, max_digits=16)),
                ("currency", models.CharField(max_length=3)),
                ("state", models.CharField(max_length=20)),
                ("reserved_until", models.DateTimeField()),
                ("created_at", models.DateTimeField()),
                ("changed_at", models.DateTimeField()),
                ("reason", models.CharField(blank=True, max_length=200)),
                ("customer_id", models.CharField(max_length=100)),
                ("method_id", models.CharField(max_length=100)),
                ("card_label", models.CharField(max_length=100)),
                ("intent_id", models.CharField(blank=True, max_length=100)),
                ("attempts", models.PositiveIntegerField(db_default=0, default=0)),
                ("asked_at", models.DateTimeField(null=True)),
                (
                    "buyer",
                    models.ForeignKey(
                        db_index=False,
                        null=True,
                        on_delete=models.SET_NULL,
                        related_name="purchases",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "item",
                    models.ForeignKey(
                        db_index=False, on_delete=models.PROTECT, related_name="purchases", to="purchases.stockitem"
                    ),
                ),
            ],
            options={
                "ordering": ("-id",),
                "permissions": (
                    ("resume_purchase", "Can resume a purchase"),
                    ("compensate_purchase", "Can cancel and refund a purchase"),
                    ("resolve_purchase", "Can mark a purchase as resolved"),
                ),
                "indexes": [
                    models.Index(
                        condition=models.Q(("buyer__isnull", False)), fields=["buyer", "-id"], name="purchases_of_buyer"
                    ),
                    models.Index(
                        condition=models.Q(
                            ("state__in", ["completed", "refunded", "released", "resolved"]), _negated=True
                        ),
                        fields=["changed_at"],
                        name="purchases_under_way",
                    ),
                    models.Index(
                        condition=models.Q(("intent_id", ""), _negated=True),
                        fields=["intent_id"],
                        name="purchases_by_intent",
                    ),
                ],
                "constraints": [
                    models.UniqueConstraint(fields=("buyer", "token"), name="purchases_purchase_token"),
                    models.CheckConstraint(
                        condition=models.Q(
                            (
                                "state__in",
                                [
                                    "charging",
                                    "asking",
                                    "lapsed",
                                    "calling_off",
                                    "notifying",
                                    "refunding",
                                    "charge_unclear",
                                    "refund_unclear",
                                    "completed",
                                    "released",
                                    "refunded",
                                    "resolved",
                                ],
                            )
                        ),
                        name="purchases_purchase_state",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            (
                                "amount",
                                django.db.models.expressions.CombinedExpression(
                                    models.F("unit_price"), "*", models.F("quantity")
                                ),
                            ),
                            ("amount__gt", 0),
                            ("quantity__gt", 0),
                        ),
                        name="purchases_purchase_amount",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="Money",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("kind", models.CharField(max_length=10)),
                ("amount", models.DecimalField(decimal_places=2, max_digits=16)),
                ("currency", models.CharField(max_length=3)),
                ("provider_id", models.CharField(max_length=100)),
                ("fee", models.DecimalField(blank=True, decimal_places=2, max_digits=16, null=True)),
                ("at", models.DateTimeField()),
                (
                    "purchase",
                    models.ForeignKey(
                        db_index=False, on_delete=models.PROTECT, related_name="money", to="purchases.purchase"
                    ),
                ),
            ],
            options={
                "verbose_name_plural": "money",
                "ordering": ("id",),
                "constraints": [
                    models.UniqueConstraint(
                        fields=("purchase", "kind", "provider_id"), name="purchases_money_identity"
                    ),
                    models.CheckConstraint(condition=models.Q(("amount__gt", 0)), name="purchases_money_amount"),
                ],
            },
        ),
        migrations.CreateModel(
            name="Entry",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("kind", models.CharField(max_length=10)),
                ("event", models.CharField(blank=True, max_length=20)),
                ("came_from", models.CharField(blank=True, max_length=20)),
                ("state", models.CharField(max_length=20)),
                ("detail", models.CharField(blank=True, db_column="says", max_length=500)),
                ("by", models.CharField(blank=True, max_length=40)),
                ("at", models.DateTimeField()),
                (
                    "purchase",
                    models.ForeignKey(
                        db_index=False, on_delete=models.PROTECT, related_name="entries", to="purchases.purchase"
                    ),
                ),
            ],
            options={
                "verbose_name_plural": "entries",
                "ordering": ("id",),
                "indexes": [models.Index(fields=["purchase", "id"], name="purchases_entries_of")],
            },
        ),
        migrations.CreateModel(
            name="PurchaseMail",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("kind", models.CharField(max_length=10)),
                ("state", models.CharField(default="queued", max_length=10)),
                ("created_at", models.DateTimeField()),
                ("settled_at", models.DateTimeField(null=True)),
                (
                    "purchase",
                    models.ForeignKey(
                        db_index=False, on_delete=models.PROTECT, related_name="mails", to="purchases.purchase"
                    ),
                ),
            ],
            options={
                "ordering": ("id",),
                "constraints": [
                    models.UniqueConstraint(fields=("purchase", "kind"), name="purchases_mail_identity"),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("settled_at__isnull", True), ("state", "queued")),
                            models.Q(models.Q(("state", "queued"), _negated=True), ("settled_at__isnull", False)),
                            _connector="OR",
                        ),
                        name="purchases_mail_settled",
                    ),
                ],
            },
        ),
        migrations.RunSQL(APPEND_ONLY, UNDO_APPEND_ONLY),
    ]
