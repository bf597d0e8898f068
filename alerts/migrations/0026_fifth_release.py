"""Makes the changes of 0.4.0."""

from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.search import SearchQueryField
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

TABLES = ("alerts_alert", "alerts_pendingalert")
HAS_SIMILAR_WINES = models.Q(("similar_wine_ids__isnull", False))


class Migration(SquashedMigration):
    replaces = [
        ("alerts", "0024_no_index_of_vintage_names"),
        ("alerts", "0025_searches"),
        ("alerts", "0026_indexes_of_similar_wines"),
    ]
    dependencies = [("alerts", "0023_third_release"), ("pricing", "0063_fifth_release")]

    operations = [
        migrations.RemoveIndex("alert", "alerts_alert_vintage_name"),
        migrations.CreateModel(
            name="AlertMatch",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("state", models.CharField(db_default="armed", default="armed", max_length=10)),
                ("price", models.DecimalField(decimal_places=2, max_digits=14, null=True)),
                ("currency", models.CharField(blank=True, db_default="", max_length=3)),
                ("merchant_name", models.CharField(blank=True, db_default="", max_length=120)),
                ("last_notified_at", models.DateTimeField(null=True)),
                ("reported_at", models.DateTimeField(null=True)),
                ("found_at", models.DateTimeField(null=True)),
                ("merchant_id", models.CharField(blank=True, db_default="", max_length=40)),
                ("event_id", models.TextField(blank=True, db_default="")),
                (
                    "alert",
                    models.ForeignKey(
                        db_index=False, on_delete=models.CASCADE, related_name="matches", to="alerts.alert"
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
                "verbose_name_plural": "alert matches",
                "indexes": [
                    models.Index(fields=["wine"], name="alerts_alertmatch_wine"),
                    models.Index(
                        condition=models.Q(("found_at__isnull", False)),
                        fields=["merchant_id"],
                        name="alerts_alertmatch_found",
                    ),
                ],
                "constraints": [models.UniqueConstraint(fields=("alert", "wine"), name="alerts_alertmatch_identity")],
            },
        ),
        migrations.CreateModel(
            name="SearchKey",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("word", models.TextField(blank=True, db_collation="C")),
                ("currency", models.CharField(max_length=3)),
                ("highest_price", models.DecimalField(decimal_places=2, max_digits=14)),
                ("query", SearchQueryField()),
                ("vintage", models.PositiveSmallIntegerField(null=True)),
                ("colour", models.CharField(blank=True, max_length=10)),
                ("version", models.TextField()),
                ("alert", models.ForeignKey(on_delete=models.CASCADE, related_name="+", to="alerts.alert")),
            ],
            options={
                "indexes": [models.Index(fields=["word", "currency", "highest_price"], name="alerts_searchkey_lookup")]
            },
        ),
        migrations.RemoveConstraint(
            model_name="alert",
            name="alerts_alert_waits_for_something",
        ),
        migrations.AddField(
            model_name="alert",
            name="search",
            field=models.JSONField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="alert",
            name="similar_wine_ids",
            field=ArrayField(base_field=models.TextField(), blank=True, null=True, size=None),
        ),
        migrations.AddField(
            model_name="decision",
            name="wine",
            field=models.ForeignKey(
                db_constraint=False,
                db_index=False,
                null=True,
                on_delete=models.DO_NOTHING,
                related_name="+",
                to="pricing.wine",
            ),
        ),
        migrations.AddField(
            model_name="notification",
            name="is_found_wine",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="notification",
            name="more_wines",
            field=models.IntegerField(db_default=0, default=0),
        ),
        # AlterField would create the foreign keys again, and check all rows.
        migrations.RunSQL(
            [f"ALTER TABLE {table} ALTER COLUMN wine_id DROP NOT NULL" for table in TABLES],
            [f"ALTER TABLE {table} ALTER COLUMN wine_id SET NOT NULL" for table in TABLES],
            state_operations=[
                migrations.AlterField(
                    model_name="alert",
                    name="wine",
                    field=models.ForeignKey(
                        db_index=False,
                        null=True,
                        on_delete=models.PROTECT,
                        related_name="alerts",
                        to="pricing.wine",
                    ),
                ),
                migrations.AlterField(
                    model_name="pendingalert",
                    name="wine",
                    field=models.ForeignKey(null=True, on_delete=models.CASCADE, related_name="+", to="pricing.wine"),
                ),
            ],
        ),
        migrations.AddConstraint(
            model_name="alert",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(
                        ("kind", "threshold"),
                        ("low_days__isnull", True),
                        ("percent__isnull", True),
                        ("target__isnull", False),
                    ),
                    models.Q(
                        ("kind", "percent"),
                        ("low_days__isnull", True),
                        ("percent__isnull", False),
                        ("target__isnull", False),
                    ),
                    models.Q(
                        ("kind", "low"),
                        ("percent__isnull", True),
                        ("target__isnull", True),
                        models.Q(("low_days__isnull", True), ("low_days__gt", 0), _connector="OR"),
                    ),
                    models.Q(
                        ("kind__in", ["back", "any"]),
                        ("low_days__isnull", True),
                        ("percent__isnull", True),
                        ("target__isnull", True),
                    ),
                    _connector="OR",
                ),
                name="alerts_alert_has_condition",
            ),
        ),
        migrations.AddConstraint(
            model_name="alert",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(
                        ("search__isnull", True), ("wine__isnull", False), models.Q(("kind", "any"), _negated=True)
                    ),
                    models.Q(("kind__in", ["threshold", "any"]), ("search__isnull", False), ("wine__isnull", True)),
                    _connector="OR",
                ),
                name="alerts_alert_wine_or_search",
            ),
        ),
        migrations.AddIndex(
            "alert",
            GinIndex(condition=HAS_SIMILAR_WINES, fields=["similar_wine_ids"], name="alerts_alert_similar_wines"),
        ),
        migrations.AddIndex(
            "alert", models.Index(condition=HAS_SIMILAR_WINES, fields=["wine"], name="alerts_alert_with_similar")
        ),
    ]
