"""Lets a page of a sitemap keep whether its prices include tax."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0052_resumed_checks"),
    ]

    operations = [
        migrations.AddField(
            model_name="sitemappage",
            name="taxes",
            field=models.JSONField(null=True),
        ),
    ]
