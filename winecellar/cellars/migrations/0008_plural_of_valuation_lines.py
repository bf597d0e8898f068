from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0007_converted_values"),
    ]

    operations = [
        migrations.AlterModelOptions(
            name="valuationlines",
            options={"verbose_name_plural": "valuation lines"},
        ),
    ]
