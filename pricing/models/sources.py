"""Defines the shops and price lists on the web that we read ourselves."""

from __future__ import annotations

from collections.abc import Collection
from datetime import timedelta
from typing import Any, ClassVar, Self, TypeVar

from django.db import models
from django.db.models import Q
from django.db.models.functions import Now

from pricing.events import CHECK_SOURCE, READ_PAGE

# The conditions of SourceQuerySet, for SQL on pricing_pricesource.
IS_FOLLOWED = "followed_at IS NOT NULL AND stopped_at IS NULL"
IS_CHECKED = f"{IS_FOLLOWED} AND paused_at IS NULL"

Source_co = TypeVar("Source_co", bound="PriceSource", covariant=True)


class SourceQuerySet(models.QuerySet[Source_co]):
    def followed(self) -> Self:
        """Selects the sources that we follow, also while they are paused or fail."""
        return self.filter(followed_at__isnull=False, stopped_at=None)

    def checked(self) -> Self:
        """Selects the sources that we follow and have not paused."""
        return self.followed().filter(paused_at=None)


SourceManager = models.Manager.from_queryset(SourceQuerySet)


class ShopManager(SourceManager["PriceSource"]):
    """Has shops and product feeds, and the addresses of which we do not know yet what they are."""

    def get_queryset(self) -> SourceQuerySet[PriceSource]:
        return super().get_queryset().exclude(kind__in=[PriceSource.Kind.PAGE, PriceSource.Kind.RATES])


