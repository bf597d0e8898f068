"""Adds the rows that files lack, and what reports say of them."""

import django.db.models.deletion
from django.db import migrations, models

# Here and not in the backfill, since workers may not read the admin's log. It names a field by its label of the time.
KEEP_CHOICES = """
UPDATE pricing_cataloguesettings SET may_have_old_default = false WHERE merchant_id IN (
    SELECT object_id FROM django_admin_log JOIN django_content_type type ON type.id = content_type_id
    WHERE type.app_label = 'pricing' AND type.model = 'cataloguesettings'
      AND change_message ~* '"(Absent|Listings missing from a new file)"')
"""


class Migration(migrations.Migration):
    dependencies = [
        ("admin", "0003_logentry_add_action_flag_choices"),
        ("pricing", "0064_page_doubts"),
    ]

    operations = [
        migrations.AddField(
            model_name="cataloguefile",
            name="id_sample",
            field=models.JSONField(null=True),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="lapsed",
            field=models.IntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="lapsing",
            field=models.IntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="cataloguefile",
            name="lapsing_listings",
            field=models.JSONField(null=True),
        ),
        migrations.AddField(
            model_name="cataloguesettings",
            name="may_have_old_default",
            field=models.BooleanField(db_default=True, default=False, editable=False),
        ),
        migrations.AlterField(
            model_name="cataloguesettings",
            name="absent",
            field=models.CharField(default="lapse", max_length=8),
        ),
        migrations.CreateModel(
            name="MissingRow",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("source_id", models.TextField()),
                ("since", models.DateTimeField()),
                ("lapses_at", models.DateTimeField(null=True)),
                ("is_sent_apart", models.BooleanField(db_default=False)),
                (
                    "merchant",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="pricing.merchant",
                    ),
                ),
            ],
            options={
                "default_permissions": (),
                "constraints": [
                    models.UniqueConstraint(fields=("merchant", "source_id"), name="pricing_missingrow_identity")
                ],
            },
        ),
        migrations.RunSQL(KEEP_CHOICES, migrations.RunSQL.noop),
    ]
