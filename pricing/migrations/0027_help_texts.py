"""Updates help texts. Changes no table."""

from django.db import migrations, models

from jobs.lib.migrations import TextChanges


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0026_cached_pages"),
    ]

    operations = [
        TextChanges(
            [
                migrations.AlterField(
                    model_name="fetchhost",
                    name="failures",
                    field=models.PositiveIntegerField(help_text="The number of consecutive failures."),
                ),
                migrations.AlterField(
                    model_name="fetchhost",
                    name="robots",
                    field=models.TextField(
                        blank=True, db_default="", help_text="The contents of the host's robots.txt."
                    ),
                ),
                migrations.AlterField(
                    model_name="listing",
                    name="category",
                    field=models.CharField(
                        blank=True,
                        db_default="",
                        help_text="The product's type and origin, according to the merchant.",
                        max_length=500,
                    ),
                ),
                migrations.AlterField(
                    model_name="listing",
                    name="counted_at",
                    field=models.DateTimeField(
                        editable=False, help_text="When the merchant first sent this number of bottles.", null=True
                    ),
                ),
                migrations.AlterField(
                    model_name="listing",
                    name="missing_since",
                    field=models.DateTimeField(
                        editable=False,
                        help_text="When it disappeared from a followed shop. "
                        "The offer ends if it is still missing at the next check.",
                        null=True,
                    ),
                ),
                migrations.AlterField(
                    model_name="listing",
                    name="set_aside_at",
                    field=models.DateTimeField(
                        blank=True, help_text="When the product was marked as one that we do not list.", null=True
                    ),
                ),
                migrations.AlterField(
                    model_name="merchant",
                    name="adds_wines",
                    field=models.BooleanField(
                        db_default=False,
                        help_text="Adds wines whose producer, name, vintage and size are clear. "
                        "Non-wine products are set aside.",
                        verbose_name="add the merchant's wines to the catalogue",
                    ),
                ),
                migrations.AlterField(
                    model_name="offer",
                    name="withdrawn_at",
                    field=models.DateTimeField(
                        blank=True,
                        help_text="When the wine went out of stock. The offer keeps its last price.",
                        null=True,
                    ),
                ),
                migrations.AlterField(
                    model_name="picture",
                    name="hash",
                    field=models.CharField(
                        help_text="The hash of the merchant's original file.",
                        max_length=32,
                        primary_key=True,
                        serialize=False,
                    ),
                ),
                migrations.AlterField(
                    model_name="picture",
                    name="unused_since",
                    field=models.DateTimeField(help_text="When the picture was found to be unused.", null=True),
                ),
                migrations.AlterField(
                    model_name="picture",
                    name="width",
                    field=models.PositiveSmallIntegerField(
                        help_text="The width of the large picture. The small ones have the same proportions."
                    ),
                ),
                migrations.AlterField(
                    model_name="pricesource",
                    name="due_at",
                    field=models.DateTimeField(
                        editable=False,
                        help_text="When the next check is due, or when a queued check times out.",
                        null=True,
                    ),
                ),
                migrations.AlterField(
                    model_name="pricesource",
                    name="failures",
                    field=models.PositiveSmallIntegerField(
                        db_default=0, default=0, editable=False, help_text="The number of consecutive failures."
                    ),
                ),
                migrations.AlterField(
                    model_name="pricesource",
                    name="forbidden_since",
                    field=models.DateTimeField(
                        editable=False, help_text="When the site’s robots.txt started to block us.", null=True
                    ),
                ),
                migrations.AlterField(
                    model_name="wine",
                    name="retired_at",
                    field=models.DateTimeField(
                        blank=True,
                        help_text="When the wine was removed from the catalogue. "
                        "Merchants get an error if they send a price for it.",
                        null=True,
                    ),
                ),
                migrations.AlterField(
                    model_name="winedocument",
                    name="price_band",
                    field=models.PositiveSmallIntegerField(
                        db_default=17, editable=False, help_text="The price range, for sorting. A trigger updates it."
                    ),
                ),
                migrations.AlterField(
                    model_name="winepicture",
                    name="due_at",
                    field=models.DateTimeField(
                        help_text="When the next download is due, or when a queued download times out."
                    ),
                ),
                migrations.AlterField(
                    model_name="winepicture",
                    name="etag",
                    field=models.TextField(
                        blank=True, db_default="", help_text="The last ETag, for conditional requests."
                    ),
                ),
                migrations.AlterField(
                    model_name="winepicture",
                    name="failures",
                    field=models.PositiveSmallIntegerField(
                        db_default=0, help_text="The number of consecutive failures."
                    ),
                ),
            ]
        )
    ]
