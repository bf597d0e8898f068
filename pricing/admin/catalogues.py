"""Lets operators upload catalogue files, read their reports and edit each merchant's file settings."""

from __future__ import annotations

from datetime import datetime
from typing import Any

from django import forms
from django.conf import settings
from django.contrib import admin, messages
from django.contrib.admin.widgets import AdminRadioSelect, AdminSplitDateTime
from django.db import transaction
from django.db.models import QuerySet
from django.http import HttpRequest, HttpResponse
from django.utils import timezone

from jobs.admin.base import ReadOnlyAdmin, redirect_to_record
from pricing import labels
from pricing.admin.editing import EditingAdmin
from pricing.catalogues import files
from pricing.catalogues.answers import changed_answers, column_choices
from pricing.catalogues.answers import labels as answers_labels
from pricing.catalogues.importing import importer
from pricing.catalogues.missing import parts
from pricing.catalogues.reports import report, sheet_summaries
from pricing.catalogues.rows import row_source
from pricing.feeds.raw_requests import mask_secrets
from pricing.following.sources.selectors import describe_missing_worker
from pricing.models import CatalogueFile, CatalogueSettings

REFRESH_SECONDS = 2
ANSWERS = (*changed_answers.PRICE_SETTINGS, "columns", "chosen_columns")  # of CatalogueSettings


class UploadForm(forms.ModelForm):  # type: ignore[type-arg]
    upload = forms.FileField(
        label="File",
        help_text="A workbook (.xlsx, .xls or .ods), or a CSV, tab-separated or XML file, also compressed with gzip.",
    )
    as_of = forms.SplitDateTimeField(
        required=False,
        widget=AdminSplitDateTime,
        label="Prices as of",
        help_text="The time of the prices in UTC. If empty, the current time.",
    )

    class Meta:
        model = CatalogueFile
        fields = ("merchant",)

    def clean_upload(self) -> Any:
        upload = self.cleaned_data["upload"]
        if upload.size > settings.CATALOGUE_MAX_BYTES:
            raise forms.ValidationError(str(files.FileTooLargeError()))
        return upload

    def clean_as_of(self) -> datetime | None:
        as_of: datetime | None = self.cleaned_data["as_of"]
        if as_of and as_of > timezone.now() + settings.FEED_CLOCK_TOLERANCE:
            raise forms.ValidationError("This time is in the future.")
        return as_of


@admin.register(CatalogueFile)
class CatalogueFileAdmin(ReadOnlyAdmin):
    form = UploadForm
    change_form_template = "admin/pricing/cataloguefile/change_form.html"
    list_display = ("id", "merchant", "name", "state", "received_at", "seen", "changed", "refused", "absent", "error")
    list_filter = ("status", "merchant")
    list_select_related = ("merchant",)
    search_fields = ("=id", "name", "=sha256")
    actions = ("accept_size",)
    detail_fields = ("merchant", "name", "state", "error", "as_of", "received_at", "finished_at", "bytes", "sha256")

    @admin.display(description="status", ordering="status")
    def state(self, file: CatalogueFile) -> str:
        if files.find_import_failure(file):
            return labels.IMPORT_FAILED
        if file.status == CatalogueFile.Status.UPLOADED and not file.queued:
            return labels.NOT_PUBLISHED
        return file.get_status_display()

    @admin.display(description="rejected")
    def refused(self, file: CatalogueFile) -> int:
        """Counts the unreadable rows too, as the report does."""
        return file.unread + file.rejected

    def get_queryset(self, request: HttpRequest) -> QuerySet[CatalogueFile]:
        return super().get_queryset(request).exclude(files.IS_DRAFT).defer("changes")

    def has_add_permission(self, request: HttpRequest) -> bool:
        return request.user.has_perm("pricing.add_cataloguefile")

    def has_review_permission(self, request: HttpRequest) -> bool:
        return request.user.has_perm("pricing.change_cataloguesettings")

    def get_fields(self, request: HttpRequest, obj: Any = None) -> tuple[str, ...]:
        return ("merchant", "upload", "as_of") if obj is None else self.detail_fields

    def save_model(self, request: HttpRequest, obj: CatalogueFile, form: Any, change: bool) -> None:
        now = timezone.now()
        upload = form.cleaned_data["upload"]
        stored = files.receive(
            merchant=obj.merchant,
            name=upload.name,
            data=upload.chunks(),
            as_of=form.cleaned_data["as_of"] or now,
            send=True,
            by=str(request.user.pk),
            now=now,
        )
        obj.pk, obj.name = stored.pk, stored.name

    def response_add(
        self, request: HttpRequest, obj: CatalogueFile, post_url_continue: str | None = None
    ) -> HttpResponse:
        self.message_user(request, labels.FILE_UPLOADED.format(name=obj.name))
        return redirect_to_record(request, CatalogueFile, obj.pk)

    def change_view(
        self, request: HttpRequest, object_id: str, form_url: str = "", extra_context: dict[str, Any] | None = None
    ) -> HttpResponse:
        file = self.get_object(request, object_id)
        context = extra_context or {}
        if file is not None:
            shown = report.as_json(file)
            rejected_rows, absent_names = report.list_remarks(file)
            failure = files.find_import_failure(file)
            is_waiting = file.is_importing and not failure
            needs_worker = is_waiting and file.status == CatalogueFile.Status.UPLOADED
            context = context | {
                "report": shown,
                "rejected_rows": rejected_rows,
                "absent_names": absent_names,
                "sheets": sheet_summaries.summarize(file.sheets),
                "counts": [(labels.ROW_COUNTS[name], shown[name]) for name in report.COUNTS],
                "failure": failure,
                "refresh_seconds": REFRESH_SECONDS if is_waiting else None,
                "missing_worker": describe_missing_worker() if needs_worker else "",
                "document": mask_secrets(row_source.read_excerpt(file, source_id=request.GET.get("listing", ""))),
            }
        return super().change_view(request, object_id, form_url, context)

    @admin.action(description="Accept the number of rows as normal", permissions=["review"])
    def accept_size(self, request: HttpRequest, queryset: QuerySet[CatalogueFile]) -> None:
        for file in queryset.order_by("pk"):
            with transaction.atomic():  # the change and its log entry
                accepted = importer.accept_size(file_id=file.pk)
                if accepted:
                    self.log_change(request, file, f"Accepted {file.rows:,} rows as normal.")
            if accepted:
                self.message_user(request, labels.FILE_SIZE_ACCEPTED.format(merchant=file.merchant, rows=file.rows))
            else:
                self.message_user(request, labels.FILE_SIZE_NOT_ACCEPTED.format(name=file.name), messages.WARNING)


