"""Defines form widgets and fields that Django does not have."""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from django import forms
from django.forms.utils import flatatt
from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

YES, NO = "yes", "no"
WINE_ID = re.compile(r"wn_[A-Za-z0-9_]{1,37}")
MAX_WINES = 20


class LongSelect(forms.Select):
    """Renders hundreds of options at once. Django's widget renders a template for each, which takes 0.1 s."""

    def render(self, name: str, value: Any, attrs: dict[str, Any] | None = None, renderer: Any = None) -> SafeString:
        choices = tuple((code, str(label)) for code, label in self.choices)
        options = _render_options(choices, value)
        attributes = self.build_attrs({**self.attrs, "name": name}, attrs)
        return format_html("<select{}>{}</select>", flatatt(attributes), options)


@lru_cache(maxsize=32)
def _render_options(choices: tuple[tuple[str, str], ...], chosen: str | None) -> SafeString:
    options = ((code, " selected" if code == chosen else "", label) for code, label in choices)
    return format_html_join("", '<option value="{}"{}>{}</option>', options)


class YesNoCheckbox(forms.CheckboxInput):
    """Sends “no” if it is not ticked, so that a request without the field can mean the default."""

    def __init__(self) -> None:
        super().__init__({"value": YES}, check_test=lambda value: value in (True, YES))

    def format_value(self, value: Any) -> None:
        return None

    def render(self, name: str, value: Any, attrs: dict[str, Any] | None = None, renderer: Any = None) -> SafeString:
        checkbox = super().render(name, value, attrs, renderer)
        return format_html('<input type="hidden" name="{}" value="{}">{}', name, NO, checkbox)

    def value_from_datadict(self, data: Mapping[str, Any], files: Any, name: str) -> Any:
        return data[name] != NO if data.get(name) else None


class YesNoField(forms.Field):
    """A checkbox. If a request leaves it out, it has its `initial` value."""

    widget = YesNoCheckbox

    def __init__(self, *, label: str) -> None:
        super().__init__(label=label, required=False)

    def to_python(self, value: Any) -> bool:
        return bool(self.initial if value is None else value)

    def bound_data(self, data: Any, initial: Any) -> bool:
        return self.to_python(data)


class WineIdsField(forms.Field):
    """Checkboxes that the template writes, each with the ID of a wine. An address has the IDs joined by commas."""

    widget = forms.MultipleHiddenInput

    def __init__(self) -> None:
        super().__init__(required=False)

    def to_python(self, value: Any) -> list[str]:
        text = value if isinstance(value, str) else ",".join(value or ())
        return list(dict.fromkeys(WINE_ID.findall(text)))[:MAX_WINES]
