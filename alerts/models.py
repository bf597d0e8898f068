"""Stores alerts, the decisions about them, and how their owners are notified.

Addresses and secrets of channels are encrypted (security/encryption.py), and the feed's token is stored as a hash, so
that the database alone gives access to none of them.
"""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal
from typing import Any

from django.conf import settings
from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.search import SearchQueryField
from django.db import models
from django.db.models import Q
from django.db.models.functions import Now

from alerts.offer_facts import OfferFacts, marked
from alerts.saved_search import SavedSearch
from alerts.wishes import Wish
from pricing.constants import PRICE_CURRENCY
from pricing.models import Merchant, PriceSource, Wine
from pricing.models.fields import NATIVE_DIGITS, PRICE_DECIMALS, PRICE_DIGITS, terms_field
from pricing.search.syntax import without_operators
from pricing.shopper import Shopper

OFFER_FACTS = "The terms of the offer, and the merchant's own amount if the price is converted."
# In `Alert.vintage_name`. Older rows have the wine's name there, which means the same.
ANY_VINTAGE = "any"
HAS_SIMILAR_WINES = Q(similar_wine_ids__isnull=False)


class LiveAlerts(models.Manager["Alert"]):
    """Leaves out alerts that their owners deleted and may still restore."""

    def get_queryset(self) -> models.QuerySet[Alert]:
        return super().get_queryset().filter(deleted_at__isnull=True)


def money(**options: Any) -> models.DecimalField[Any, Any]:
    """Returns a field for an amount in an alert's currency."""
    return models.DecimalField(max_digits=NATIVE_DIGITS, decimal_places=PRICE_DECIMALS, **options)


class BaseMemory(models.Model):
    """What an alert remembers of a wine besides its state and its last email. decide/inputs.py explains it.

    `highest_price` has the noted price.
    """

    highest_price = money(
        null=True, blank=True, help_text="As the merchant stated it. Empty while it is the price of the last email."
    )
    highest_currency = models.CharField(max_length=3, blank=True, default="", db_default="")
    known_offer_id = models.TextField(blank=True, default="", db_default="")

    class Meta:
        abstract = True


