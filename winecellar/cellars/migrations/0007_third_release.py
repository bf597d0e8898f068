"""Makes the changes of 0.2.0."""

import django.contrib.postgres.fields
import django.core.serializers.json
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration


class Migration(SquashedMigration):
    replaces = [
        ("cellars", "0005_import_differences"),
        ("cellars", "0006_offer_currencies"),
        ("cellars", "0007_converted_values"),
    ]
    dependencies = [("cellars", "0004_second_release")]

    operations = [
        migrations.AddField(
            "bottle",
            "file_values",
            models.JSONField(blank=True, encoder=django.core.serializers.json.DjangoJSONEncoder, null=True),
        ),
        migrations.AddField("import", "choices", models.JSONField(db_default={})),
        migrations.AddField(
            "import",
            "replaced",
            models.JSONField(db_default=[], encoder=django.core.serializers.json.DjangoJSONEncoder),
        ),
        migrations.AddField("nightprice", "currency", models.CharField(db_default="USD", max_length=3)),
        migrations.AddField(
            "valuationlines",
            "currencies",
            django.contrib.postgres.fields.ArrayField(
                base_field=models.CharField(max_length=3, null=True), null=True, size=None
            ),
        ),
        migrations.AddField("valuation", "is_converted", models.BooleanField(null=True)),
    ]
