"""Defines the ways to notify a person besides email: webhooks, chats, phones and a feed.

Addresses and secrets of channels are encrypted (security/encryption.py), and the feed's token is stored as a hash, so
that the database alone gives access to none of them.
"""

from __future__ import annotations

from django.conf import settings
from django.db import models
from django.db.models import Q
from django.db.models.functions import Now


class Channel(models.Model):
    """A webhook, chat or push service that gets a person's notifications, besides email.

    Switched off by its owner, after the response 410, or after too many failed notifications.
    """

    SWITCHED_OFF = "You switched it off."
    PAUSED = "Paused for your security. Turn it on if you added it."

    class Kind(models.TextChoices):
        WEBHOOK = "webhook", "Webhook"
        APPRISE = "apprise", "Chat or push service"

    user = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="channels")
    kind = models.CharField(max_length=10, choices=Kind)
    shown = models.CharField("address", max_length=120, help_text="The address without its secret parts.")
    sealed_address = models.TextField()
    sealed_secret = models.TextField(blank=True, help_text="The encrypted secret that signs webhooks.")
    sealed_old_secret = models.TextField(blank=True)
    old_secret_until = models.DateTimeField(
        null=True, help_text="Until then, notifications are signed with the old secret too."
    )
    created_at = models.DateTimeField(db_default=Now())
    last_delivery_at = models.DateTimeField(
        null=True, db_column="told_at", help_text="When it last accepted a notification."
    )
    retry_at = models.DateTimeField(null=True, help_text="The next attempt after a failure.")
    given_up = models.PositiveSmallIntegerField(
        "failed in a row", default=0, help_text="The last notifications that could not be delivered."
    )
    off_at = models.DateTimeField(null=True)
    off_because = models.CharField("turned off because", max_length=200, blank=True)

    class Meta:
        ordering = ("id",)
        indexes = (models.Index(name="alerts_channel_live", fields=["user"], condition=Q(off_at__isnull=True)),)
        constraints = (
            models.CheckConstraint(name="alerts_channel_off", condition=Q(off_at__isnull=True) ^ ~Q(off_because="")),
            models.CheckConstraint(
                name="alerts_channel_secret", condition=Q(kind="apprise", sealed_secret="") | ~Q(sealed_secret="")
            ),
            models.CheckConstraint(
                name="alerts_channel_old_secret",
                condition=Q(sealed_old_secret="", old_secret_until__isnull=True)
                | (~Q(sealed_old_secret="") & Q(old_secret_until__isnull=False)),
            ),
        )

    def __str__(self) -> str:
        return self.shown

    @property
    def switched_off_by_owner(self) -> bool:
        return self.off_because == self.SWITCHED_OFF

    @property
    def is_paused(self) -> bool:
        return self.off_because == self.PAUSED


class ChannelDelivery(models.Model):
    """A notification on a channel, once: the constraint ensures it. Without a notification it is a test."""

    class State(models.TextChoices):
        QUEUED = "queued", "sending"
        DELIVERED = "taken", "delivered"
        GIVEN_UP = "given_up", "not delivered"
        UNWANTED = "unwanted", "not sent, because it was no longer needed"

    channel = models.ForeignKey(Channel, on_delete=models.CASCADE, related_name="deliveries", db_index=False)
    notification = models.ForeignKey(
        "alerts.Notification", on_delete=models.CASCADE, null=True, related_name="channel_deliveries"
    )
    state = models.CharField(max_length=10, choices=State, default=State.QUEUED, db_default="queued")
    tries = models.PositiveSmallIntegerField(default=0, db_default=0)
    open_attempts = models.PositiveSmallIntegerField(
        default=0, db_default=0, help_text="The attempts whose outcome is not known."
    )
    stated = models.JSONField(
        null=True, help_text="What it says about the price. It stays the same while an attempt may have succeeded."
    )
    answer = models.CharField(max_length=120, blank=True, db_default="", help_text="The result of the last attempt.")
    created_at = models.DateTimeField(db_default=Now())
    settled_at = models.DateTimeField(null=True)

    class Meta:
        verbose_name_plural = "channel deliveries"
        constraints = (
            models.UniqueConstraint(name="alerts_channeldelivery_identity", fields=["channel", "notification"]),
            models.UniqueConstraint(
                name="alerts_channeldelivery_one_test",
                fields=["channel"],
                condition=Q(notification__isnull=True, state="queued"),
            ),
            models.CheckConstraint(
                name="alerts_channeldelivery_settled", condition=Q(state="queued") ^ Q(settled_at__isnull=False)
            ),
        )

    def __str__(self) -> str:
        return f"{self.channel_id} {self.notification_id}: {self.state}"

    @property
    def is_test(self) -> bool:
        return self.notification_id is None


class AtomFeed(models.Model):
    """A person's notifications as an Atom feed at a secret link."""

    user = models.OneToOneField(settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="atom_feed")
    token_sha256 = models.CharField(max_length=64, unique=True)
    created_at = models.DateTimeField()
    paused_at = models.DateTimeField(null=True, help_text="Since when it is off. Its owner can turn it on again.")

    def __str__(self) -> str:
        return f"feed of {self.user_id}"
