"""Gives listings and offers a state and a reason, and files their coverage. The next migration fills them in.

Remove after 0.16.0: the triggers, which fill in these columns for what 0.15.0 writes, and its flags for our files.
"""

# squawk: ban-drop-constraint: 0.15.0 works without the foreign key of pricing_missingrow.

from django.db import migrations, models

STATE = {"db_default": "on_sale", "default": "on_sale", "editable": False}
REASON = {"db_default": "", "default": "", "editable": False, "help_text": "Why it is not on sale."}

OFFER_STATE = """
CREATE FUNCTION pricing_fill_offer_state() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.withdrawn_at IS NULL THEN
        NEW.state := 'on_sale'; NEW.reason := '';
    ELSIF NEW.withdrawn_at = NEW.lapsed_at THEN
        NEW.state := 'unconfirmed'; NEW.reason := 'not_confirmed';
    ELSE
        NEW.state := 'out_of_stock'; NEW.reason := 'ended';
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER pricing_fill_offer_state BEFORE INSERT OR UPDATE ON pricing_anyoffer FOR EACH ROW
WHEN (NEW.state <> CASE WHEN NEW.withdrawn_at IS NULL THEN 'on_sale'
                        WHEN NEW.withdrawn_at = NEW.lapsed_at THEN 'unconfirmed' ELSE 'out_of_stock' END)
EXECUTE FUNCTION pricing_fill_offer_state();
"""
LISTING_STATE = """
CREATE FUNCTION pricing_fill_listing_state() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.state_since := coalesce(NEW.occurred_at, NEW.created_at);
    NEW.last_price := CASE WHEN NEW.price IS NULL THEN OLD.price END;
    IF NEW.price IS NOT NULL THEN
        NEW.state := 'on_sale'; NEW.reason := '';
    ELSIF NEW.missing_since IS NOT NULL OR EXISTS (
        SELECT FROM pricing_anyoffer
        WHERE wine_id = NEW.wine_id AND merchant_id || '' = NEW.merchant_id AND terms = NEW.terms
          AND withdrawn_at = lapsed_at
    ) THEN
        NEW.state := 'unconfirmed'; NEW.reason := 'not_confirmed';
    ELSE
        NEW.state := 'out_of_stock'; NEW.reason := 'ended';
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER pricing_fill_listing_state BEFORE INSERT OR UPDATE ON pricing_listing FOR EACH ROW
WHEN ((NEW.price IS NULL) = (NEW.state = 'on_sale'))
EXECUTE FUNCTION pricing_fill_listing_state();
"""
COVERAGE = """
ALTER TABLE pricing_cataloguefile
    ALTER COLUMN shrunken SET DEFAULT false, ALTER COLUMN broken SET DEFAULT false, ALTER COLUMN late SET DEFAULT false;

CREATE FUNCTION pricing_fill_coverage() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.coverage := CASE
        WHEN NEW.late THEN 'late'
        WHEN NEW.broken THEN 'damaged'
        WHEN NEW.settings @> '{"partial": true}' THEN 'part'
        WHEN NOT NEW.shrunken THEN 'whole'
        WHEN NEW.settings @> '{"part": true}' OR NEW.settings ->> 'absent' IN ('keep', 'report') THEN 'part'
        ELSE 'unsure' END;
    RETURN NEW;
END $$;
CREATE TRIGGER pricing_fill_coverage BEFORE UPDATE OF shrunken ON pricing_cataloguefile FOR EACH ROW
EXECUTE FUNCTION pricing_fill_coverage();

CREATE FUNCTION pricing_fill_file_flags() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.late := NEW.coverage = 'late';
    NEW.broken := NEW.coverage = 'damaged';
    NEW.shrunken := NEW.coverage IN ('part', 'unsure') AND NOT NEW.settings @> '{"partial": true}';
    NEW.settings := NEW.settings || jsonb_build_object('part', NEW.shrunken AND NEW.coverage = 'part');
    RETURN NEW;
END $$;
CREATE TRIGGER pricing_fill_file_flags BEFORE UPDATE OF coverage ON pricing_cataloguefile FOR EACH ROW
WHEN (NEW.settings IS NOT NULL) EXECUTE FUNCTION pricing_fill_file_flags();
"""
# Copies the rows of pricing_missingrow to their listings, once for each change that 0.15.0 makes to them.
TAKE_MISSING_ROWS = """
ALTER TABLE pricing_missingrow ADD COLUMN taken_as text;

CREATE FUNCTION pricing_take_missing_rows() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    WITH missing AS (
        UPDATE pricing_missingrow SET taken_as = concat_ws(' ', extract(epoch FROM since), price, is_sent_apart)
        WHERE taken_as IS DISTINCT FROM concat_ws(' ', extract(epoch FROM since), price, is_sent_apart) RETURNING *
    ), found AS (
        SELECT l.id, m.since, m.price, m.is_sent_apart,
               NOT l.in_file AND (l.price IS NULL OR NOT m.is_sent_apart) AS is_missing,
               NOT l.in_file AND l.price IS NULL AND l.occurred_at = m.since AS has_ended_then
        FROM missing m JOIN pricing_listing l USING (merchant_id, source_id)
    )
    UPDATE pricing_listing l
    SET is_sent_apart = l.is_sent_apart OR f.is_sent_apart,
        missing_since = coalesce(missing_since, CASE WHEN is_missing THEN since END),
        state = CASE WHEN has_ended_then THEN 'unconfirmed' ELSE state END,
        reason = CASE WHEN has_ended_then IS NOT TRUE THEN reason
                      WHEN f.price IS NULL THEN 'missing' ELSE 'missing_from_part' END,
        last_price = CASE WHEN has_ended_then THEN coalesce(f.price, last_price) ELSE last_price END
    FROM found f WHERE l.id = f.id;
END $$;
"""


