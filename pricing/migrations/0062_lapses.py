"""Adds when an offer lapsed, and what is needed to warn a silent merchant."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0061_unused_names"),
    ]

    operations = [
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
    ]
