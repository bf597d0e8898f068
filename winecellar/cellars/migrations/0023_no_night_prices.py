"""Removes the model that FrozenPrice has replaced."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("cellars", "0022_fifth_release")]

    operations = [migrations.SeparateDatabaseAndState(state_operations=[migrations.DeleteModel("NightPrice")])]
