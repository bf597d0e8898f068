"""Notes since when a changed answer holds, and which files only repeat a list with other answers."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0099_missing_listings")]

    operations = [
        migrations.AddField("cataloguesettings", "answers_since", models.DateTimeField(editable=False, null=True)),
        migrations.AddField(
            "cataloguefile",
            "is_copy",
            models.BooleanField(
                db_default=False, default=False, help_text="It repeats an earlier file with an operator’s answers."
            ),
        ),
    ]
