"""Adds when an owner was told that none of the shops of an alert can be read."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("alerts", "0029_indexes_of_waiting_news"),
    ]

    operations = [
        migrations.AddField(
            model_name="alert",
            name="silence_emailed_at",
            field=models.DateTimeField(blank=True, null=True),
        ),
    ]
