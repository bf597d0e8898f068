"""Makes the changes of 0.2.0."""

from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

ERASE_TRACKING = """
CREATE FUNCTION purchases_entry_erase_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF OLD.kind IN ('shipped', 'tracking') AND NEW.says = '' AND to_jsonb(NEW) - 'says' = to_jsonb(OLD) - 'says' THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'purchases_entry is append-only: UPDATE is refused' USING ERRCODE = 'insufficient_privilege';
END $$;
DROP TRIGGER purchases_entry_rows ON purchases_entry;
CREATE TRIGGER purchases_entry_rows BEFORE DELETE ON purchases_entry
    FOR EACH STATEMENT EXECUTE FUNCTION purchases_append_only();
CREATE TRIGGER purchases_entry_erase BEFORE UPDATE ON purchases_entry
    FOR EACH ROW EXECUTE FUNCTION purchases_entry_erase_only();
ALTER TABLE purchases_entry ENABLE ALWAYS TRIGGER purchases_entry_rows;
ALTER TABLE purchases_entry ENABLE ALWAYS TRIGGER purchases_entry_erase;
"""
UNDO_ERASE_TRACKING = """
DROP TRIGGER purchases_entry_erase ON purchases_entry;
DROP TRIGGER purchases_entry_rows ON purchases_entry;
DROP FUNCTION purchases_entry_erase_only();
CREATE TRIGGER purchases_entry_rows BEFORE UPDATE OR DELETE ON purchases_entry
    FOR EACH STATEMENT EXECUTE FUNCTION purchases_append_only();
ALTER TABLE purchases_entry ENABLE ALWAYS TRIGGER purchases_entry_rows;
"""
# The release that began to ask for an address also began to ask for the buyer's age.
MARK_ERASED = """
UPDATE purchases_purchase SET is_address_erased = true
WHERE buyer_id IS NULL AND ship_to = '' AND EXISTS (
    SELECT FROM purchases_entry
    WHERE purchase_id = purchases_purchase.id AND kind = 'begun' AND says = 'The buyer confirmed their age.'
)
"""


class Migration(SquashedMigration):
    replaces = [
        ("purchases", "0015_payouts_and_disputes"),
        ("purchases", "0016_alarm_indexes"),
    ]
    dependencies = [("purchases", "0014_second_release_indexes")]

    operations = [
        migrations.AddField("dispute", "checked_at", models.DateTimeField(null=True)),
        migrations.AddField(
            "purchase", "commission", models.DecimalField(db_default=0, decimal_places=2, default=0, max_digits=16)
        ),
        migrations.AddField(
            "purchase", "dispute", models.CharField(blank=True, db_default="", default="", max_length=10)
        ),
        migrations.AddField("purchase", "is_address_erased", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("purchase", "return_url", models.TextField(blank=True, db_default="", default="")),
        migrations.AddField(
            "purchase", "seller_account", models.CharField(blank=True, db_default="", default="", max_length=100)
        ),
        migrations.AddField("purchase", "unsettled_since", models.DateTimeField(null=True)),
        migrations.AddField(
            "purchasemail", "nonce", models.CharField(blank=True, db_default="", default="", max_length=16)
        ),
        migrations.AddField(
            "seller", "commission_percent", models.DecimalField(db_default=0, decimal_places=2, default=0, max_digits=4)
        ),
        migrations.AddField(
            "seller",
            "paused_because",
            models.CharField(blank=True, db_default="", default="", editable=False, max_length=200),
        ),
        migrations.AddField(
            "seller", "stripe_account", models.CharField(blank=True, db_default="", default="", max_length=100)
        ),
        migrations.RunSQL(ERASE_TRACKING, UNDO_ERASE_TRACKING),
        migrations.RunSQL(MARK_ERASED, migrations.RunSQL.noop),
        migrations.AddIndex(
            "purchase",
            models.Index(
                condition=models.Q(
                    ("arrived_at", None),
                    ("shipped_at", None),
                    ("state", "completed"),
                    models.Q(models.Q(("ship_to", ""), _negated=True), ("is_address_erased", True), _connector="OR"),
                ),
                fields=["created_at"],
                name="purchases_unshipped",
            ),
        ),
        migrations.AddIndex(
            "purchase",
            models.Index(
                condition=models.Q(("unsettled_since__isnull", False)),
                fields=["unsettled_since"],
                name="purchases_unsettled",
            ),
        ),
        migrations.AddIndex(
            "purchase",
            models.Index(
                condition=models.Q(("buyer__isnull", True), models.Q(("tracking", ""), _negated=True)),
                fields=["id"],
                name="purchases_to_forget_tracking",
            ),
        ),
    ]
