"""Adds to the results of tasks what the admin finds them by, and the permission to view them."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("jobs", "0026_loadable_dumps")]
    operations = [
        migrations.AddField(model_name="taskrecord", name="name", field=models.TextField(db_default="")),
        migrations.AddField(model_name="taskrecord", name="queue", field=models.TextField(db_default="")),
        migrations.AddField(model_name="taskrecord", name="run_after", field=models.DateTimeField(null=True)),
        migrations.AlterModelOptions(
            name="taskrecord", options={"default_permissions": ("view",), "verbose_name": "task"}
        ),
    ]
