"""Defines users, queued and unsent emails, blocked mailboxes and cache entries. Session is in sessions.py.

Whether an address is confirmed is stored in allauth's EmailAddress. Its primary row is the person's address.
"""

from typing import Any, ClassVar
from uuid import uuid4

from allauth.account.models import EmailAddress
from django.contrib.auth.base_user import AbstractBaseUser, BaseUserManager
from django.contrib.auth.models import PermissionsMixin
from django.db import models, transaction
from django.db.models.functions import Lower, Now
from django.utils.functional import cached_property

from pricing.regions.formats import choose_region
from winecellar.accounts.sessions import Session

__all__ = ["AccountMail", "BlockedMailbox", "CacheEntry", "Session", "UnsentEmail", "User", "UserManager"]


class UserManager(BaseUserManager["User"]):
    """Creates people. Addresses are stored in lower case, so that two spellings of one address are one person."""

    def create_user(self, email: str, password: str | None = None, *, confirmed: bool = False, **fields: Any) -> "User":
        """Creates a person with their address. Set `confirmed` only if the address is known to be theirs."""
        if not email:
            raise ValueError("email: an account needs an address")
        user = self.model(email=email.strip().lower(), **fields)
        user.set_password(password)
        with transaction.atomic(using=self._db):
            user.save(using=self._db)
            EmailAddress.objects.create(user=user, email=user.email, primary=True, verified=confirmed)
        return user

    def create_superuser(self, email: str, password: str | None = None, **fields: Any) -> "User":
        """Creates a superuser with a confirmed address, since only operators can run commands on the server."""
        return self.create_user(email, password, confirmed=True, is_staff=True, is_superuser=True, **fields)

    def get_by_natural_key(self, username: str | None) -> "User":
        return self.get(email=(username or "").strip().lower())


class User(AbstractBaseUser, PermissionsMixin):
    email = models.EmailField(unique=True)
    name = models.CharField(max_length=150, blank=True)
    is_active = models.BooleanField(default=True)
    is_staff = models.BooleanField(default=False, help_text="Can sign in to the admin.")
    joined_at = models.DateTimeField(db_default=Now())
    time_zone = models.CharField(
        max_length=60, blank=True, db_default="", default="", help_text="Such as Europe/Berlin. Empty: the browser's."
    )
    delivery_address = models.JSONField(
        blank=True,
        default=dict,
        db_default={},
        help_text="Where bought wine is sent (winecellar/purchases/delivery.py).",
    )
    currency = models.CharField(
        max_length=3, blank=True, db_default="", default="", help_text="Of prices on pages. Empty: the time zone's."
    )
    random_id = models.UUIDField(null=True, default=uuid4, editable=False)  # null in accounts older than the column
    address_changes = models.BigIntegerField(
        default=0,
        db_default=0,
        editable=False,
        help_text="Each change ends the unsubscribe links that were sent before.",
    )
    country = models.CharField(
        max_length=2,
        blank=True,
        db_default="",
        default="",
        help_text="Where shops must deliver to, such as DE, or ZZ for anywhere. Empty: the time zone's.",
    )
    region = models.CharField(
        max_length=2,
        blank=True,
        db_default="",
        default="",
        help_text="The country whose format of dates and amounts is used, such as DE. Empty: the time zone's.",
    )
    includes_untaxed = models.BooleanField(
        "count prices without tax",
        db_default=False,
        default=False,
        help_text="Whether prices in bond, en primeur and without VAT can be the best price on pages.",
    )

    objects = UserManager()

    USERNAME_FIELD = "email"
    EMAIL_FIELD = "email"
    REQUIRED_FIELDS: ClassVar[list[str]] = []

    class Meta:
        verbose_name = "person"
        verbose_name_plural = "people"
        constraints = (
            models.CheckConstraint(name="accounts_user_email_lower", condition=models.Q(email=Lower("email"))),
        )

    def __str__(self) -> str:
        return self.email

    def get_short_name(self) -> str:
        return self.name or self.email.partition("@")[0]

    @property
    def reference(self) -> str:
        """Returns what stands for the account outside the site. After a restore, another account can get its `pk`."""
        return self.random_id.hex if self.random_id else str(self.pk)

    @property
    def format_region(self) -> str:
        """Returns the country for which emails to this person write dates and amounts, or ""."""
        return choose_region(self.region, self.time_zone, self.country)

    @cached_property
    def address_is_confirmed(self) -> bool:
        """Returns whether the person has confirmed their address. Until then their alerts are not checked."""
        return bool(EmailAddress.objects.filter(user_id=self.pk, primary=True, verified=True).exists())


class AccountMail(models.Model):
    """An email about an account that waits to be sent. The row is deleted afterwards.

    The text is encrypted: it contains links that open the account, which readers of the database must not have.
    """

    # Empty for an email to an address without an account. Erasing an account deletes its waiting emails.
    user = models.ForeignKey(User, on_delete=models.CASCADE, null=True, related_name="account_mails")
    to = models.EmailField()
    subject = models.CharField(max_length=200)
    sealed_text = models.TextField()
    sealed_html = models.TextField()
    created_at = models.DateTimeField()
    wanted_until = models.DateTimeField()  # when its link expires, and sending it becomes useless

    def __str__(self) -> str:
        return f"{self.subject} ({self.pk})"


class UnsentEmail(models.Model):
    """An email of a site without a provider (unsent_emails.py). Its text is encrypted, like that of AccountMail."""

    # The migration adds the constraint itself, with ON DELETE CASCADE.
    user = models.ForeignKey(User, on_delete=models.CASCADE, null=True, related_name="+", db_constraint=False)
    to = models.TextField()
    message_id = models.TextField()
    subject = models.TextField()
    sealed_text = models.TextField()
    sealed_html = models.TextField(blank=True)
    created_at = models.DateTimeField(db_default=Now())

    class Meta:
        constraints = (models.UniqueConstraint(name="accounts_unsentemail_identity", fields=["message_id", "to"]),)

    def __str__(self) -> str:
        return f"unsent email {self.pk}"


class BlockedMailbox(models.Model):
    """A mailbox whose owner has complained. It gets no emails that anybody can cause (mailboxes.py)."""

    sha256 = models.CharField("hash of the mailbox", max_length=64, primary_key=True)
    since = models.DateTimeField()

    class Meta:
        verbose_name_plural = "blocked mailboxes"

    def __str__(self) -> str:
        return f"mailbox {self.sha256[:8]}"


class CacheEntry(models.Model):
    """An entry of the cache (cache.py): a count of attempts or a used code. UNLOGGED, see the migration."""

    key = models.TextField(primary_key=True)
    value = models.TextField()
    expires_at = models.DateTimeField(null=True, db_index=True)

    def __str__(self) -> str:
        return self.key
