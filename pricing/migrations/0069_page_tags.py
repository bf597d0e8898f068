"""Adds the tags of the products on the pages of a sitemap."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0068_linked_pages"),
    ]

    operations = [
        migrations.AddField(
            model_name="sitemappage",
            name="tags",
            field=models.JSONField(null=True),
        ),
    ]
