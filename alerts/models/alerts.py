"""Defines alerts, how searches are found, and what an alert remembers of its wines."""

from __future__ import annotations

from dataclasses import replace

from django.conf import settings
from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.search import SearchQueryField
from django.db import models
from django.db.models import Q
from django.db.models.functions import Now

from alerts.models.fields import money
from alerts.saved_search import SavedSearch
from alerts.wishes import Wish
from pricing.constants import PRICE_CURRENCY
from pricing.models import Merchant, Wine
from pricing.search.syntax import without_operators
from pricing.shopper import Shopper

# In `Alert.vintage_name`. Older rows have the wine's name there, which means the same.
ANY_VINTAGE = "any"
HAS_SIMILAR_WINES = Q(similar_wine_ids__isnull=False)


class LiveAlerts(models.Manager["Alert"]):
    """Leaves out alerts that their owners deleted and may still restore."""

    def get_queryset(self) -> models.QuerySet[Alert]:
        return super().get_queryset().filter(deleted_at__isnull=True)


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

    An alert for a search has no wine. Amounts are in the alert's currency.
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
    edit_count = models.IntegerField(default=0, db_default=0, help_text="How many edits have changed what it reports.")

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
    """What an alert remembers of one of its wines, if it follows several or reports any drop."""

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


def was_met(state: str, known_offer_id: str) -> bool:
    """Returns whether an offer that its owner knows met an alert, or a match, when it was last compared with prices.

    A pause or a check replaces an alert's state, so then only the known offer tells.
    """
    if state in (Alert.State.PAUSED, Alert.State.PENDING):
        return bool(known_offer_id)
    return state == Alert.State.FIRED
