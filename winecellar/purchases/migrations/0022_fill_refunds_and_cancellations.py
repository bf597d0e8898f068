"""Fills in the columns of the last migration for the few rows that need it, and changes no other value.

A backfill would run too late: until then, a paid refund would look owed, and a cancelled order could be shipped.
"""

from django.db import migrations

# A request that a restore has brought back has no entry.
CANCELLATIONS = """
UPDATE purchases_purchase purchase SET cancel_requested_at = coalesce(
    (SELECT max(at) FROM purchases_entry WHERE purchase_id = purchase.id AND kind = 'requested'), changed_at
)
WHERE doubt = 'requested' AND cancel_requested_at IS NULL
"""
REFUNDS = """
UPDATE purchases_money money SET settled_at = entry.at FROM purchases_entry entry
WHERE money.kind = 'returned' AND money.settled_at IS NULL
  AND entry.purchase_id = money.purchase_id AND entry.kind = 'paid' AND starts_with(entry.says, provider_id || ':')
"""


class Migration(migrations.Migration):
    dependencies = [("purchases", "0021_settled_refunds_and_cancellations")]

    operations = [migrations.RunSQL([CANCELLATIONS, REFUNDS], migrations.RunSQL.noop)]
