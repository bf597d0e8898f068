"""Defines the bottles that users follow on shops' pages, and the operator's decisions about these shops."""

from __future__ import annotations

from django.conf import settings
from django.db import models
from django.db.models import Q


class PageHost(models.Model):
    """A site whose pages users have pasted."""

    class Decision(models.TextChoices):
        NONE = "", "Private"
        TRUSTED = "trusted", "Trusted"
        BLOCKED = "blocked", "Blocked"

    host = models.TextField(unique=True, help_text="Without “www.”.")
    website = models.TextField()
    decision = models.CharField(max_length=10, choices=Decision, blank=True)
    requests = models.PositiveIntegerField("pages pasted", default=0)
    asked_at = models.DateTimeField("last pasted")

    class Meta:
        verbose_name = "requested shop"

    def __str__(self) -> str:
        return self.host


class FollowedBottle(models.Model):
    """The variant on a page that one user follows.

    Its price goes either to a wine that only this user sees, or to a listing of the shop, which is public.
    """

    # The migration adds the constraint itself, with ON DELETE CASCADE.
    user = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="+", db_constraint=False)
    source = models.ForeignKey("pricing.PriceSource", on_delete=models.CASCADE, related_name="bottles")
    host = models.ForeignKey(PageHost, on_delete=models.PROTECT, related_name="bottles")
    pin = models.JSONField(help_text="The page when the user confirmed it, and the variant that they chose.")
    details = models.JSONField(help_text="The wine, its size, and the terms and currency of its price, as confirmed.")
    private_wine = models.ForeignKey("pricing.Wine", on_delete=models.PROTECT, null=True, related_name="+")
    listing_id = models.TextField(blank=True, help_text="The source ID of the public listing.")
    known_wine_id = models.TextField(
        blank=True, default="", db_default="", help_text="The public wine that a private one was last found to be."
    )
    wants_other_shops = models.BooleanField(
        default=False, help_text="The user gets an alert for the public wine too, as soon as there is one."
    )
    created_at = models.DateTimeField()
    missing_since = models.DateTimeField(null=True)
    missing_reason = models.TextField(blank=True)
    missing_emailed_at = models.DateTimeField(null=True)

    class Meta:
        constraints = (
            models.CheckConstraint(
                name="pricing_followedbottle_private_or_public",
                condition=Q(private_wine__isnull=False, listing_id="") | Q(private_wine=None) & ~Q(listing_id=""),
            ),
        )

    def __str__(self) -> str:
        return f"bottle {self.pk} on page {self.source_id}"
