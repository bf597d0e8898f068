"""Stores with a followed shop its last webhook that was about other prices than its list's."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0080_list_waits")]

    operations = [
        migrations.AddField("pricesource", "unused_webhook_at", models.DateTimeField(editable=False, null=True)),
        migrations.AddField(
            "pricesource", "unused_webhook_cause", models.TextField(blank=True, db_default="", editable=False)
        ),
        migrations.AddField("pricesource", "unused_webhook_asked_at", models.DateTimeField(editable=False, null=True)),
    ]
