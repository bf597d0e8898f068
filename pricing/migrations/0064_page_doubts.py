"""Adds why the products of a page have no price."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0063_fifth_release"),
    ]

    operations = [
        migrations.AddField(
            model_name="sitemappage",
            name="doubts",
            field=models.JSONField(null=True),
        ),
    ]
