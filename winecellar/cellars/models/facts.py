"""Caches what is known about bottles and notes, so that SQL can search, filter and sort them. See matching/facts.py."""

from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.search import SearchVectorField
from django.db import models
from django.db.models import Q

from pricing.models import Wine
from winecellar.cellars.models.cellars import Bottle, Cellar, Consumption


class RowFacts(models.Model):
    """The facts of a row of bottles, or of an entry of the diary: from its owner, its wine and its name."""

    class Kind(models.TextChoices):
        BOTTLE = "bottle"
        NOTE = "note"  # without a bottle
        ENTRY = "entry"  # of a bottle, whose facts it repeats beside its own note

    id = models.BigIntegerField(primary_key=True, help_text="The ID of the bottles, or the negated ID of the entry.")
    kind = models.TextField(choices=Kind)
    cellar = models.ForeignKey(Cellar, models.CASCADE, related_name="facts", db_constraint=False, db_index=False)
    # The migration adds the constraints of these two, with ON DELETE CASCADE.
    bottle = models.OneToOneField(Bottle, models.CASCADE, null=True, related_name="facts", db_constraint=False)
    entry = models.OneToOneField(Consumption, models.CASCADE, null=True, related_name="facts", db_constraint=False)
    version = models.TextField(help_text="Of the rules that made these facts.")
    wine = models.ForeignKey(
        Wine,
        models.DO_NOTHING,
        null=True,
        related_name="+",
        db_constraint=False,
        db_index=False,
        help_text="Its wine, or another vintage of it. It may have been merged since.",
    )
    name_tag = models.TextField(db_collation="C", help_text="Equal for names that have the same words.")
    colour = models.TextField()
    country = models.TextField()
    region = models.TextField()
    main_region = models.TextField(help_text="Bordeaux for Pauillac. The country if there is no region.")
    grapes = models.TextField()
    vintage = models.TextField(help_text="A year, NV, or empty.")
    drink_from = models.PositiveSmallIntegerField(null=True)
    drink_until = models.PositiveSmallIntegerField(null=True)
    is_suggested = models.BooleanField(help_text="Whether the drinking window is ours, not the owner's.")
    sort_name = models.TextField(db_collation="C")
    spellings = models.TextField(db_collation="C", help_text="The words to which a typo may be corrected.")
    words = SearchVectorField(help_text="As in a wine's search document, and marked, those of place, shop and notes.")
    # Only for notes without a bottle. They mean the same as in a Bottle.
    match_keys = ArrayField(models.BigIntegerField(), null=True)
    matched_version = models.IntegerField(null=True)

    class Meta:
        verbose_name_plural = "row facts"
        indexes = (
            models.Index(name="cellars_rowfacts_by_name", fields=["cellar", "name_tag"], include=["id", "version"]),
            models.Index(name="cellars_rowfacts_by_wine", fields=["wine", "cellar"], condition=Q(wine__isnull=False)),
            GinIndex(name="cellars_rowfacts_by_key", fields=["match_keys"], fastupdate=False, condition=Q(kind="note")),
            models.Index(name="cellars_rowfacts_by_matcher", fields=["matched_version"], condition=Q(kind="note")),
        )

    def __str__(self) -> str:
        return f"facts of {self.kind} {abs(self.pk)}"