class Alert(BaseMemory):
    """Notifies its owner of the wines that it watches. cover/wines.py says which, and decide/rules.py says when.

    An alert for a search has no wine. Amounts are in the alert's currency, which never changes.
    """

    class Kind(models.TextChoices):
        THRESHOLD = "threshold", "Target price or less"
        PERCENT = "percent", "Percentage below today’s price"
        LOW = "low", "New low"
        BACK = "back", "Back in stock"
        ANY = "any", "New wines and price drops"  # without a price

    class State(models.TextChoices):
        PENDING = "pending", "Checking"  # matching has not compared it with the current price yet
        ARMED = "armed", "Watching"  # waits until an offer meets it
        FIRED = "fired", "Met"  # an offer meets it, and its owner was notified; arms again when none does
        PAUSED = "paused", "Paused"

    user = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="alerts")
    wine = models.ForeignKey(Wine, on_delete=models.PROTECT, null=True, related_name="alerts", db_index=False)
    search = models.JSONField(null=True, blank=True, help_text="The words and filters of an alert without a wine.")
    wish = models.JSONField(null=True, blank=True, help_text="The one wine that a search waits for, by its name.")
    reads_operators = models.BooleanField(
        default=True, db_default=False, help_text="False for a search from before “or”, minus and ranges of years."
    )
    merchant = models.ForeignKey(
        Merchant, on_delete=models.PROTECT, null=True, blank=True, db_index=False, help_text="Empty for all merchants."
    )
    name = models.CharField(max_length=80, blank=True, db_default="", help_text="The name that its owner gave it.")
    kind = models.CharField(max_length=10, choices=Kind, default=Kind.THRESHOLD, db_default="threshold")
    currency = models.CharField(max_length=3, default=PRICE_CURRENCY, db_default=PRICE_CURRENCY)
    target = money(
        null=True, blank=True, help_text="The target price. For a percentage, it is calculated when the alert is saved."
    )
    percent = models.DecimalField(max_digits=4, decimal_places=1, null=True, blank=True)
    low_days = models.PositiveIntegerField(
        null=True, blank=True, help_text="The number of days of a new low. Empty for the lowest price ever."
    )
    includes_untaxed = models.BooleanField(
        default=False, db_default=False, help_text="Whether prices in bond, en primeur and without VAT count."
    )
    includes_cases = models.BooleanField(
        default=False, db_default=False, help_text="Whether cases count, by their price per bottle."
    )
    vintage_name = models.TextField(
        blank=True,
        default="",
        db_default="",
        help_text="Set for an alert for any vintage, and empty for others.",
    )
    similar_wine_ids = ArrayField(
        models.TextField(), null=True, blank=True, help_text="Other wines that its owner has ticked as the same."
    )
    state = models.CharField(max_length=10, choices=State, default=State.PENDING)
    snoozed_until = models.DateTimeField(null=True, blank=True)
    snoozed_until_rise = models.BooleanField(default=False, db_default=False)
    recheck_at = models.DateTimeField(null=True, blank=True, help_text="When news that was held back is checked again.")
    retirement_emailed_at = models.DateTimeField(
        null=True, blank=True, help_text="When we emailed the owner that the wine is no longer listed."
    )
    silence_emailed_at = models.DateTimeField(
        null=True, blank=True, help_text="When we last emailed the owner that we can read no prices for it."
    )
    expires_at = models.DateTimeField(null=True, blank=True)
    deleted_at = models.DateTimeField(null=True, blank=True, help_text="Deleted alerts can be restored for some days.")
    created_at = models.DateTimeField(db_default=Now())
    price_when_created = money(null=True)
    last_notified_price = money(null=True)
    last_notified_at = models.DateTimeField(null=True)
    matched_email_at = models.DateTimeField(null=True, blank=True, help_text="The last email that its matches know of.")

    objects = models.Manager()
    live = LiveAlerts()

    class Meta:
        ordering = ("-id",)
        indexes = (
            # Matching finds the alerts that a price may change.
            models.Index(
                name="alerts_alert_to_match",
                fields=["wine", "state", "currency", "target"],
                condition=~Q(state="paused") & Q(deleted_at__isnull=True),
            ),
            # Matching finds alerts without a target.
            models.Index(
                name="alerts_alert_without_target",
                fields=["wine", "merchant", "low_days"],
                condition=Q(target__isnull=True, deleted_at__isnull=True),
            ),
            # Matching finds the alerts for any vintage.
            models.Index(name="alerts_alert_any_vintage", fields=["wine"], condition=~Q(vintage_name="")),
            # Matching finds the alerts with similar wines, by these and by their own wine.
            GinIndex(name="alerts_alert_similar_wines", fields=["similar_wine_ids"], condition=HAS_SIMILAR_WINES),
            models.Index(name="alerts_alert_with_similar", fields=["wine"], condition=HAS_SIMILAR_WINES),
            # Matching finds the currencies in use.
            models.Index(name="alerts_alert_currency", fields=["currency"], condition=~Q(currency=PRICE_CURRENCY)),
            # Deleting a merchant looks for alerts that name it. Partial, since most name none.
            models.Index(name="alerts_alert_merchant", fields=["merchant"], condition=Q(merchant__isnull=False)),
            # The scheduled jobs find what is due.
            models.Index(
                name="alerts_alert_snoozed", fields=["snoozed_until"], condition=Q(snoozed_until__isnull=False)
            ),
            models.Index(name="alerts_alert_recheck", fields=["recheck_at"], condition=Q(recheck_at__isnull=False)),
            models.Index(name="alerts_alert_deleted", fields=["deleted_at"], condition=Q(deleted_at__isnull=False)),
        )
        constraints = (
            models.CheckConstraint(
                name="alerts_alert_has_condition",
                # A CHECK that evaluates to NULL passes, so each column that must be set is tested for NULL.
                condition=Q(kind="threshold", target__isnull=False, percent__isnull=True, low_days__isnull=True)
                | Q(kind="percent", target__isnull=False, percent__isnull=False, low_days__isnull=True)
                | Q(kind="low", target__isnull=True, percent__isnull=True)
                & (Q(low_days__isnull=True) | Q(low_days__gt=0))
                | Q(kind__in=["back", "any"], target__isnull=True, percent__isnull=True, low_days__isnull=True),
            ),
            models.CheckConstraint(
                name="alerts_alert_wine_or_search",
                condition=Q(wine__isnull=False, search__isnull=True)
                | Q(wine__isnull=True, search__isnull=False, kind__in=["threshold", "any"]),
            ),
            models.CheckConstraint(name="alerts_alert_target", condition=Q(target__gt=0)),
            models.CheckConstraint(name="alerts_alert_percent", condition=Q(percent__gt=0, percent__lt=100)),
            models.CheckConstraint(name="alerts_alert_currency_code", condition=Q(currency__regex=r"^[A-Z]{3}$")),
            models.CheckConstraint(
                # A “back in stock” alert on a wine that is in stock begins as fired, without a notification.
                name="alerts_alert_fired_means_notified",
                condition=~Q(state="fired")
                | Q(kind="back")
                | Q(last_notified_at__isnull=False, last_notified_price__isnull=False),
            ),
            models.CheckConstraint(
                # Only a fired alert can wait for a rise, and an alert is snoozed in one way at a time.
                name="alerts_alert_snoozed_until_rise",
                condition=Q(snoozed_until_rise=False) | Q(state="fired", snoozed_until__isnull=True),
            ),
        )

    def __str__(self) -> str:
        condition = f"{self.currency} {self.target} or less" if self.target is not None else self.get_kind_display()
        return f"{self.wine_id or 'search'}: {condition}"

    @property
    def is_search(self) -> bool:
        return self.wine_id is None

    @property
    def saved_search(self) -> SavedSearch:
        """Returns the search, which is empty for an alert for a wine."""
        search = SavedSearch.from_json(self.search or {})
        if search.text and not self.reads_operators:
            return search.with_text(without_operators(search.text))
        return replace(search, wish=Wish(**self.wish)) if self.wish else search

    @property
    def any_vintage(self) -> bool:
        return bool(self.vintage_name)

    @property
    def has_matches(self) -> bool:
        """Returns whether it remembers each wine in an AlertMatch. Its own state and last email then sum them up."""
        has_several_wines = self.is_search or self.any_vintage or self.similar_wine_ids is not None
        return self.kind == self.Kind.ANY or (self.target is not None and has_several_wines)

    def shopper(self, country: str) -> Shopper:
        """Returns what the alert asks of an offer, for an owner in this country."""
        shop = self.saved_search.shop
        return Shopper(self.currency, country, self.merchant_id, self.includes_untaxed, self.includes_cases, shop)


