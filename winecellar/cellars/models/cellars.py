"""Stores cellars with their bottles, consumptions and imports.

Each bottle has its owner's description of the wine, and a link to the catalogue's wine if we know it.
"""

import hashlib
from typing import Any

from django.conf import settings
from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.core.serializers.json import DjangoJSONEncoder
from django.db import models
from django.db.models import F, Q
from django.db.models.functions import Now

from pricing.models import PRICE_DECIMALS, PRICE_DIGITS, Wine
from pricing.names.display_names import with_producer
from pricing.names.listed import MatchedBy
from winecellar.cellars.bottle_fields import MAX_LENGTHS, MAX_NOTE_LENGTH
from winecellar.cellars.bottle_names import describe_place, name_with_vintage, vintage_label
from winecellar.cellars.models.household import Author
from winecellar.cellars.note_fields import MAX_SOURCE_KEY_LENGTH, format_verdict


class Cellar(models.Model):
    """A user's cellar, and how it is valued. Others can share it (household/)."""

    owner = models.OneToOneField(
        settings.AUTH_USER_MODEL,
        on_delete=models.CASCADE,
        null=True,
        related_name="cellar",
        help_text="Empty if the owner erased their account, and the member who took over owns another cellar.",
    )
    currency = models.CharField(max_length=3, default="USD", help_text="The currency of its value.")
    scales_by_size = models.BooleanField(
        "value other sizes by their volume",
        default=True,
        help_text="For example, a magnum counts as two 750 ml bottles.",
    )
    drink_reminder = models.BooleanField(db_default=False, help_text="Adds “Drink next” to the weekly email.")
    created_at = models.DateTimeField(db_default=Now())
    # Not columns: they describe the user for whom selectors loaded a shared cellar.
    author_id: int | None = None
    own_cellar_id: int | None = None
    has_departure_notice: bool = False

    class Meta:
        constraints = (
            models.CheckConstraint(name="cellars_cellar_currency", condition=Q(currency__regex="^[A-Z]{3}$")),
        )

    def __str__(self) -> str:
        return f"cellar of {self.owner_id}"

    @property
    def preview_cellar_id(self) -> int:
        """Returns where the user's unconfirmed file is kept: in their own cellar, so that it stays private."""
        return self.own_cellar_id or self.pk


def author_field() -> "models.ForeignKey[Author | None, Author | None]":
    """Returns the key to who added a row, or wrote its note and rating. It is empty until a cellar is shared.

    From then on, an empty key stands for an erased account, or for a stored row of which nobody can tell.
    It has no constraint: stored rows can have the key of an erased author, which finds no name.
    """
    return models.ForeignKey(
        Author, on_delete=models.SET_NULL, null=True, blank=True, related_name="+", db_constraint=False, db_index=False
    )


def optional_text(max_length: int, **options: Any) -> "models.CharField[str, str]":
    return models.CharField(max_length=max_length, blank=True, db_default="", default="", **options)


class Import(models.Model):
    """An uploaded file of bottles. Its content is kept until the user confirms or discards the preview."""

    class State(models.TextChoices):
        PREVIEW = "preview", "Not imported yet"
        APPLIED = "applied", "Imported"
        UNDONE = "undone", "Undone"

    cellar = models.ForeignKey(Cellar, on_delete=models.CASCADE, related_name="imports")
    state = models.CharField(max_length=10, choices=State, default=State.PREVIEW)
    file_name = models.CharField(max_length=200)
    added_by = author_field()
    content = models.BinaryField(null=True)
    decimal_sign = models.CharField(max_length=1, blank=True, help_text="Chosen by the owner. Empty to detect it.")
    date_order = models.CharField(max_length=3, blank=True, db_default="", help_text="mdy or dmy. Empty to detect it.")
    encoding = models.CharField(max_length=20, blank=True, db_default="", help_text="Empty to detect it.")
    choices = models.JSONField(db_default={}, help_text="The columns and other details that the owner has chosen.")
    links = models.JSONField(default=list, help_text="The matched wines, as shown in the preview.")
    guesses = models.JSONField(db_default=[], help_text="Probable matches, which the owner can accept.")
    report = models.JSONField(default=dict, help_text="The number of rows by result, and the first rejected rows.")
    replaced = models.JSONField(
        db_default=[], encoder=DjangoJSONEncoder, help_text="The former values of changed bottles, for undoing."
    )
    refreshed = models.JSONField(
        db_default=[], encoder=DjangoJSONEncoder, help_text="The market values and grapes that it gave older bottles."
    )
    notes = models.JSONField(db_default=[], help_text="The entries to which it wrote notes, for undoing.")
    created_at = models.DateTimeField(db_default=Now())
    applied_at = models.DateTimeField(null=True)
    undone_at = models.DateTimeField(null=True)

    class Meta:
        ordering = ("-id",)
        indexes = (
            models.Index(name="cellars_import_added_by", fields=["added_by"], condition=Q(added_by__isnull=False)),
        )
        constraints = (
            models.CheckConstraint(
                name="cellars_import_state",
                condition=Q(state="preview", content__isnull=False, applied_at__isnull=True, undone_at__isnull=True)
                | Q(state="applied", content__isnull=True, applied_at__isnull=False, undone_at__isnull=True)
                | Q(state="undone", content__isnull=True, applied_at__isnull=False, undone_at__isnull=False),
            ),
        )

    def __str__(self) -> str:
        return f"{self.file_name}: {self.get_state_display()}"


