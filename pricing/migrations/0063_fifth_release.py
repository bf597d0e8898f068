"""Makes the changes of 0.4.0."""

from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

FORGET_DELETED_MERCHANTS = """
DELETE FROM pricing_refusedrequests WHERE NOT EXISTS (SELECT FROM pricing_merchant WHERE id = merchant_id)
"""
ADD_KEY = """
ALTER TABLE pricing_refusedrequests ADD CONSTRAINT pricing_refusedrequests_merchant_id_fk
    FOREIGN KEY (merchant_id) REFERENCES pricing_merchant (id) DEFERRABLE INITIALLY DEFERRED
"""
DROP_KEY = "ALTER TABLE pricing_refusedrequests DROP CONSTRAINT pricing_refusedrequests_merchant_id_fk"
MERCHANT = models.OneToOneField("pricing.merchant", models.CASCADE, primary_key=True, related_name="+", serialize=False)
DROP_FUNCTIONS = """
DROP FUNCTION IF EXISTS pricing_look(text, text, text), pricing_lookup(text, text, text), pricing_stage_create(text)
"""


class Migration(SquashedMigration):
    replaces = [
        ("pricing", "0060_merchant_of_refused_requests"),
        ("pricing", "0061_unused_names"),
        ("pricing", "0062_lapses"),
        ("pricing", "0063_arrivals"),
    ]
    dependencies = [("pricing", "0059_fourth_release")]

    operations = [
        migrations.RunSQL(FORGET_DELETED_MERCHANTS, migrations.RunSQL.noop),
        migrations.RunSQL(
            ADD_KEY, DROP_KEY, state_operations=[migrations.AlterField("refusedrequests", "merchant", MERCHANT)]
        ),
        # The column and its index stay, since catalogues/diff.py reads them.
        migrations.SeparateDatabaseAndState(
            state_operations=[
                migrations.RemoveIndex("wine", "pricing_wine_by_names"),
                migrations.RemoveField("wine", "names"),
            ]
        ),
        migrations.RunSQL(DROP_FUNCTIONS, migrations.RunSQL.noop),
        migrations.AddField(
            model_name="anyoffer",
            name="lapsed_at",
            field=models.DateTimeField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="merchant",
            name="email",
            field=models.EmailField(blank=True, db_default="", default="", max_length=254),
        ),
        migrations.AddField(
            model_name="merchant",
            name="silence_warned_at",
            field=models.DateTimeField(editable=False, null=True),
        ),
        migrations.CreateModel(
            name="Arrival",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "wine", "merchant", "terms", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("terms", models.CharField(blank=True, db_default="", default="", max_length=40)),
                ("arrived_at", models.DateTimeField()),
                (
                    "merchant",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.DO_NOTHING,
                        related_name="+",
                        to="pricing.merchant",
                    ),
                ),
                (
                    "wine",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.DO_NOTHING,
                        related_name="+",
                        to="pricing.wine",
                    ),
                ),
            ],
            options={
                "default_permissions": (),
                "indexes": [models.Index(fields=["arrived_at"], name="pricing_arrival_time")],
            },
        ),
    ]
