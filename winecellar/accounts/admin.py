"""Registers users and groups in the admin. Only superusers can change staff accounts or grant permissions.

Staff cannot extend their own permissions, and each affected user gets an email. An address that an administrator
enters still has to be confirmed by its owner.
"""

from collections.abc import Collection
from typing import Any

# These register models that we unregister below. Django would load them only after this module.
import allauth.account.admin
import allauth.mfa.admin  # noqa: F401
from allauth.account.adapter import get_adapter
from allauth.account.models import EmailAddress
from allauth.mfa.models import Authenticator
from django.contrib import admin
from django.contrib.auth.admin import GroupAdmin, UserAdmin
from django.contrib.auth.forms import AdminPasswordChangeForm, AdminUserCreationForm, UserChangeForm
from django.contrib.auth.models import Group
from django.db import transaction
from django.db.models import QuerySet
from django.http import HttpRequest
from django.utils import timezone

from jobs.admin.base import ReadOnlyAdmin
from pricing.admin.editing import EditingAdmin
from winecellar.accounts import callbacks, mailboxes, services
from winecellar.accounts.models import BlockedMailbox, User
from winecellar.accounts.personal_data import erase_account

RIGHTS = ("is_staff", "is_superuser", "groups", "user_permissions")
# The fields whose changes are emailed to the person, with their names in the email.
NOTIFIED_FIELDS = {
    "email": "email address",
    "is_active": "account status",
    "is_staff": "access to the admin site",
    "is_superuser": "superuser rights",
    "groups": "groups",
    "user_permissions": "permissions",
}


def can_change(request: HttpRequest, person: User) -> bool:
    """Returns whether this member of the staff may change anything about that person."""
    return request.user.is_superuser or not (person.is_staff or person.is_superuser)


class PersonCreationForm(AdminUserCreationForm):  # type: ignore[type-arg]
    class Meta:
        model = User
        fields = ("email",)

    def clean_email(self) -> str:
        return str(self.cleaned_data["email"]).lower()


class PersonChangeForm(UserChangeForm):  # type: ignore[type-arg]
    class Meta:
        model = User
        fields = "__all__"

    def clean_email(self) -> str:
        return str(self.cleaned_data["email"]).lower()


class PersonPasswordForm(AdminPasswordChangeForm):  # type: ignore[type-arg]
    """Sets a user's password. Like a reset by the owner, it locks an intruder out."""

    def save(self, commit: bool = True) -> User:
        user: User = self.user
        with transaction.atomic():
            is_usable = self.cleaned_data["set_usable_password"]
            services.set_password(user=user, password=self.cleaned_data["password1"] if is_usable else None)
            callbacks.pause_channels(user_id=user.pk, now=timezone.now())
            services.notify_of_changes(user=user, changes=["password"])
        return user


@admin.register(User)
class PersonAdmin(EditingAdmin, UserAdmin):  # type: ignore[type-arg]
    form = PersonChangeForm
    add_form = PersonCreationForm
    change_password_form = PersonPasswordForm
    list_display = ("email", "name", "is_active", "is_staff", "joined_at")
    list_filter = ("is_active", "is_staff", "is_superuser", "groups")
    search_fields = ("email", "name")
    ordering = ("email",)
    readonly_fields = ("joined_at", "last_login")
    fieldsets = (
        (None, {"fields": ("email", "password", "name")}),
        ("Permissions", {"fields": ("is_active", *RIGHTS)}),
        ("Dates", {"fields": ("joined_at", "last_login")}),
    )
    add_fieldsets = ((None, {"classes": ("wide",), "fields": ("email", "usable_password", "password1", "password2")}),)

    def has_change_permission(self, request: HttpRequest, obj: Any = None) -> bool:
        return super().has_change_permission(request, obj) and (obj is None or can_change(request, obj))

    def get_readonly_fields(self, request: HttpRequest, obj: Any = None) -> Any:
        fields = super().get_readonly_fields(request, obj)
        return fields if request.user.is_superuser else (*fields, *RIGHTS)

    def save_model(self, request: HttpRequest, obj: User, form: Any, change: bool) -> None:
        """Saves a person. A new address is unconfirmed: its owner gets the link, and no alerts before that."""
        with transaction.atomic():
            if change:
                changes = [label for name, label in NOTIFIED_FIELDS.items() if name in form.changed_data]
                services.notify_of_changes(user=obj, changes=changes, to=form.initial["email"])
            super().save_model(request, obj, form, change)
            if "email" in form.changed_data:
                address = services.set_address(user=obj, email=obj.email)
                services.end_other_sessions(request, user_id=obj.pk)
                get_adapter().send_confirmation_link(request, address)

    def has_delete_permission(self, request: HttpRequest, obj: Any = None) -> bool:
        """Refuses deleting many people at once, so that operators look at each person whom they erase."""
        if obj is None or obj.is_staff or not can_change(request, obj):
            return False
        return super().has_delete_permission(request, obj)

    def get_deleted_objects(self, objs: Any, request: HttpRequest) -> Any:
        """Requires no permissions for the person's rows, and leaves out a cellar that stays with its household."""
        with transaction.atomic():
            for person in objs:
                callbacks.leave_household(user_id=person.pk)
            deleted, counts, _permissions_needed, protected = super().get_deleted_objects(objs, request)
            transaction.set_rollback(True)
        return deleted, counts, set(), protected

    def delete_model(self, request: HttpRequest, obj: User) -> None:
        erase_account(user=obj)


