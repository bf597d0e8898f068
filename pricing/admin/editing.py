"""Lets the admin's forms save only what the operator has changed, since workers and other people write the same rows.

Each page carries the values that it showed. A field that comes back as it was shown keeps the value that it has now.
"""

from __future__ import annotations

from copy import deepcopy
from typing import Any

from django import forms
from django.contrib import admin
from django.db.models import Model
from django.http import HttpRequest


def _read_columns(row: Model) -> dict[str, Any]:
    return {field.attname: getattr(row, field.attname) for field in row._meta.concrete_fields}


class EditingForm(forms.ModelForm):  # type: ignore[type-arg]
    """Has in `changed_data` the fields that differ from what its page showed, and ignores what was sent for the rest.

    `edited_together`: fields that make sense only together. If one was changed, all are taken as they were sent.
    """

    edited_together: frozenset[str] = frozenset()

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.loaded_columns = deepcopy(_read_columns(self.instance))
        self.editable = [name for name, field in self.fields.items() if not field.disabled]
        shown_values = [name for name in self.editable if self.add_initial_prefix(name) in self.data]
        self.is_edit = not self.instance._state.adding and (not self.is_bound or bool(shown_values))
        if self.is_edit:
            for name in self.editable:
                self.fields[name].show_hidden_initial = True

    def full_clean(self) -> None:
        untouched = self._list_untouched_fields() if self.is_bound and self.is_edit else []
        # Django gives a disabled field its present value. A page with errors shows it enabled again.
        for field in untouched:
            field.disabled = True
        super().full_clean()
        for field in untouched:
            field.disabled = False

    def _list_untouched_fields(self) -> list[forms.Field]:
        edited = set(self.changed_data)
        if edited & self.edited_together:
            edited |= self.edited_together
        return [self.fields[name] for name in self.editable if name not in edited]


class EditingAdmin(admin.ModelAdmin):  # type: ignore[type-arg]
    """The base class for tables that operators edit. It writes only the columns that the request has changed."""

    def get_form(self, request: HttpRequest, obj: Any = None, change: bool = False, **options: Any) -> Any:
        form = super().get_form(request, obj, change=change, **options)
        if issubclass(form, EditingForm):
            return form
        return type(form.__name__, (EditingForm, form), {"Meta": form.Meta})  # type: ignore[attr-defined]

    def save_model(self, request: HttpRequest, obj: Any, form: Any, change: bool) -> None:
        if not change:
            obj.save()
            return
        columns = _read_columns(obj)
        obj.save(update_fields=[name for name in columns if columns[name] != form.loaded_columns[name]])
