"""Creates the tables of the first release."""

import django.contrib.postgres.fields
import django.db.models.functions.datetime
from django.conf import settings
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration


class Migration(SquashedMigration):
    initial = True
    replaces = [("cellars", "0001_cellars")]
    dependencies = [("pricing", "0001_first_release"), migrations.swappable_dependency(settings.AUTH_USER_MODEL)]
    operations = [
        migrations.CreateModel(
            name="Night",
            fields=[
                ("day", models.DateField(primary_key=True, serialize=False)),
                ("slot", models.DateTimeField()),
                ("rates", models.JSONField()),
                ("frozen_at", models.DateTimeField()),
                ("valued_to", models.BigIntegerField(default=0)),
            ],
        ),
        migrations.CreateModel(
            name="Cellar",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("currency", models.CharField(default="USD", max_length=3)),
                ("scales_by_size", models.BooleanField(default=True)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "owner",
                    models.OneToOneField(on_delete=models.CASCADE, related_name="cellar", to=settings.AUTH_USER_MODEL),
                ),
            ],
            options={
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("currency__regex", "^[A-Z]{3}$")), name="cellars_cellar_currency"
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="Import",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("state", models.CharField(default="preview", max_length=10)),
                ("file_name", models.CharField(max_length=200)),
                ("content", models.BinaryField(null=True)),
                ("decimal_sign", models.CharField(blank=True, max_length=1)),
                ("links", models.JSONField(default=list)),
                ("report", models.JSONField(default=dict)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("applied_at", models.DateTimeField(null=True)),
                ("undone_at", models.DateTimeField(null=True)),
                ("cellar", models.ForeignKey(on_delete=models.CASCADE, related_name="imports", to="cellars.cellar")),
            ],
            options={
                "ordering": ("-id",),
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(
                                ("applied_at__isnull", True),
                                ("content__isnull", False),
                                ("state", "preview"),
                                ("undone_at__isnull", True),
                            ),
                            models.Q(
                                ("applied_at__isnull", False),
                                ("content__isnull", True),
                                ("state", "applied"),
                                ("undone_at__isnull", True),
                            ),
                            models.Q(
                                ("applied_at__isnull", False),
                                ("content__isnull", True),
                                ("state", "undone"),
                                ("undone_at__isnull", False),
                            ),
                            _connector="OR",
                        ),
                        name="cellars_import_state",
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="Bottle",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("linked_by", models.CharField(blank=True, max_length=10)),
                ("name", models.CharField(max_length=200)),
                ("producer", models.CharField(blank=True, max_length=200)),
                ("vintage", models.PositiveSmallIntegerField(blank=True, null=True)),
                ("non_vintage", models.BooleanField(default=False)),
                ("size_ml", models.PositiveIntegerField(default=750)),
                ("colour", models.CharField(blank=True, max_length=10)),
                ("country", models.CharField(blank=True, max_length=80)),
                ("region", models.CharField(blank=True, max_length=120)),
                ("quantity", models.PositiveIntegerField()),
                ("paid", models.DecimalField(blank=True, decimal_places=2, max_digits=10, null=True)),
                ("paid_currency", models.CharField(blank=True, max_length=3)),
                ("purchased_on", models.DateField(blank=True, null=True)),
                ("store", models.CharField(blank=True, max_length=120)),
                ("location", models.CharField(blank=True, max_length=80)),
                ("bin", models.CharField(blank=True, max_length=80)),
                ("drink_from", models.PositiveSmallIntegerField(blank=True, null=True)),
                ("drink_until", models.PositiveSmallIntegerField(blank=True, null=True)),
                ("note", models.CharField(blank=True, max_length=1000)),
                ("own_value", models.DecimalField(blank=True, decimal_places=2, max_digits=10, null=True)),
                ("own_currency", models.CharField(blank=True, max_length=3)),
                (
                    "keys",
                    django.contrib.postgres.fields.ArrayField(base_field=models.TextField(), default=list, size=None),
                ),
                ("source_wine", models.CharField(blank=True, max_length=40)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("changed_at", models.DateTimeField(null=True)),
                (
                    "wine",
                    models.ForeignKey(
                        blank=True,
                        db_index=False,
                        null=True,
                        on_delete=models.PROTECT,
                        related_name="bottles",
                        to="pricing.wine",
                    ),
                ),
                ("cellar", models.ForeignKey(on_delete=models.CASCADE, related_name="bottles", to="cellars.cellar")),
                (
                    "imported_by",
                    models.ForeignKey(
                        blank=True, null=True, on_delete=models.SET_NULL, related_name="bottles", to="cellars.import"
                    ),
                ),
            ],
            options={
                "ordering": ("name", "vintage", "size_ml", "id"),
                "indexes": [
                    models.Index(
                        condition=models.Q(("wine__isnull", False)), fields=["wine"], name="cellars_bottle_of_wine"
                    )
                ],
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("wine__isnull", True), ("linked_by", "")),
                            models.Q(("wine__isnull", False), models.Q(("linked_by", ""), _negated=True)),
                            _connector="OR",
                        ),
                        name="cellars_bottle_linked",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("paid__isnull", True), ("paid_currency", "")),
                            models.Q(("paid__gt", 0), ("paid_currency__regex", "^[A-Z]{3}$")),
                            _connector="OR",
                        ),
                        name="cellars_bottle_paid",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("own_currency", ""), ("own_value__isnull", True)),
                            models.Q(("own_currency__regex", "^[A-Z]{3}$"), ("own_value__gt", 0)),
                            _connector="OR",
                        ),
                        name="cellars_bottle_own_value",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("size_ml__gte", 50), ("size_ml__lte", 30000)), name="cellars_bottle_size"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("vintage__isnull", True), ("non_vintage", False), _connector="OR"),
                        name="cellars_bottle_vintage",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("drink_from__isnull", True),
                            ("drink_until__isnull", True),
                            ("drink_until__gte", models.F("drink_from")),
                            _connector="OR",
                        ),
                        name="cellars_bottle_window",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="Consumption",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("quantity", models.PositiveIntegerField()),
                ("how", models.CharField(default="drunk", max_length=10)),
                ("on", models.DateField()),
                ("note", models.CharField(blank=True, max_length=1000)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "bottle",
                    models.ForeignKey(on_delete=models.CASCADE, related_name="consumptions", to="cellars.bottle"),
                ),
            ],
            options={
                "ordering": ("-on", "-id"),
                "constraints": [
                    models.CheckConstraint(condition=models.Q(("quantity__gt", 0)), name="cellars_consumption_quantity")
                ],
            },
        ),
        migrations.CreateModel(
            name="NightPrice",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "day", "wine_id", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("day", models.DateField()),
                ("size_ml", models.PositiveIntegerField()),
                ("offer_usd", models.DecimalField(decimal_places=8, max_digits=18, null=True)),
                ("last_usd", models.DecimalField(decimal_places=8, max_digits=18, null=True)),
                ("last_seen_on", models.DateField(null=True)),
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
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(
                                ("last_seen_on__isnull", True), ("last_usd__isnull", True), ("offer_usd__isnull", False)
                            ),
                            models.Q(
                                ("last_seen_on__isnull", False),
                                ("last_usd__isnull", False),
                                ("offer_usd__isnull", True),
                            ),
                            _connector="OR",
                        ),
                        name="cellars_nightprice_either",
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="Valuation",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("day", models.DateField()),
                ("currency", models.CharField(max_length=3)),
                ("usd_rate", models.DecimalField(decimal_places=10, max_digits=20)),
                ("value", models.DecimalField(decimal_places=2, max_digits=16)),
                ("bottles", models.PositiveIntegerField()),
                ("without_value", models.PositiveIntegerField()),
                ("valued_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "cellar",
                    models.ForeignKey(
                        db_index=False, on_delete=models.CASCADE, related_name="valuations", to="cellars.cellar"
                    ),
                ),
            ],
            options={
                "ordering": ("day",),
                "constraints": [
                    models.UniqueConstraint(fields=("cellar", "day"), name="cellars_valuation_identity"),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("without_value__lte", models.F("bottles")), ("value__gte", 0), ("usd_rate__gt", 0)
                        ),
                        name="cellars_valuation_counts",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="ValuationLines",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "cellar_id", "day", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("day", models.DateField(db_index=True)),
                (
                    "bottle_ids",
                    django.contrib.postgres.fields.ArrayField(base_field=models.BigIntegerField(), size=None),
                ),
                (
                    "quantities",
                    django.contrib.postgres.fields.ArrayField(base_field=models.PositiveIntegerField(), size=None),
                ),
                (
                    "unit_values",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.DecimalField(decimal_places=2, max_digits=16, null=True), size=None
                    ),
                ),
                (
                    "sources",
                    django.contrib.postgres.fields.ArrayField(base_field=models.PositiveSmallIntegerField(), size=None),
                ),
                (
                    "seen_on",
                    django.contrib.postgres.fields.ArrayField(base_field=models.DateField(null=True), size=None),
                ),
                (
                    "cellar",
                    models.ForeignKey(
                        db_constraint=False,
                        db_index=False,
                        on_delete=models.CASCADE,
                        related_name="+",
                        to="cellars.cellar",
                    ),
                ),
            ],
        ),
    ]
