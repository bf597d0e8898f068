"""Adds the table of the steps that a worker takes for long imports."""

import django.db.models.deletion
from django.conf import settings
from django.db import migrations, models

DELETE_WITH_USER = """
ALTER TABLE cellars_importstep
    ADD CONSTRAINT cellars_importstep_user FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE
"""


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0034_bottle_merged_from"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        migrations.CreateModel(
            name="ImportStep",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("kind", models.TextField()),
                ("cellar_id", models.BigIntegerField()),
                ("import_id", models.BigIntegerField(null=True)),
                ("file_name", models.TextField(blank=True)),
                ("content", models.BinaryField(null=True)),
                ("choices", models.JSONField(default=dict)),
                ("region", models.TextField(blank=True)),
                ("is_finished", models.BooleanField(default=False)),
                ("error", models.TextField(blank=True)),
                ("kept_rows", models.IntegerField(null=True)),
                ("later_import_id", models.BigIntegerField(null=True)),
                ("created_at", models.DateTimeField()),
                (
                    "user",
                    models.OneToOneField(
                        db_constraint=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
            ],
        ),
        migrations.RunSQL(DELETE_WITH_USER, migrations.RunSQL.noop),
    ]