class Bottle(models.Model):
    """Equal bottles of one purchase in one place. The row stays when none are left. See bottle_fields.py."""

    cellar = models.ForeignKey(Cellar, on_delete=models.CASCADE, related_name="bottles")
    wine = models.ForeignKey(
        Wine, on_delete=models.PROTECT, null=True, blank=True, related_name="bottles", db_index=False
    )
    linked_by = models.CharField(max_length=10, blank=True, choices=[(by.value, by.value) for by in MatchedBy])
    wants_wine = models.BooleanField(
        null=True, help_text="False if the owner has chosen no wine. Null if that was not recorded."
    )
    guess = models.ForeignKey(
        Wine,
        on_delete=models.SET_NULL,
        null=True,
        blank=True,
        related_name="+",
        db_constraint=False,
        db_index=False,
        help_text="The wine that we ask the owner about.",
    )
    relative = models.ForeignKey(
        Wine,
        on_delete=models.SET_NULL,
        null=True,
        blank=True,
        related_name="+",
        db_constraint=False,
        db_index=False,
        help_text="A wine that the owner has chosen in any vintage. Matching looks for the bottles in its family.",
    )
    doubts_relative = models.BooleanField(
        db_default=False, default=False, help_text="They had the price of `relative`, so we ask the owner about it."
    )
    merged_from = models.TextField(
        blank=True, default="", db_default="", help_text="The ID of its wine or relative before a merge, for an undo."
    )
    declined_wines = ArrayField(models.TextField(), db_default=[], help_text="The IDs of guesses that were wrong.")
    family_id = models.UUIDField(
        null=True, help_text="That of their other vintages, for bottles without a wine or with a `relative`."
    )
    match_keys = ArrayField(
        models.BigIntegerField(), db_default=[], help_text="The matcher's keys of the wines that it still looks for."
    )
    matched_version = models.IntegerField(db_default=0, help_text="Of the matcher that has seen it. 0: it is due.")
    name = models.CharField(max_length=MAX_LENGTHS["name"])
    producer = models.CharField(max_length=MAX_LENGTHS["producer"], blank=True)
    vintage = models.PositiveSmallIntegerField(null=True, blank=True)
    non_vintage = models.BooleanField(default=False, help_text="A non-vintage wine (NV).")
    size_ml = models.PositiveIntegerField(default=750)
    colour = models.CharField(max_length=10, blank=True, choices=Wine.Colour)
    is_spirit = models.BooleanField(
        db_default=False, default=False, help_text="Its file called it a spirit. With a colour, it is a wine anyway."
    )
    country = models.CharField(max_length=MAX_LENGTHS["country"], blank=True)
    region = models.CharField(max_length=MAX_LENGTHS["region"], blank=True)
    grapes = models.CharField(max_length=MAX_LENGTHS["grapes"], blank=True, db_default="", default="")
    quantity = models.PositiveIntegerField()
    on_order = models.PositiveIntegerField(db_default=0, help_text="Bottles that are not delivered yet.")
    paid = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS, null=True, blank=True)
    paid_currency = models.CharField(max_length=3, blank=True)
    purchased_on = models.DateField(null=True, blank=True)
    store = models.CharField(max_length=MAX_LENGTHS["store"], blank=True)
    location = models.CharField(max_length=MAX_LENGTHS["location"], blank=True)
    bin = models.CharField(max_length=MAX_LENGTHS["bin"], blank=True)
    drink_from = models.PositiveSmallIntegerField(null=True, blank=True)
    drink_until = models.PositiveSmallIntegerField(null=True, blank=True)
    note = models.CharField(max_length=MAX_NOTE_LENGTH, blank=True)
    rating = models.PositiveSmallIntegerField(null=True, blank=True, help_text="Out of 100. Typed ones become notes.")
    rated_at = models.DateTimeField(null=True, blank=True, help_text="The rating is this old, or older.")
    author = author_field()
    own_value = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS, null=True, blank=True)
    own_currency = models.CharField(max_length=3, blank=True)
    imported_value = models.DecimalField(
        max_digits=PRICE_DIGITS,
        decimal_places=PRICE_DECIMALS,
        null=True,
        blank=True,
        help_text="The market value of one bottle according to an imported file.",
    )
    imported_currency = models.CharField(max_length=3, blank=True, db_default="", default="")
    imported_value_on = models.DateField(null=True, blank=True)
    keys = ArrayField(models.TextField(), default=list, help_text="The names of these bottles in imported files.")
    source_wine = models.CharField(
        max_length=MAX_LENGTHS["source_wine"], blank=True, help_text="The ID of the wine in the imported file."
    )
    file_values = models.JSONField(
        null=True,
        blank=True,
        encoder=DjangoJSONEncoder,
        help_text="What a file said in the fields that the owner has changed since. Null if that was not recorded.",
    )
    imported_by = models.ForeignKey(Import, on_delete=models.SET_NULL, null=True, blank=True, related_name="bottles")
    added_by = author_field()
    created_at = models.DateTimeField(db_default=Now())
    changed_at = models.DateTimeField(null=True, help_text="When its owner last changed it.")

    class Meta:
        ordering = ("name", "vintage", "size_ml", "id")
        # For deleting wines. The foreign key has no index of its own, since Django would add a second one for LIKE.
        indexes = (
            models.Index(name="cellars_bottle_of_wine", fields=["wine"], condition=Q(wine__isnull=False)),
            # For the nightly valuation, which needs the countries of each wine's owners.
            models.Index(
                name="cellars_bottle_held", fields=["wine", "cellar"], condition=Q(wine__isnull=False, quantity__gt=0)
            ),
            models.Index(name="cellars_bottle_of_author", fields=["author"], condition=Q(author__isnull=False)),
            models.Index(name="cellars_bottle_added_by", fields=["added_by"], condition=Q(added_by__isnull=False)),
            # For the bottles that a new wine may be. With `fastupdate`, each of its keys would scan a pending list.
            GinIndex(name="cellars_bottle_by_key", fields=["match_keys"], fastupdate=False),
            # For the bottles that another vintage describes.
            models.Index(name="cellars_bottle_of_family", fields=["family_id"], condition=Q(family_id__isnull=False)),
            models.Index(name="cellars_bottle_of_relative", fields=["relative"], condition=Q(relative__isnull=False)),
            # For the job `match-bottles`.
            models.Index(name="cellars_bottle_by_matcher", fields=["matched_version"]),
        )
        constraints = (
            models.CheckConstraint(
                name="cellars_bottle_linked",
                condition=(Q(wine__isnull=True) & Q(linked_by="")) | (Q(wine__isnull=False) & ~Q(linked_by="")),
            ),
            models.CheckConstraint(
                name="cellars_bottle_paid",
                condition=Q(paid__isnull=True, paid_currency="") | Q(paid__gt=0, paid_currency__regex="^[A-Z]{3}$"),
            ),
            models.CheckConstraint(
                name="cellars_bottle_own_value",
                condition=Q(own_value__isnull=True, own_currency="")
                | Q(own_value__gt=0, own_currency__regex="^[A-Z]{3}$"),
            ),
            models.CheckConstraint(
                name="cellars_bottle_imported_value",
                condition=Q(imported_value__isnull=True, imported_currency="", imported_value_on__isnull=True)
                | Q(
                    imported_value__isnull=False,
                    imported_value__gt=0,
                    imported_currency__regex="^[A-Z]{3}$",
                    imported_value_on__isnull=False,
                ),
            ),
            models.CheckConstraint(name="cellars_bottle_size", condition=Q(size_ml__gte=50, size_ml__lte=30_000)),
            models.CheckConstraint(
                name="cellars_bottle_vintage", condition=Q(vintage__isnull=True) | Q(non_vintage=False)
            ),
            models.CheckConstraint(
                name="cellars_bottle_window",
                condition=Q(drink_from__isnull=True)
                | Q(drink_until__isnull=True)
                | Q(drink_until__gte=F("drink_from")),
            ),
        )

    def __str__(self) -> str:
        return self.full_name

    @property
    def version(self) -> str:
        """Returns a text that differs after each change by a user."""
        return self.changed_at.isoformat() if self.changed_at else ""

    @property
    def vintage_label(self) -> str:
        return vintage_label(self.vintage, non_vintage=self.non_vintage)

    @property
    def place(self) -> str:
        return describe_place(self.location, self.bin)

    @property
    def full_name(self) -> str:
        return name_with_vintage(with_producer(self.name, self.producer), self.vintage, non_vintage=self.non_vintage)


