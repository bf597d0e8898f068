"""Stores a step of a long import while a worker takes it, and its result until its user has seen that.

The migration adds the key's constraint with ON DELETE CASCADE.
"""

from django.conf import settings
from django.db import models


class ImportStep(models.Model):
    """What a user has asked for. A step that is short enough for its request is never saved."""

    class Kind(models.TextChoices):
        PREVIEW = "preview", "Reading your file"
        APPLY = "apply", "Importing your file"
        UNDO = "undo", "Undoing the import"
        PREVIEW_OWN = "preview own", "Reading your own cellar"
        BRING_OWN = "bring own", "Copying your own cellar"

    user = models.OneToOneField(
        settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="+", db_constraint=False
    )
    kind = models.TextField(choices=Kind)
    cellar_id = models.BigIntegerField(help_text="The cellar that the user was using.")
    import_id = models.BigIntegerField(
        null=True, help_text="The import that it is about, and then the one it has made."
    )
    file_name = models.TextField(blank=True)
    content = models.BinaryField(null=True, help_text="The file for a preview.")
    choices = models.JSONField(default=dict, help_text="The options of a preview, or what the user has accepted.")
    region = models.TextField(blank=True, help_text="The country for which its report writes dates and prices.")
    is_finished = models.BooleanField(default=False)
    error = models.TextField(blank=True)
    kept_rows = models.IntegerField(null=True, help_text="Those that an undo has left, since they were changed.")
    later_import_id = models.BigIntegerField(null=True, help_text="The import that has to be undone first.")
    created_at = models.DateTimeField()

    def __str__(self) -> str:
        return f"{self.kind} for user {self.user_id}"
