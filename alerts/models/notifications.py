"""Defines the decisions about an alert, and the notifications that follow from them."""

from __future__ import annotations

from decimal import Decimal

from django.db import models
from django.db.models import Q
from django.db.models.functions import Now

from alerts.constants import ONLY_COUNTED
from alerts.models.alerts import Alert
from alerts.models.fields import OFFER_FACTS, money
from alerts.offer_facts import OfferFacts, marked
from pricing.constants import PRICE_CURRENCY
from pricing.models import Wine
from pricing.money.conversion import CurrencyAmount


class Decision(models.Model):
    """What matching decided about an alert for one event, and why. Append-only; shown on the alert's page."""

    class Outcome(models.TextChoices):
        EMAILED = "mailed", "emailed"
        NOT_EMAILED = "not_mailed", "no email"
        ARMED = "armed", "watching again"

    alert = models.ForeignKey(Alert, on_delete=models.CASCADE, related_name="decisions", db_index=False)
    event_id = models.TextField()
    outcome = models.CharField(max_length=12, choices=Outcome)
    reason = models.CharField(max_length=200, help_text="As shown to the owner of the alert.")
    price = money(null=True, help_text="In the currency of the alert. Empty without a price.")
    currency = models.TextField(
        blank=True, default="", db_default="", help_text="Set once its alert has changed its currency."
    )
    merchant_name = models.CharField(max_length=120, blank=True)
    offer = models.JSONField(null=True, help_text=OFFER_FACTS)
    wine = models.ForeignKey(
        Wine,
        on_delete=models.DO_NOTHING,
        null=True,
        related_name="+",
        db_constraint=False,
        db_index=False,
        help_text="The wine of the offer, if it is not that of the alert.",
    )
    decided_at = models.DateTimeField(db_default=Now())

    class Meta:
        ordering = ("-id",)
        constraints = (models.UniqueConstraint(name="alerts_decision_identity", fields=["alert", "event_id"]),)
        # The event history finds what was decided for an event.
        indexes = (models.Index(name="alerts_decision_event", fields=["event_id"]),)

    def __str__(self) -> str:
        return f"{self.alert_id} {self.event_id}: {self.outcome}"


