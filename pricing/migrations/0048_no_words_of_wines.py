"""Removes the words of wines from the model, and drops their index. Suggestions use search instead."""

from django.contrib.postgres.operations import RemoveIndexConcurrently
from django.db import migrations


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0047_any_offer")]

    operations = [
        RemoveIndexConcurrently("wine", "pricing_wine_by_words"),
        migrations.SeparateDatabaseAndState(state_operations=[migrations.RemoveField("wine", "words")]),
    ]