class SettingsForm(forms.ModelForm):  # type: ignore[type-arg]
    """Refuses settings that the readers do not support, at their field. Asks since when a changed answer holds."""

    since = forms.ChoiceField(
        label=answers_labels.SINCE_WHEN,
        help_text=f"{answers_labels.SINCE_IN_SETTINGS} {answers_labels.SINCE_HELP}",
        widget=AdminRadioSelect(attrs={"class": "radiolist"}),
        required=False,
    )

    class Meta:
        model = CatalogueSettings
        fields = (
            *("merchant", "format", "encoding", "delimiter", "decimal_sign", "unit", "currency", "tax", "columns"),
            *("chosen_columns", "since", "open_end", "absent", "smallest_share", "short_files", "take_broken"),
        )

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        if "delimiter" in self.fields:  # not for staff who may only view the settings
            self.fields["delimiter"].strip = False  # type: ignore[attr-defined]  # it may be a tab
        self.lists = _list_sent_files(self.instance)
        if "since" in self.fields:
            choices = changed_answers.list_choices(self.lists, for_next=answers_labels.FROM_NEXT_LIST)
            self.fields["since"].choices = choices  # type: ignore[attr-defined]

    def changes_answer(self) -> bool:
        return bool(self.lists) and any(name in self.changed_data for name in ANSWERS)

    def clean_columns(self) -> Any:
        return self.cleaned_data["columns"] or {}

    def clean_chosen_columns(self) -> Any:
        return self.cleaned_data["chosen_columns"] or {}

    def clean(self) -> dict[str, Any]:
        cleaned = super().clean() or {}
        if not self.errors:
            merchant = cleaned.get("merchant") or self.instance.merchant  # read-only once the settings exist
            values = {name: value for name, value in cleaned.items() if name != "since"}
            try:
                row_source.file_settings(CatalogueSettings(**values | {"merchant": merchant}))
            except (ValueError, TypeError, AttributeError) as error:
                field, _, reason = str(error).partition(": ")
                self.add_error(*((field, reason) if field in self.fields else ("columns", str(error))))
        if not self.errors and self.changes_answer() and not cleaned.get("since"):
            self.add_error("since", answers_labels.SINCE_MISSING)
        return cleaned


def _list_sent_files(stored: CatalogueSettings | None) -> list[CatalogueFile]:
    """Returns the merchant's imported files, newest first, unless its last one is the list of a followed shop."""
    if stored is None or not stored.pk:
        return []
    imported = row_source.imported_files(stored.pk).only("name", "as_of", "is_copy", "settings")
    last = imported.first()
    return list(imported.filter(files.IS_SENT)) if last and last.is_sent else []


@admin.register(CatalogueSettings)
class CatalogueSettingsAdmin(EditingAdmin):
    form = SettingsForm
    list_display = ("merchant", "format", "absent", "smallest_share", "rows", "as_of")
    list_select_related = ("merchant",)

    def get_readonly_fields(self, request: HttpRequest, obj: Any = None) -> tuple[str, ...]:
        return ("merchant",) if obj else ()

    def get_fields(self, request: HttpRequest, obj: Any = None) -> list[Any]:
        is_asked = self.has_change_permission(request, obj) and bool(_list_sent_files(obj))
        return [name for name in super().get_fields(request, obj) if is_asked or name != "since"]

    def save_model(self, request: HttpRequest, obj: CatalogueSettings, form: Any, change: bool) -> None:
        now, since = timezone.now(), form.cleaned_data.get("since")
        if form.changes_answer():
            obj.answers_since = changed_answers.time_of_choice(since, form.lists, next_at=now)
        super().save_model(request, obj, form, change)
        if form.changes_answer() and since != changed_answers.NEXT:
            last = CatalogueFile.objects.get(pk=form.lists[0].pk)
            if again := column_choices.read_again(last, now=now):
                self.message_user(request, answers_labels.READING_AGAIN.format(name=again.name))
            else:
                self.message_user(request, answers_labels.WAITS_FOR_LIST, messages.WARNING)
        transaction.on_commit(lambda: parts.restore(obj.merchant, now=timezone.now()))  # it commits in chunks