def drop(function):
    return f"DROP FUNCTION {function}() CASCADE;"


class Migration(migrations.Migration):
    dependencies = [("pricing", "0095_only_wines")]

    operations = [
        migrations.AddField("anyoffer", "state", models.TextField(**STATE)),
        migrations.AddField("anyoffer", "reason", models.TextField(**REASON)),
        migrations.AddField("anyoffer", "listed_at", models.DateTimeField(editable=False, null=True)),
        migrations.AddField("listing", "state", models.TextField(**STATE)),
        migrations.AddField("listing", "reason", models.TextField(**REASON)),
        migrations.AddField("listing", "state_since", models.DateTimeField(editable=False, null=True)),
        migrations.AddField(
            "listing", "last_price", models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True)
        ),
        migrations.AddField(
            "listing", "is_sent_apart", models.BooleanField(db_default=False, default=False, editable=False)
        ),
        migrations.AddField("cataloguefile", "coverage", models.TextField(db_default="whole", default="whole")),
        migrations.RunSQL([OFFER_STATE], drop("pricing_fill_offer_state")),
        migrations.RunSQL([LISTING_STATE], drop("pricing_fill_listing_state")),
        migrations.RunSQL(
            [COVERAGE],
            drop("pricing_fill_coverage") + drop("pricing_fill_file_flags"),
            state_operations=[migrations.RemoveField("cataloguefile", name) for name in ("shrunken", "broken", "late")],
        ),
        migrations.RunSQL([TAKE_MISSING_ROWS], drop("pricing_take_missing_rows")),
        # Its table stays for 0.15.0, but must not keep us from deleting a merchant.
        migrations.AlterField(
            "missingrow",
            "merchant",
            models.ForeignKey(
                "pricing.merchant", models.CASCADE, related_name="+", db_index=False, db_constraint=False
            ),
        ),
        migrations.SeparateDatabaseAndState(state_operations=[migrations.DeleteModel("MissingRow")]),
    ]
