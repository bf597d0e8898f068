"""Removes the model that FrozenPrice has replaced."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("cellars", "0022_fifth_release")]

    # Remove after 0.5.0, in a new migration: the table cellars_nightprice, whose old rows 0.4.0 deletes each night.
    operations = [migrations.SeparateDatabaseAndState(state_operations=[migrations.DeleteModel("NightPrice")])]
