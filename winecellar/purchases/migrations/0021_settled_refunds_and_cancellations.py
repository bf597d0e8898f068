"""Gives failed refunds and buyers' cancellations their own columns. The next migration fills them in.

Remove after 0.16.0: the triggers purchases_fill_settled_at and purchases_mirror_cancellation, and then the value
'requested' from `doubt`. 0.15.0 notes a paid refund only in the log, and knows a cancellation only by that value.
"""

from django.db import migrations, models

# Also lets a failed refund be settled, once.
APPEND_ONLY = """
CREATE OR REPLACE FUNCTION purchases_money_fee_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF OLD.fee IS NULL AND to_jsonb(NEW) - 'fee' = to_jsonb(OLD) - 'fee' THEN
        RETURN NEW;
    END IF;
    IF OLD.kind = 'returned' AND OLD.settled_at IS NULL
        AND to_jsonb(NEW) - 'settled_at' = to_jsonb(OLD) - 'settled_at' THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'purchases_money is append-only: UPDATE is refused' USING ERRCODE = 'insufficient_privilege';
END $$;
"""
UNDO_APPEND_ONLY = """
CREATE OR REPLACE FUNCTION purchases_money_fee_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF OLD.fee IS NULL AND to_jsonb(NEW) - 'fee' = to_jsonb(OLD) - 'fee' THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'purchases_money is append-only: UPDATE is refused' USING ERRCODE = 'insufficient_privilege';
END $$;
"""
FILL_SETTLED_AT = """
CREATE FUNCTION purchases_fill_settled_at() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE purchases_money SET settled_at = NEW.at
    WHERE purchase_id = NEW.purchase_id AND kind = 'returned' AND settled_at IS NULL
      AND starts_with(NEW.says, provider_id || ':');
    RETURN NULL;
END $$;
CREATE TRIGGER purchases_fill_settled_at AFTER INSERT ON purchases_entry FOR EACH ROW
WHEN (NEW.kind = 'paid') EXECUTE FUNCTION purchases_fill_settled_at();
"""
# Whichever of the two columns a release has changed, the other one follows.
MIRROR_CANCELLATION = """
CREATE FUNCTION purchases_mirror_cancellation() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.cancel_requested_at IS DISTINCT FROM OLD.cancel_requested_at THEN
        NEW.doubt := CASE WHEN NEW.cancel_requested_at IS NULL THEN '' ELSE 'requested' END;
    ELSE
        NEW.cancel_requested_at := CASE WHEN NEW.doubt = 'requested' THEN now() END;
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER purchases_mirror_cancellation BEFORE UPDATE OF doubt, cancel_requested_at ON purchases_purchase
FOR EACH ROW WHEN ((NEW.doubt = 'requested') <> (NEW.cancel_requested_at IS NOT NULL))
EXECUTE FUNCTION purchases_mirror_cancellation();
"""


class Migration(migrations.Migration):
    dependencies = [("purchases", "0020_returned_refunds")]

    operations = [
        # The tables are locked in the order in which a purchase's step writes them.
        migrations.AddField("purchase", "cancel_requested_at", models.DateTimeField(null=True)),
        migrations.RunSQL([MIRROR_CANCELLATION], "DROP FUNCTION purchases_mirror_cancellation() CASCADE;"),
        migrations.RunSQL([FILL_SETTLED_AT], "DROP FUNCTION purchases_fill_settled_at() CASCADE;"),
        migrations.AddField("money", "settled_at", models.DateTimeField(null=True)),
        migrations.RunSQL([APPEND_ONLY], [UNDO_APPEND_ONLY]),
    ]