class PriceSource(models.Model):
    """An address that we check on a schedule: one of `shops`, a PastedPage or a RatesFile.

    A shop is read once for a preview, and then only after an operator has confirmed it (`followed_at`).
    """

    class Kind(models.TextChoices):
        FEED = "feed", "Price list"
        SHOPIFY = "shopify", "Shopify"
        WOOCOMMERCE = "woocommerce", "WooCommerce"
        SITEMAP = "sitemap", "Product pages"
        RATES = "rates", "Exchange rates"
        PAGE = "page", "Bottle’s page"

    address = models.CharField(
        "web address", max_length=1_000, unique=True, help_text="The address of a shop or of a product feed."
    )
    merchant = models.ForeignKey(
        "pricing.Merchant", on_delete=models.CASCADE, null=True, editable=False, related_name="sources"
    )
    wine = models.ForeignKey(
        "pricing.Wine",
        on_delete=models.SET_NULL,
        null=True,
        editable=False,
        related_name="+",
        help_text="The bottle on the page.",
    )
    kind = models.CharField(max_length=12, blank=True, choices=Kind, editable=False)
    url = models.TextField("list", blank=True, editable=False, help_text="The address of the list of products.")
    entered_name = models.TextField(
        blank=True, db_default="", editable=False, help_text="The merchant for which an operator has entered it."
    )
    # If the address is a page that links files. See pricing/following/links/.
    chosen_link = models.JSONField(null=True, editable=False, help_text="The link on that page which we follow.")
    link_choices = models.JSONField(null=True, editable=False, help_text="Its links, while an operator has to choose.")
    digest = models.TextField(blank=True, db_default="", editable=False, help_text="A hash of its last file’s content.")
    format = models.CharField(max_length=20, blank=True, editable=False)
    folder = models.TextField(blank=True, db_default="", editable=False, help_text="Where the shop is on its host.")
    stated = models.JSONField(null=True, editable=False, help_text="Its last currency, market and countries.")
    created_at = models.DateTimeField(db_default=Now(), editable=False)
    followed_at = models.DateTimeField(null=True, editable=False)
    stopped_at = models.DateTimeField(null=True, editable=False)
    paused_at = models.DateTimeField(
        null=True, editable=False, help_text="It is not checked, and its offers are unconfirmed after a week."
    )
    every = models.DurationField("checked every", default=timedelta(days=1), db_default=timedelta(days=1))
    due_at = models.DateTimeField(
        null=True, editable=False, help_text="When the next check is due, or when a queued check times out."
    )
    early_at = models.DateTimeField(
        null=True, editable=False, help_text="When the next check is due if one of the shop’s wines has an alert."
    )
    asked_at = models.DateTimeField(
        null=True,
        editable=False,
        help_text="When a webhook or an export last left a doubt that its list has to settle.",
    )
    # See shop_systems/waits/product_requests.py.
    products_due_at = models.DateTimeField(
        null=True, editable=False, help_text="When the queued check of its waiting products is due."
    )
    products_paced_until = models.DateTimeField(
        null=True, editable=False, help_text="When these checks have paid off their requests at the steady pace."
    )
    unanswered_since = models.DateTimeField(
        null=True, editable=False, help_text="When these checks began to fail, unless the shop has answered since."
    )
    # See following/webhooks/unused_webhooks.py.
    unused_webhook_at = models.DateTimeField(
        null=True, editable=False, help_text="When a webhook was last about other prices than those in its list."
    )
    unused_webhook_cause = models.TextField(
        blank=True, db_default="", editable=False, help_text="That webhook’s sender, or the market that we follow."
    )
    unused_webhook_asked_at = models.DateTimeField(
        null=True, editable=False, help_text="When we last asked for its list because of such a webhook."
    )
    is_contradicted = models.BooleanField(
        default=False, db_default=False, editable=False, help_text="Its pages are dearer than its system’s list."
    )
    checked_at = models.DateTimeField("last check", null=True, editable=False)
    succeeded_at = models.DateTimeField(
        "last success", null=True, editable=False, help_text="When its whole list was last imported."
    )
    forbidden_since = models.DateTimeField(
        null=True, editable=False, help_text="When the site’s robots.txt started to block us."
    )
    failures = models.PositiveSmallIntegerField(
        db_default=0, default=0, editable=False, help_text="The number of consecutive failures."
    )
    refusals = models.SmallIntegerField(
        db_default=0,
        default=0,
        editable=False,
        help_text="How often it has asked us to wait since its last page.",
    )
    resumes_at = models.DateTimeField(null=True, editable=False, help_text="When a check that has to wait continues.")
    error = models.TextField("problem", blank=True, db_default="", editable=False)
    etag = models.TextField(blank=True, db_default="", editable=False)
    last_modified = models.TextField(blank=True, db_default="", editable=False)
    cached_pages = models.BinaryField(db_default=b"", default=b"", help_text="Used if the shop reports no change.")
    file = models.ForeignKey(
        "pricing.CatalogueFile", on_delete=models.SET_NULL, null=True, editable=False, related_name="+"
    )
    note = models.TextField("progress", blank=True, db_default="", editable=False)
    listed_at = models.DateTimeField(null=True, editable=False, help_text="When its sitemap was last read.")
    sitemap_note = models.TextField(blank=True, db_default="", editable=False, help_text="What was left out then.")
    follows_links = models.BooleanField(
        default=False,
        db_default=False,
        editable=False,
        help_text="It has no sitemap, so its links lead us to its pages.",
    )
    preview = models.JSONField(null=True, editable=False)  # Remove after 0.16.0: 0.15.0 keeps a shop's preview here.
    product = models.JSONField(null=True, editable=False, help_text="What was last read on a bottle’s page.")
    is_blocked = models.BooleanField(
        default=False, db_default=False, editable=False, help_text="An operator has stopped this bottle’s page."
    )

    CHECK_COMMAND: ClassVar[str] = CHECK_SOURCE
    LIST_ROUTE: ClassVar[str] = "shops"  # of the operators' page that lists it
    IS_ADDED_BY_USERS: ClassVar[bool] = False

    objects = SourceManager()
    shops = ShopManager()

    class Meta:
        verbose_name = "followed shop"
        ordering = ("address",)
        indexes = (
            models.Index(
                name="pricing_source_due",
                fields=["due_at"],
                condition=Q(followed_at__isnull=False, stopped_at__isnull=True),
            ),
        )
        constraints = (
            models.UniqueConstraint(name="pricing_source_of_merchant", fields=["merchant"], condition=~Q(kind="page")),
            models.CheckConstraint(name="pricing_source_followed", condition=Q(followed_at__isnull=True) | ~Q(kind="")),
        )

    def __str__(self) -> str:
        return self.address

    @classmethod
    def from_db(cls, db: str | None, field_names: Collection[str], values: Collection[Any], **options: Any) -> Self:
        """Returns a page or a file of rates as an instance of its own model, whichever manager has found it."""
        source = super().from_db(db, field_names, values, **options)
        if "kind" in field_names:
            source.__class__ = MODELS_BY_KIND.get(source.kind, cls)
        return source

    @property
    def is_link(self) -> bool:
        """Returns whether it leads to a file with the merchant's list."""
        return self.kind == PriceSource.Kind.FEED

    @property
    def name(self) -> str:
        is_named = self.merchant is not None and self.merchant.name != self.merchant.pk
        return self.merchant.name if self.merchant and is_named else self.address


class PastedPageManager(SourceManager["PastedPage"]):
    def get_queryset(self) -> SourceQuerySet[PastedPage]:
        return super().get_queryset().filter(kind=PriceSource.Kind.PAGE)


class PastedPage(PriceSource):
    """A bottle's page, which a user has pasted to create an alert. See pricing/following/pasted/."""

    CHECK_COMMAND = READ_PAGE  # of its own, since users wait and a shop can take half an hour
    LIST_ROUTE = "pasted-pages"
    IS_ADDED_BY_USERS = True

    objects: ClassVar[PastedPageManager] = PastedPageManager()

    class Meta:
        proxy = True
        default_permissions = ()  # those of PriceSource apply

    def __str__(self) -> str:
        """Leaves out the address, which can identify its user and must not stay in logs."""
        return f"page {self.pk}"

    @property
    def name(self) -> str:
        return self.address


class RatesFileManager(SourceManager["RatesFile"]):
    def get_queryset(self) -> SourceQuerySet[RatesFile]:
        return super().get_queryset().filter(kind=PriceSource.Kind.RATES)