class SearchKey(models.Model):
    """Leads from a word of a wine to an alert whose search may cover the wine. It has all that is needed to tell.

    alerts/cover/searches.py writes and reads these rows.
    """

    alert = models.ForeignKey(Alert, on_delete=models.CASCADE, related_name="+")
    word = models.TextField(db_collation="C", blank=True)
    currency = models.CharField(max_length=3)
    highest_price = money()
    query = SearchQueryField()
    # Only the keys of wishes have it. Some stored ones have the wish's plain words in `query`.
    wish_query = SearchQueryField(null=True, help_text="Takes the place of `query`, and finds what may meet a wish.")
    vintage = models.PositiveSmallIntegerField(null=True)
    colour = models.CharField(max_length=10, blank=True)
    version = models.TextField(help_text="The version of the search documents that it was written for.")

    class Meta:
        indexes = (models.Index(name="alerts_searchkey_lookup", fields=["word", "currency", "highest_price"]),)

    def __str__(self) -> str:
        return f"{self.word}: alert {self.alert_id}"


class AlertMatch(BaseMemory):
    """What an alert remembers of one of its wines, if it follows several or has no price."""

    class State(models.TextChoices):
        ARMED = "armed"  # no offer meets the alert, or its owner does not know yet
        FIRED = "fired"

    alert = models.ForeignKey(Alert, on_delete=models.CASCADE, related_name="matches", db_index=False)
    wine = models.ForeignKey(Wine, on_delete=models.DO_NOTHING, related_name="+", db_constraint=False, db_index=False)
    state = models.CharField(max_length=10, choices=State, default=State.ARMED, db_default="armed")
    price = money(null=True, help_text="The price that the owner knows, as the merchant stated it.")
    currency = models.CharField(max_length=3, blank=True, db_default="")
    last_notified_at = models.DateTimeField(null=True, help_text="When that price was reported, or only noted.")
    reported_at = models.DateTimeField(null=True)
    recheck_at = models.DateTimeField(null=True, help_text="When news that was held back is checked again.")

    class Meta:
        verbose_name_plural = "alert matches"
        constraints = (models.UniqueConstraint(name="alerts_alertmatch_identity", fields=["alert", "wine"]),)
        indexes = (
            models.Index(name="alerts_alertmatch_wine", fields=["wine"]),
            models.Index(
                name="alerts_alertmatch_recheck", fields=["recheck_at"], condition=Q(recheck_at__isnull=False)
            ),
        )

    def __str__(self) -> str:
        return f"{self.wine_id} for alert {self.alert_id}: {self.state}"


