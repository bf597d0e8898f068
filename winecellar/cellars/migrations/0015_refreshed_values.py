import django.core.serializers.json
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0014_bottle_facts"),
    ]

    operations = [
        migrations.AddField(
            model_name="import",
            name="refreshed",
            field=models.JSONField(db_default=[], encoder=django.core.serializers.json.DjangoJSONEncoder),
        ),
    ]