class Notification(models.Model):
    """Notifies an alert's owner about one event, once: the unique constraint ensures it.

    Has everything that its email says. The price is checked again before the first attempt to send the email, and does
    not change while an attempt may have succeeded (deliver/price_check.py).
    """

    class State(models.TextChoices):
        QUEUED = "queued", "sending"
        SENT = "sent", "sent"
        UNWANTED = "unwanted", "not sent, because it was no longer needed"
        REFUSED = "refused", "not sent, because the address does not accept email"
        COLLECTED = "collected", "waiting for the next summary"

    alert = models.ForeignKey(Alert, on_delete=models.CASCADE, related_name="notifications", db_index=False)
    event_id = models.TextField()
    state = models.CharField(max_length=10, choices=State, default=State.QUEUED)
    currency = models.CharField(max_length=3, default=PRICE_CURRENCY, db_default=PRICE_CURRENCY)
    old_price = money(null=True)
    new_price = money()
    target = money(null=True, help_text="The target price at that time. Empty for alerts without one.")
    reason = models.CharField(
        max_length=200, blank=True, db_default="", help_text="As shown to the owner of the alert."
    )
    merchant_name = models.CharField(max_length=120)
    offer = models.JSONField(null=True, help_text=OFFER_FACTS)
    vintage = models.ForeignKey(
        Wine,
        on_delete=models.DO_NOTHING,
        null=True,
        related_name="+",
        db_constraint=False,
        db_index=False,
        help_text="The wine of the offer, if it is another vintage than that of the alert.",
    )
    is_found_wine = models.BooleanField(
        default=False, db_default=False, help_text="Whether it is about its wine alone, which has an AlertMatch."
    )
    more_wines = models.IntegerField(
        default=0, db_default=0, help_text="How many wines were found together with it, and have no notification."
    )
    other_wines = models.IntegerField(default=0, db_default=0, help_text="How many other wines its report has.")
    wine_groups = models.JSONField(
        null=True, help_text="Its alert’s wines in the report, if that has several alerts and more wines than it names."
    )
    report_after = models.DateTimeField(null=True, help_text="Set while it waits for its report.")
    awaited_merchant_id = models.TextField(
        blank=True, default="", db_default="", help_text="The merchant for whose whole list the report waits."
    )
    # Its alert's owner and its wine when it was created, by which an index sorts the waiting ones. Old rows lack them.
    sort_owner_id = models.BigIntegerField(default=0, db_default=0)
    sort_wine_id = models.TextField(blank=True, default="", db_default="")
    occurred_at = models.DateTimeField()
    created_at = models.DateTimeField(db_default=Now())
    open_attempts = models.PositiveSmallIntegerField(
        default=0, db_default=0, help_text="The attempts to send the email whose outcome is not known."
    )
    # The alert before this notification, to which it returns if nothing is sent.
    was_fired = models.BooleanField(
        default=False,
        db_default=False,
        help_text="Whether the alert was met already, and the price has fallen further.",
    )
    previous_price = money(null=True, help_text="The price of the notification before.")
    previous_at = models.DateTimeField(null=True, help_text="The time of the notification before.")
    withdrawn = models.BooleanField(
        default=False, db_default=False, help_text="Whether nothing was sent, because the price had changed."
    )
    is_outdated = models.BooleanField(
        default=False, db_default=False, help_text="Whether an edit of its alert has taken it back."
    )
    unsent_reason = models.CharField(
        max_length=200, blank=True, db_default="", help_text="Why there was no email, if the price had changed."
    )
    settled_at = models.DateTimeField(null=True)
    is_only_stored = models.BooleanField(null=True, help_text="Whether the site had no provider to send its email.")
    read_at = models.DateTimeField(null=True, help_text="When the recipient marked it as read.")

    class Meta:
        ordering = ("-id",)
        indexes = (
            # Pages show the number of unread notifications.
            models.Index(name="alerts_notification_unread", fields=["alert"], condition=Q(read_at=None)),
            # The daily job finds the news that a summary names or counts.
            models.Index(
                name="alerts_notification_summary",
                fields=["alert"],
                condition=Q(state="collected") | Q(unsent_reason=ONLY_COUNTED),
            ),
            # An edit deletes those of its alert that wait for a report.
            models.Index(name="alerts_notification_waiting", fields=["alert"], condition=Q(report_after__isnull=False)),
            # Reports find the alerts that are due, and then take each owner's wines in order (report/store.py).
            models.Index(
                name="alerts_notification_due",
                fields=["awaited_merchant_id", "alert", "report_after"],
                condition=Q(report_after__isnull=False),
            ),
            models.Index(
                name="alerts_notification_sorted",
                fields=["awaited_merchant_id", "sort_owner_id", "sort_wine_id"],
                condition=Q(report_after__isnull=False),
            ),
        )
        constraints = (
            models.UniqueConstraint(name="alerts_notification_identity", fields=["alert", "event_id"]),
            models.CheckConstraint(
                name="alerts_notification_settled", condition=Q(state="queued") ^ Q(settled_at__isnull=False)
            ),
        )

    def __str__(self) -> str:
        return f"{self.alert_id} {self.event_id}: {self.state}"

    @property
    def wine_id(self) -> str:
        wine_id = self.vintage_id or self.alert.wine_id
        assert wine_id is not None, "that of a search names its wine"
        return wine_id

    @property
    def current_wine_id(self) -> str:
        """Returns the ID of its wine, or of the wine that this was merged into."""
        return (self.vintage.merged_into_id if self.vintage else None) or self.wine_id

    @property
    def wine(self) -> Wine:
        wine = self.vintage or self.alert.wine
        assert wine is not None
        return wine

    @property
    def facts(self) -> OfferFacts:
        return OfferFacts.from_json(self.offer)

    @property
    def price(self) -> Decimal:
        """Returns the new price, with the merchant's own amount if it is converted."""
        return marked(self.new_price, self.facts.original)

    @property
    def stated_previous_price(self) -> CurrencyAmount | None:
        """Returns the price of the notification before, as its shop stated it."""
        if self.previous_price is None:
            return None
        return self.facts.last_original or CurrencyAmount(self.previous_price, self.currency)
