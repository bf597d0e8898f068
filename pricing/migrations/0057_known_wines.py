"""Lets a private bottle name the wine of the catalogue that it is."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0056_bot_key"),
    ]

    operations = [
        migrations.AddField("followedbottle", "known_wine_id", models.TextField(blank=True, db_default="", default="")),
    ]
