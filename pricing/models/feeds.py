"""Defines the merchants' credentials, requests and request rates."""

from __future__ import annotations

from django.db import models
from django.db.models.functions import Now


class FeedKey(models.Model):
    """A merchant's API key, `wck_<prefix>_<secret>`. Only the SHA-256 of the secret is stored.

    A plain hash is enough, since the secret is 256 random bits.
    """

    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.CASCADE, related_name="feed_keys")
    prefix = models.CharField(max_length=12, unique=True)
    secret_sha256 = models.CharField(max_length=64)
    note = models.CharField(max_length=120, blank=True)
    created_at = models.DateTimeField(db_default=Now())
    expires_at = models.DateTimeField(null=True, blank=True)
    revoked_at = models.DateTimeField(null=True, blank=True)

    class Meta:
        ordering = ("-created_at",)

    def __str__(self) -> str:
        return f"wck_{self.prefix}_…"


class SigningSecret(models.Model):
    """The secret with which a merchant signs its requests. HMAC needs the secret itself, so it is stored encrypted."""

    class Kind(models.TextChoices):
        STANDARD = "standard", "Standard Webhooks (whsec_…)"
        SHOPIFY = "shopify", "Shopify"
        WOOCOMMERCE = "woocommerce", "WooCommerce"

    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.CASCADE, related_name="signing_secrets")
    kind = models.CharField(
        "signed by", max_length=12, choices=Kind, default=Kind.STANDARD, help_text="The system that signs the requests."
    )
    prefix = models.CharField("name", max_length=12, unique=True, help_text="A random name, not part of the secret.")
    sealed = models.TextField()
    note = models.CharField(max_length=120, blank=True)
    created_at = models.DateTimeField(db_default=Now())
    expires_at = models.DateTimeField(null=True, blank=True)
    revoked_at = models.DateTimeField(null=True, blank=True)

    class Meta:
        ordering = ("-created_at",)

    def __str__(self) -> str:
        return f"signing secret {self.prefix}"


class FeedAnswer(models.Model):
    """Our response to a merchant's request, so that a retry gets the same response and has no second effect."""

    # No foreign key constraint, since each request would then lock its merchant's row.
    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.CASCADE, db_constraint=False, db_index=False)
    key = models.CharField(max_length=200, help_text="The merchant's Idempotency-Key or delivery ID.")
    body_sha256 = models.CharField(max_length=64)
    answer = models.JSONField(null=True)
    created_at = models.DateTimeField(db_default=Now())

    class Meta:
        constraints = (models.UniqueConstraint(name="pricing_feedanswer_identity", fields=["merchant", "key"]),)
        indexes = (models.Index(name="pricing_feedanswer_age", fields=["created_at"]),)

    def __str__(self) -> str:
        return f"{self.merchant_id} {self.key}"


class RawBody(models.Model):
    """The original bytes of a merchant's request, so that a corrected adapter can read it again. Long ones are cut.

    The attribute `raw_body` of an event refers to it. Headers are stored without credentials and signatures.
    """

    # No constraint, as above.
    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.CASCADE, db_constraint=False, db_index=False)
    source = models.CharField(
        max_length=20, help_text="The API address that received it: price-changes, shopify or woocommerce."
    )
    headers = models.JSONField()
    body = models.BinaryField()
    size = models.PositiveIntegerField(
        help_text="The size of the request in bytes. Only the start of long requests is stored."
    )
    received_at = models.DateTimeField()

    class Meta:
        verbose_name = "stored request"
        ordering = ("-id",)
        indexes = (models.Index(name="pricing_rawbody_age", fields=["received_at"]),)

    def __str__(self) -> str:
        return f"{self.source} request from {self.merchant_id}, {self.size:,} bytes"

    @property
    def is_whole(self) -> bool:
        return len(self.body) == self.size


class IgnoredWebhook(models.Model):
    """Counts a shop's webhooks that are not about a product."""

    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.CASCADE, db_index=False)
    system = models.CharField(max_length=12)
    count = models.PositiveIntegerField()
    last_topic = models.CharField(max_length=100, blank=True)
    last_at = models.DateTimeField()

    class Meta:
        ordering = ("-last_at",)
        constraints = (models.UniqueConstraint(name="pricing_ignoredwebhook_identity", fields=["merchant", "system"]),)

    def __str__(self) -> str:
        return f"{self.merchant_id}, {self.system}: {self.count}"


class VariableProduct(models.Model):
    """Which variations a WooCommerce product has had. See following/shops/woocommerce/variations.py."""

    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.CASCADE, db_index=False)
    source_id = models.CharField(max_length=200, help_text="The product ID, for example woocommerce/794.")
    variations = models.JSONField(default=dict, help_text="Has the product IDs of its variations as keys.")

    class Meta:
        constraints = (models.UniqueConstraint(name="pricing_variableproduct_id", fields=["merchant", "source_id"]),)

    def __str__(self) -> str:
        return f"{self.merchant_id} {self.source_id}"


class ShopRhythm(models.Model):
    """The longest pauses between a merchant's webhooks or requests, in this period and the one before."""

    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.CASCADE, db_index=False)
    system = models.CharField(max_length=12)
    since = models.DateTimeField(help_text="The time of the first webhook.")
    last_at = models.DateTimeField()
    period_began_at = models.DateTimeField()
    longest = models.DurationField()
    longest_before = models.DurationField()

    class Meta:
        constraints = (models.UniqueConstraint(name="pricing_shoprhythm_identity", fields=["merchant", "system"]),)

    def __str__(self) -> str:
        return f"{self.merchant_id}, {self.system}"


class RefusedRequests(models.Model):
    """Counts the requests of a merchant that the API has refused since it last accepted one."""

    merchant = models.OneToOneField("pricing.Merchant", on_delete=models.CASCADE, primary_key=True, related_name="+")
    count = models.PositiveBigIntegerField()
    since = models.DateTimeField()
    last_at = models.DateTimeField()
    reason = models.TextField(help_text="Why the last one was refused.")

    class Meta:
        verbose_name_plural = "refused requests"

    def __str__(self) -> str:
        return f"{self.merchant_id}: {self.count}"


class FeedRate(models.Model):
    """Counts a merchant's requests in its current minute. UNLOGGED, so that counting needs no disk flush."""

    merchant = models.OneToOneField("pricing.Merchant", on_delete=models.CASCADE, primary_key=True, db_constraint=False)
    minute = models.DateTimeField()
    requests = models.PositiveIntegerField()

    def __str__(self) -> str:
        return f"{self.merchant_id}: {self.requests}"