admin.site.unregister(Group)
# People change their own addresses and second factors. Operators only see them, and remove a lost second factor.
admin.site.unregister(EmailAddress)
admin.site.unregister(Authenticator)


@admin.register(Group)
class RightsGroupAdmin(EditingAdmin, GroupAdmin):
    """Only superusers add, change or delete a group, since it gives its members rights."""

    def has_add_permission(self, request: HttpRequest) -> bool:
        return request.user.is_superuser

    def has_change_permission(self, request: HttpRequest, obj: Any = None) -> bool:
        return request.user.is_superuser

    def has_delete_permission(self, request: HttpRequest, obj: Any = None) -> bool:
        return request.user.is_superuser

    def save_related(self, request: HttpRequest, form: Any, formsets: Any, change: bool) -> None:
        super().save_related(request, form, formsets, change)
        if "permissions" in form.changed_data:
            _notify_members([form.instance])

    def delete_model(self, request: HttpRequest, obj: Group) -> None:
        with transaction.atomic():
            _notify_members([obj])
            super().delete_model(request, obj)

    def delete_queryset(self, request: HttpRequest, queryset: QuerySet[Group]) -> None:
        with transaction.atomic():
            _notify_members(queryset)
            super().delete_queryset(request, queryset)


def _notify_members(groups: Collection[Group] | QuerySet[Group]) -> None:
    for member in User.objects.filter(groups__in=groups).distinct():
        services.notify_of_changes(user=member, changes=[NOTIFIED_FIELDS["user_permissions"]])


@admin.register(EmailAddress)
class AddressAdmin(ReadOnlyAdmin):
    list_display = ("email", "user", "primary", "verified")
    list_filter = ("primary", "verified")
    list_select_related = ("user",)
    search_fields = ("email", "user__email")


@admin.register(Authenticator)
class SecondFactorAdmin(ReadOnlyAdmin):
    list_display = ("user", "type", "created_at", "last_used_at")
    list_filter = ("type",)
    list_select_related = ("user",)
    search_fields = ("user__email",)
    fields = ("user", "type", "created_at", "last_used_at")

    def has_delete_permission(self, request: HttpRequest, obj: Any = None) -> bool:
        """Lets operators help people who lost their phone and their recovery codes. The admin's log records it."""
        return request.user.has_perm("mfa.delete_authenticator") and (obj is None or can_change(request, obj.user))

    def delete_model(self, request: HttpRequest, obj: Authenticator) -> None:
        with transaction.atomic():
            services.notify_of_changes(user=obj.user, changes=["second factor"])
            super().delete_model(request, obj)

    def delete_queryset(self, request: HttpRequest, queryset: QuerySet[Authenticator]) -> None:
        for factor in queryset:
            self.delete_model(request, factor)


@admin.register(BlockedMailbox)
class BlockedMailboxAdmin(ReadOnlyAdmin):
    list_display = ("__str__", "since")
    ordering = ("-since",)
    search_fields = ("sha256",)
    search_help_text = "Enter a whole email address. Delete its block if its owner asks you to."

    def get_search_results(self, request: HttpRequest, queryset: Any, search_term: str) -> tuple[QuerySet[Any], bool]:
        return queryset.filter(pk=mailboxes.hash_mailbox(search_term)) if search_term else queryset, False

    def has_delete_permission(self, request: HttpRequest, obj: Any = None) -> bool:
        return request.user.has_perm("accounts.delete_blockedmailbox")
