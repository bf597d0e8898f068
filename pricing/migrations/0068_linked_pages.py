"""Adds what we note about the links of a shop without a sitemap, and how many requests a page takes."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0067_listing_years"),
    ]

    operations = [
        migrations.AddField(
            model_name="pricesource",
            name="follows_links",
            field=models.BooleanField(db_default=False, default=False, editable=False),
        ),
        migrations.AddField(
            model_name="sitemappage",
            name="depth",
            field=models.SmallIntegerField(db_default=0),
        ),
        migrations.AddField(
            model_name="sitemappage",
            name="found_on",
            field=models.TextField(db_default=""),
        ),
        migrations.AddField(
            model_name="sitemappage",
            name="links_digest",
            field=models.TextField(db_default=""),
        ),
        migrations.AddField(
            model_name="sitemappage",
            name="requests",
            field=models.SmallIntegerField(db_default=1),
        ),
    ]
