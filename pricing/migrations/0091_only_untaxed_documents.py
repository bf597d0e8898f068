"""Lets a search document say that none of its prices includes tax. The job `search-documents` fills the column."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0090_uploads")]

    operations = [
        migrations.AddField(
            "winedocument",
            "is_only_untaxed",
            models.BooleanField(db_default=False, help_text="Duty or VAT comes on top of all its prices."),
        ),
    ]