class RatesFile(PriceSource):
    """The European Central Bank's file of exchange rates, or a copy of it. See pricing/following/sources/rates.py."""

    objects: ClassVar[RatesFileManager] = RatesFileManager()

    class Meta:
        proxy = True
        default_permissions = ()  # those of PriceSource apply


MODELS_BY_KIND: dict[str, Any] = {PriceSource.Kind.PAGE: PastedPage, PriceSource.Kind.RATES: RatesFile}


class ListWait(models.Model):
    """A product or page that a webhook has named, until a list has outlasted it. See shop_systems/waits/__init__.py."""

    pk = models.CompositePrimaryKey("merchant_id", "system_id")
    merchant = models.ForeignKey(
        "pricing.Merchant", models.CASCADE, related_name="+", db_index=False, db_constraint=False
    )
    system_id = models.TextField()
    began_at = models.DateTimeField(help_text="When the last such webhook arrived.")
    is_for_sale = models.BooleanField(default=True, db_default=True, help_text="According to that webhook.")
    quantity = models.BigIntegerField(null=True, help_text="Its stock count, which the shop’s answer lacks.")
    answer = models.JSONField(null=True, help_text="The title and the prices that the shop has shown since.")
    is_unanswered = models.BooleanField(
        default=True, db_column="is_urgent", help_text="Whether the shop has yet to confirm its listing."
    )
    checked_at = models.DateTimeField(null=True, help_text="When we last finished asking for it.")
    asked_at = models.DateTimeField(null=True, help_text="Since when it waits for the next request for products.")

    class Meta:
        default_permissions = ()

    def __str__(self) -> str:
        return f"{self.system_id} of {self.merchant_id}"


class BotKey(models.Model):
    """The private key that signs our requests to shops. See pricing/fetching/signing.py."""

    sealed = models.TextField(help_text="The key, encrypted with SECRET_KEY.")

    def __str__(self) -> str:
        return f"key {self.pk}"


class SavedDownload(models.Model):
    """A shop's answer for a list that is not read to its end yet. See pricing/following/shops/downloader.py."""

    # Without a constraint, since a preview can be discarded during a download. Rows without a source expire.
    source = models.ForeignKey(PriceSource, models.CASCADE, related_name="+", db_index=False, db_constraint=False)
    key = models.TextField(help_text="A hash of the request.")
    read_at = models.DateTimeField()
    error_status = models.SmallIntegerField(null=True, help_text="The HTTP status, if there is no document.")
    details = models.TextField(help_text="The headers and the final address, as JSON.")
    body = models.BinaryField(null=True, help_text="Compressed with gzip. Missing if the document has not changed.")

    class Meta:
        constraints = (models.UniqueConstraint(name="pricing_saveddownload_identity", fields=["source", "key"]),)

    def __str__(self) -> str:
        return f"download {self.pk} of source {self.source_id}"


class SitemapPage(models.Model):
    """A page of a followed shop, with what we last read on it. See pricing/following/shops/sitemap/."""

    source = models.ForeignKey(PriceSource, models.CASCADE, related_name="+", db_index=False)
    url_hash = models.TextField(help_text="A hash of its address.")
    url = models.TextField()
    system_id = models.TextField(null=True, help_text="Of its WooCommerce product. NULL if no reading has noted it.")  # noqa: DJ001
    lastmod = models.TextField(help_text="Its date in the sitemap, which is only compared with the next one.")
    listed_at = models.DateTimeField(help_text="When the sitemap last had it.")
    read_at = models.DateTimeField(null=True)
    is_changed = models.BooleanField(db_default=False, help_text="Whether the sitemap has reported a change since.")
    is_product = models.BooleanField(help_text="Until it is read, whether the sitemap suggests so.")
    is_gone = models.BooleanField(db_default=False, help_text="Whether it no longer shows its products.")
    failures = models.SmallIntegerField(db_default=0, help_text="The number of consecutive server errors.")
    etag = models.TextField(db_default="")
    products = models.JSONField(db_default=[])
    taxes = models.JSONField(null=True, help_text="Whether prices include tax, by the names of its products.")
    doubts = models.JSONField(
        null=True, help_text="Why we have no price, by the names of its products. NULL if no reading has noted that."
    )
    tags = models.JSONField(null=True, help_text="What only search uses, by the names of its products.")
    requests = models.SmallIntegerField(
        db_default=1, help_text="How many its last reading took, one for each combination."
    )
    # Only in a shop without a sitemap:
    found_on = models.TextField(db_default="", help_text="The hash of the page on which we first saw a link to it.")
    depth = models.SmallIntegerField(db_default=0, help_text="How many links it is from the home page.")
    links_digest = models.TextField(db_default="", help_text="A hash of its links, if we follow them.")

    class Meta:
        constraints = (models.UniqueConstraint(name="pricing_sitemappage_identity", fields=["source", "url_hash"]),)

    def __str__(self) -> str:
        return self.url
