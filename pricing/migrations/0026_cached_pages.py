from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0025_price_band_index")]

    operations = [
        migrations.AddField(
            model_name="pricesource",
            name="cached_pages",
            field=models.BinaryField(db_default=b"", default=b"", help_text="Used if the shop reports no change."),
        ),
    ]
