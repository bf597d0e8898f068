"""Adds the drafts and the changes of price lists, the names in their remarks, and the answers about their sheets."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0089_contradicted_lists")]

    operations = [
        migrations.AddField(model_name="cataloguefile", name="changes", field=models.JSONField(null=True)),
        migrations.AddField(model_name="cataloguefile", name="preview", field=models.JSONField(null=True)),
        migrations.AddField(
            model_name="catalogueremark",
            name="title",
            field=models.CharField(blank=True, db_default="", max_length=200),
        ),
        migrations.AddField(
            model_name="cataloguesettings",
            name="sheet_answers",
            field=models.JSONField(db_default={}, default=dict, editable=False),
        ),
    ]