class PendingAlert(models.Model):
    """An alert that a visitor asked for by email address. The link in the email creates it; unused, it is deleted."""

    email = models.EmailField()
    wine = models.ForeignKey(Wine, on_delete=models.CASCADE, null=True, related_name="+")  # none for a search
    fields = models.JSONField(help_text="The fields of the form, as the visitor filled them in.")
    time_zone = models.CharField(max_length=60, blank=True)
    nonce = models.CharField(
        max_length=32, db_default="", help_text="Binds the link to this row. Empty if the link is not bound."
    )
    created_at = models.DateTimeField(db_index=True)

    def __str__(self) -> str:
        return f"pending alert {self.pk}"


class PageRequest(models.Model):
    """A user's request for an alert for the bottle on a page. The alert is created when they confirm the bottle."""

    user = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="page_requests")
    source = models.ForeignKey(PriceSource, on_delete=models.CASCADE, related_name="requests")
    target = money(null=True, blank=True, help_text="Empty for any lower price.")
    currency = models.CharField(max_length=3)
    alert = models.ForeignKey(Alert, on_delete=models.CASCADE, null=True, related_name="+")
    error = models.TextField(blank=True, db_default="", help_text="Why the alert was refused.")
    created_at = models.DateTimeField(db_index=True)

    def __str__(self) -> str:
        return f"request {self.pk} for {self.source}"


class BaseSeenPrice(models.Model):
    """The last price of an offer that an earlier release has matched. Nothing reads it, but its name is released."""

    wine = models.ForeignKey(Wine, on_delete=models.CASCADE, db_index=False)
    merchant = models.ForeignKey(Merchant, on_delete=models.CASCADE, db_index=False)
    price_usd = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS)
    withdrawn = models.BooleanField(
        default=False, db_default=False, help_text="Whether it is out of stock. The price is the last one."
    )
    native_price = money(null=True, help_text="The price in the merchant's currency, if that is not USD.")
    native_currency = models.CharField(max_length=3, blank=True, db_default="", default="")
    occurred_at = models.DateTimeField()
    event_id = models.TextField()

    class Meta:
        abstract = True

    def __str__(self) -> str:
        return f"{self.wine_id} at {self.merchant_id}: ${self.price_usd}"


class SeenPrice(BaseSeenPrice):
    class Meta:
        constraints = (models.UniqueConstraint(name="alerts_seenprice_identity", fields=["wine", "merchant"]),)


class SeenSpecialPrice(BaseSeenPrice):
    terms = terms_field()

    class Meta:
        constraints = (
            models.UniqueConstraint(name="alerts_seenspecialprice_identity", fields=["wine", "merchant", "terms"]),
        )


class UnsearchedEvent(models.Model):
    """An offer's event that was matched with the alerts for wines, but not with searches.

    The migration of 0.5.0 lists those that were queued between the two. The backfill `unsearched-events` takes them.
    """

    event_id = models.TextField()

    class Meta:
        default_permissions = ()

    def __str__(self) -> str:
        return self.event_id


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
    report_after = models.DateTimeField(null=True, help_text="Set while it waits for its report.")
    awaited_merchant_id = models.TextField(
        blank=True, default="", db_default="", help_text="The merchant for whose whole list the report waits."
    )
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
            models.Index(name="alerts_notification_waiting", fields=["alert"], condition=Q(report_after__isnull=False)),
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


class AtomFeed(models.Model):
    """A person's notifications as an Atom feed at a secret link."""

    user = models.OneToOneField(settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="atom_feed")
    token_sha256 = models.CharField(max_length=64, unique=True)
    created_at = models.DateTimeField()
    paused_at = models.DateTimeField(null=True, help_text="Since when it is off. Its owner can turn it on again.")

    def __str__(self) -> str:
        return f"feed of {self.user_id}"


class DigestWeek(models.Model):
    """The progress of a week's digests, from which an interrupted run continues."""

    monday = models.DateField(primary_key=True)
    done_to = models.BigIntegerField(default=0, help_text="People up to this ID are done.")

    def __str__(self) -> str:
        return f"week of {self.monday}"