class Consumption(models.Model):
    """An entry of the diary: bottles that left the cellar, or a note without a bottle, which names its wine itself.

    Only its author changes its rating and note.
    """

    class How(models.TextChoices):
        DRUNK = "drunk", "Drunk"
        GIVEN = "given", "Given away"
        SOLD = "sold", "Sold"
        LOST = "lost", "Broken, corked or lost"

    # The migration adds the constraint, with ON DELETE CASCADE.
    cellar = models.ForeignKey(
        Cellar, on_delete=models.CASCADE, related_name="entries", db_constraint=False, db_index=False
    )
    bottle = models.ForeignKey(Bottle, on_delete=models.CASCADE, null=True, blank=True, related_name="consumptions")
    quantity = models.PositiveIntegerField()
    how = models.CharField(max_length=10, choices=How, default=How.DRUNK)
    on = models.DateField(null=True, blank=True, help_text="Only a note without a bottle can lack it.")
    rating = models.PositiveSmallIntegerField(null=True, blank=True, help_text="Out of 100.")
    in_stars = models.BooleanField(db_default=False, default=False, help_text="The rating was given in stars.")
    liked = models.BooleanField(null=True, blank=True, help_text="According to an imported file, if it says.")
    is_flawed = models.BooleanField(db_default=False, default=False, help_text="According to an imported file.")
    note = models.CharField(max_length=MAX_NOTE_LENGTH, blank=True)
    author = author_field()
    source_key = optional_text(MAX_SOURCE_KEY_LENGTH, help_text="The name of the note in an imported file.")
    # The wine of a note without a bottle.
    name = optional_text(MAX_LENGTHS["name"])
    producer = optional_text(MAX_LENGTHS["producer"])
    vintage = models.PositiveSmallIntegerField(null=True, blank=True)
    non_vintage = models.BooleanField(db_default=False, default=False)
    colour = optional_text(10, choices=Wine.Colour)
    country = optional_text(MAX_LENGTHS["country"])
    region = optional_text(MAX_LENGTHS["region"])
    created_at = models.DateTimeField(db_default=Now())

    class Meta:
        ordering = (F("on").desc(nulls_last=True), "-id")
        indexes = (
            models.Index(name="cellars_consumption_of_author", fields=["author"], condition=Q(author__isnull=False)),
            models.Index(name="cellars_consumption_of_cellar", fields=["cellar"]),
        )
        constraints = (
            models.CheckConstraint(name="cellars_consumption_quantity", condition=Q(quantity__gt=0)),
            models.CheckConstraint(
                name="cellars_consumption_bottle_or_name",
                condition=Q(bottle__isnull=False, on__isnull=False, name="")
                | (Q(bottle__isnull=True, cellar__isnull=False) & ~Q(name="")),
            ),
            # Notes without an author are not compared here, since those of erased members may share a key.
            models.UniqueConstraint(
                name="cellars_consumption_source", fields=["author", "source_key"], condition=~Q(source_key="")
            ),
        )

    def __str__(self) -> str:
        return f"{self.quantity} of {self.bottle_id}: {self.how}" if self.bottle_id else f"note on {self.name}"

    @property
    def version(self) -> str:
        """Returns a text that differs after each change of the date, rating or note. Imports store it."""
        return hashlib.sha256(f"{self.on} {self.rating} {self.note}".encode()).hexdigest()

    @property
    def edit_version(self) -> str:
        """Returns a text that also differs after a change of any other field of its form."""
        wine = (self.name, self.producer, self.vintage, self.non_vintage, self.colour)
        return hashlib.sha256(repr((self.version, self.quantity, self.how, wine)).encode()).hexdigest()

    @property
    def subject(self) -> "Bottle | Consumption":
        """Returns the row that names the entry's wine: its bottle, or the entry itself."""
        return self.bottle or self

    @property
    def vintage_label(self) -> str:
        return vintage_label(self.subject.vintage, non_vintage=self.subject.non_vintage)

    @property
    def full_name(self) -> str:
        wine = self.subject
        return name_with_vintage(with_producer(wine.name, wine.producer), wine.vintage, non_vintage=wine.non_vintage)

    @property
    def verdict(self) -> str:
        return format_verdict(self.rating, in_stars=self.in_stars, liked=self.liked, is_flawed=self.is_flawed)
