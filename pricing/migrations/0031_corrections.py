"""Adds corrections of wines, the prices that they moved, and users' reports."""

# squawk: adding-foreign-key-constraint: the table is new and empty
# squawk: constraint-missing-not-valid: the table is new and empty

import django.db.models.deletion
import django.db.models.functions.datetime
from django.conf import settings
from django.db import migrations, models

# No process may update the history. This changes only which wine a row belongs to, as pricing_movedprice records it.
MOVE_HISTORY = """
CREATE FUNCTION pricing_move_history(wines text[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    name text;
BEGIN
    FOREACH name IN ARRAY ARRAY['pricing_pricehistory', 'pricing_availability', 'pricing_removedprice'] LOOP
        EXECUTE format(
            'UPDATE %I stored SET wine_id = moved.wine_id FROM pricing_movedprice moved
             WHERE stored.wine_id = ANY($1) AND moved.event_id = stored.event_id AND moved.wine_id <> stored.wine_id',
            name) USING wines;
    END LOOP;
END $$;

REVOKE EXECUTE ON FUNCTION pricing_move_history(text[]) FROM PUBLIC;
"""
# The previous release does not know reports, and must be able to erase their users.
ERASE_WITH_USER = """
ALTER TABLE pricing_wrongwinereport ADD CONSTRAINT pricing_wrongwinereport_user
    FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE
"""


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0030_wine_indexes"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        migrations.CreateModel(
            name="MovedPrice",
            fields=[
                ("event_id", models.TextField(primary_key=True, serialize=False)),
                ("logged_wine_id", models.CharField(db_index=True, max_length=40)),
                ("wine_id", models.CharField(db_index=True, max_length=40)),
            ],
        ),
        migrations.CreateModel(
            name="Correction",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("kind", models.CharField(max_length=5)),
                ("summary", models.TextField()),
                ("moved", models.JSONField(default=dict)),
                ("created_at", models.DateTimeField()),
                ("undone_at", models.DateTimeField(null=True)),
                (
                    "source",
                    models.ForeignKey(
                        db_constraint=False,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
                (
                    "target",
                    models.ForeignKey(
                        db_constraint=False,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "ordering": ("-id",),
            },
        ),
        migrations.CreateModel(
            name="WrongWineReport",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "merchant",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="pricing.merchant",
                    ),
                ),
                (
                    "user",
                    models.ForeignKey(
                        db_constraint=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(
                        fields=("wine", "merchant", "user"), name="pricing_wrongwinereport_identity"
                    )
                ],
            },
        ),
        migrations.RunSQL([ERASE_WITH_USER], migrations.RunSQL.noop),
        migrations.RunSQL([MOVE_HISTORY], "DROP FUNCTION pricing_move_history(text[])"),
    ]
