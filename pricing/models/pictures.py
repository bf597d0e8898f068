"""Defines the pictures of bottles, and the hosts that they are fetched from."""

from __future__ import annotations

from django.db import models
from django.db.models import Q
from django.db.models.functions import Now


class Picture(models.Model):
    """A picture in the sizes that pages and emails need. Merchants who use the same file share one row."""

    hash = models.CharField(primary_key=True, max_length=32, help_text="The hash of the merchant's original file.")
    small = models.BinaryField(help_text="WebP, for lists.")
    large = models.BinaryField(help_text="WebP, for a wine's page.")
    email = models.BinaryField(help_text="JPEG, small. Some email programs do not show WebP.")
    width = models.PositiveSmallIntegerField(
        help_text="The width of the large picture. The small ones have the same proportions."
    )
    height = models.PositiveSmallIntegerField()
    created_at = models.DateTimeField(db_default=Now())
    unused_since = models.DateTimeField(null=True, help_text="When the picture was found to be unused.")

    class Meta:
        indexes = (
            models.Index(
                name="pricing_picture_unused", fields=["unused_since"], condition=Q(unused_since__isnull=False)
            ),
        )

    def __str__(self) -> str:
        return f"{self.hash}, {self.width} × {self.height}"


class WinePicture(models.Model):
    """The picture of a wine, and the merchant's URL that we fetch it from. A failed attempt keeps the old picture."""

    wine = models.OneToOneField("pricing.Wine", on_delete=models.CASCADE, primary_key=True, related_name="+")
    picture = models.ForeignKey(Picture, on_delete=models.PROTECT, null=True, related_name="wines")
    url = models.TextField()
    etag = models.TextField(blank=True, db_default="", help_text="The last ETag, for conditional requests.")
    last_modified = models.TextField(blank=True, db_default="")
    due_at = models.DateTimeField(help_text="When the next download is due, or when a queued download times out.")
    tried_at = models.DateTimeField(null=True)
    failures = models.PositiveSmallIntegerField(db_default=0, help_text="The number of consecutive failures.")
    error = models.TextField(blank=True, db_default="", help_text="Why the last attempt failed.")

    def __str__(self) -> str:
        return f"{self.wine_id}: {self.error or self.picture_id or 'not fetched yet'}"


class FetchHost(models.Model):
    """When the next request to a host may start. See pricing/fetching/hosts.py."""

    host = models.TextField(primary_key=True)
    free_at = models.DateTimeField(help_text="The end of the pause, or the latest end of the request in progress.")
    next_start_at = models.DateTimeField(help_text="The next start for a request that has to wait.")
    urgent_free_at = models.DateTimeField(null=True, help_text="The end of that pause if a product waits for the host.")
    failures = models.PositiveIntegerField(help_text="The number of consecutive failures.")
    refused_at = models.DateTimeField(null=True, help_text="When it asked us to wait, if that is its last answer.")
    is_shopify = models.BooleanField(db_default=False, help_text="Whether it shares the pace of all Shopify shops.")
    robots = models.TextField(blank=True, db_default="", help_text="The contents of the host's robots.txt.")
    robots_at = models.DateTimeField(null=True, help_text="When we read its robots.txt.")
    day = models.DateField(null=True, help_text="The day of the last request that counts towards its budget (UTC).")
    requests = models.IntegerField(db_default=0, help_text="How many there were on that day.")

    def __str__(self) -> str:
        return self.host