class Digest(models.Model):
    """A person's weekly email. Has everything that the email says. People without news have none."""

    class State(models.TextChoices):
        QUEUED = "queued", "sending"
        SENT = "sent", "sent"
        REFUSED = "refused", "not sent, because the address does not accept email"
        UNWANTED = "unwanted", "not sent, because it was no longer needed"

    user = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE, related_name="digests", db_index=False)
    monday = models.DateField(
        help_text="The summary covers the week, or the day, before this day. A Monday, if it is a week."
    )
    days = models.PositiveSmallIntegerField(default=7, db_default=7, help_text="7, or 1 for a daily summary of alerts.")
    facts = models.JSONField(help_text="The content of the summary.")
    state = models.CharField(max_length=10, choices=State, default=State.QUEUED)
    open_attempts = models.PositiveSmallIntegerField(
        default=0, db_default=0, help_text="The attempts to send it whose outcome is not known."
    )
    created_at = models.DateTimeField()
    settled_at = models.DateTimeField(null=True)
    is_only_stored = models.BooleanField(null=True, help_text="Whether the site had no provider to send its email.")
    read_at = models.DateTimeField(null=True)

    class Meta:
        ordering = ("-monday",)
        constraints = (
            models.UniqueConstraint(name="alerts_digest_identity", fields=["user", "monday"]),
            models.CheckConstraint(
                name="alerts_digest_settled", condition=Q(state="queued") ^ Q(settled_at__isnull=False)
            ),
        )

    def __str__(self) -> str:
        return f"{self.user_id} {self.monday}: {self.state}"


class EmailPreference(models.Model):
    """Which emails a person gets, and how often. Without a row: all of them, immediately."""

    class Frequency(models.TextChoices):
        IMMEDIATE = "immediate", "Immediately"
        DAILY = "daily", "Daily at 8 AM"
        WEEKLY = "weekly", "Weekly, on Mondays"

    user = models.OneToOneField(
        settings.AUTH_USER_MODEL, on_delete=models.CASCADE, primary_key=True, related_name="email_preference"
    )
    alerts_off_at = models.DateTimeField(
        null=True, blank=True, help_text="Since when alert emails are off. Empty if they are on."
    )
    digest_off_at = models.DateTimeField(
        null=True, blank=True, help_text="Since when weekly emails are off. Empty if they are on."
    )
    frequency = models.CharField(
        max_length=10,
        choices=Frequency,
        default=Frequency.IMMEDIATE,
        db_default="immediate",
        help_text="How often alert emails are sent.",
    )

    class Meta:
        db_table = "alerts_mailwish"
        verbose_name = "email preference"
        verbose_name_plural = "mail wishes"  # a released key in the export of personal data

    def __str__(self) -> str:
        return f"email preferences of {self.user_id}"


class UnsubscribeKey(models.Model):
    """A key of unsubscribe links from before SECRET_KEY was replaced. It works for these links only."""

    sha256 = models.CharField(max_length=64, unique=True, help_text="The hash of the key.")
    sealed_key = models.TextField()
    created_at = models.DateTimeField(db_default=Now())

    def __str__(self) -> str:
        return f"unsubscribe key {self.pk}"


class Suppression(models.Model):
    """An email address that gets no emails about alerts, after a permanent bounce or a complaint.

    It ends when the person changes the address or says that it works again.
    """

    class Reason(models.TextChoices):
        BOUNCED = "bounced", "emails bounced"
        COMPLAINED = "complained", "an email was reported as spam"

    user = models.OneToOneField(
        settings.AUTH_USER_MODEL, on_delete=models.CASCADE, primary_key=True, related_name="mail_suppression"
    )
    address = models.EmailField()
    why = models.CharField("reason", max_length=10, choices=Reason)
    since = models.DateTimeField()
    # The provider's id of the report, which may arrive twice; empty if it has none.
    event_id = models.CharField(max_length=200, blank=True)
    lifted_at = models.DateTimeField(null=True, blank=True, help_text="When emails to the address were allowed again.")
    lift_again_at = models.DateTimeField(
        null=True, blank=True, help_text="The owner can allow emails again from this time on."
    )

    class Meta:
        constraints = (
            models.CheckConstraint(
                name="alerts_suppression_lifted_later",
                condition=Q(lifted_at__isnull=True) | Q(lifted_at__gte=models.F("since")),
            ),
        )

    def __str__(self) -> str:
        return f"{self.user_id}: {self.why}"
