"""Stores the key that signs requests to shops."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0055_family_indexes"),
    ]

    operations = [
        migrations.CreateModel(
            name="BotKey",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("sealed", models.TextField()),
            ],
        ),
    ]
