"""Lets operators create and revoke feed keys and signing secrets, and view the requests that merchants sent.

A new key or secret is shown once, in the response to the form that created it. No cookie, session or log has it.
"""

from __future__ import annotations

from typing import Any

from django import forms
from django.contrib import admin, messages
from django.db import transaction
from django.db.models import QuerySet
from django.http import HttpRequest, HttpResponse
from django.template.response import TemplateResponse
from django.utils import timezone
from django.utils.decorators import method_decorator

from jobs.admin.base import ReadOnlyAdmin
from pricing import labels
from pricing.feeds import credentials, raw_requests
from pricing.models import FeedKey, IgnoredWebhook, RawBody, SigningSecret
from security.sent_forms import adds_something, shown_once


class CredentialForm(forms.ModelForm):  # type: ignore[type-arg]
    """Checks limit and expiry. The admin saves in the same transaction, which keeps the lock of `check_key_limit`."""

    def clean(self) -> dict[str, Any]:
        cleaned = super().clean() or {}
        now = timezone.now()
        if cleaned.get("merchant"):
            try:
                credentials.check_key_limit(merchant=cleaned["merchant"], now=now, kind=cleaned.get("kind"))
            except credentials.TooManyKeysError as error:
                raise forms.ValidationError(str(error)) from None
        if cleaned.get("expires_at") and cleaned["expires_at"] <= now:
            self.add_error("expires_at", "This time is in the past.")
        return cleaned


class FeedKeyForm(CredentialForm):
    class Meta:
        model = FeedKey
        fields = ("merchant", "note", "expires_at")


class SigningSecretForm(CredentialForm):
    secret = forms.CharField(
        required=False,
        widget=forms.PasswordInput(attrs={"autocomplete": "off"}),
        help_text="The secret that the shop system shows. Leave empty to create a new one.",
    )

    class Meta:
        model = SigningSecret
        fields = ("merchant", "kind", "note", "expires_at")

    def clean(self) -> dict[str, Any]:
        cleaned = super().clean()
        try:
            if cleaned.get("secret"):
                credentials.read_secret(cleaned["secret"], cleaned.get("kind", ""))
        except ValueError as error:
            self.add_error("secret", str(error))
        return cleaned


@method_decorator(adds_something, name="add_view")
class CredentialAdmin(ReadOnlyAdmin):
    list_display: tuple[str, ...] = ("prefix", "merchant", "state", "note", "created_at")
    list_filter = ("merchant",)
    list_select_related = ("merchant",)
    actions = ("revoke",)
    form_fields: tuple[str, ...] = ("merchant", "note", "expires_at")

    def has_add_permission(self, request: HttpRequest) -> bool:
        return request.user.has_perm(f"pricing.add_{self.opts.model_name}")

    def has_revoke_permission(self, request: HttpRequest) -> bool:
        return request.user.has_perm(f"pricing.change_{self.opts.model_name}")

    def get_fields(self, request: HttpRequest, obj: Any = None) -> tuple[str, ...]:
        if obj is None:
            return self.form_fields
        return (*(name for name in self.form_fields if name != "secret"), "prefix", "state", "created_at")

    def response_add(self, request: HttpRequest, obj: Any, post_url_continue: str | None = None) -> HttpResponse:
        """Shows a new key or secret that we created, which is in `shown_once`."""
        if not hasattr(obj, "shown_once"):
            return super().response_add(request, obj, post_url_continue)
        context = {
            **self.admin_site.each_context(request),
            "title": f"New {self.opts.verbose_name} for {obj.merchant}",
            "opts": self.opts,
            "credential": obj,
        }
        page = TemplateResponse(request, "admin/pricing/new_credential.html", context)
        may_see_list = self.has_view_or_change_permission(request)
        afterwards = f"admin:pricing_{self.opts.model_name}_changelist" if may_see_list else "admin:index"
        return shown_once(page, afterwards=afterwards)

    @admin.display(description="state")
    def state(self, obj: FeedKey | SigningSecret) -> str:
        return credentials.describe_state(obj, now=timezone.now())

    @admin.action(description="Revoke selected %(verbose_name_plural)s now", permissions=["revoke"])
    def revoke(self, request: HttpRequest, queryset: QuerySet[Any]) -> None:
        for credential in queryset:
            with transaction.atomic():  # the change and its log entry
                revoked = credentials.revoke(credential, now=timezone.now())
                if revoked:
                    self.log_change(request, credential, "Revoked.")
            if revoked:
                self.message_user(request, labels.REVOKED.format(credential=credential, merchant=credential.merchant))
            else:
                text = labels.ALREADY_REVOKED.format(credential=credential, merchant=credential.merchant)
                self.message_user(request, text, messages.WARNING)


@admin.register(FeedKey)
class FeedKeyAdmin(CredentialAdmin):
    form = FeedKeyForm

    def save_model(self, request: HttpRequest, obj: Any, form: Any, change: bool) -> None:
        key, text = credentials.create_key(
            merchant=obj.merchant, note=obj.note, now=timezone.now(), expires_at=obj.expires_at
        )
        obj.pk, obj.prefix, obj.shown_once = key.pk, key.prefix, text


@admin.register(SigningSecret)
class SigningSecretAdmin(CredentialAdmin):
    form = SigningSecretForm
    form_fields = ("merchant", "kind", "secret", "note", "expires_at")
    list_display = ("prefix", "merchant", "kind", "state", "note", "created_at")

    def save_model(self, request: HttpRequest, obj: Any, form: Any, change: bool) -> None:
        given = form.cleaned_data["secret"] or None
        secret, text = credentials.create_secret(
            merchant=obj.merchant,
            kind=obj.kind,
            note=obj.note,
            now=timezone.now(),
            expires_at=obj.expires_at,
            text=given,
        )
        obj.pk, obj.prefix = secret.pk, secret.prefix
        if given is None:
            obj.shown_once = text


MAX_SHOWN_LENGTH = 20_000  # characters


@admin.register(RawBody)
class RawBodyAdmin(ReadOnlyAdmin):
    list_display = ("id", "merchant", "source", "size", "received_at")
    list_filter = ("source", "merchant")
    list_select_related = ("merchant",)
    search_fields = ("=id",)
    fields = ("merchant", "source", "received_at", "size", "headers", "shown_body")

    def get_queryset(self, request: HttpRequest) -> QuerySet[RawBody]:
        return super().get_queryset(request).defer("body")  # the list does not show it

    @admin.display(description="body")
    def shown_body(self, raw: RawBody) -> str:
        """Shows the body as text, without secrets."""
        text = raw_requests.masked_body(raw)
        return text if len(text) <= MAX_SHOWN_LENGTH else text[:MAX_SHOWN_LENGTH] + " …"


@admin.register(IgnoredWebhook)
class IgnoredWebhookAdmin(ReadOnlyAdmin):
    list_display = ("merchant", "system", "count", "last_topic", "last_at")
    list_select_related = ("merchant",)
