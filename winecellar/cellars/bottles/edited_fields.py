"""Lets the forms for bottles and notes write only what their person has changed, also after Back or a conflict."""

from __future__ import annotations

import hashlib

from django import forms

from security.sent_forms import IS_CORRECTION

SHOWN = "shown"  # the hidden field of cellar/_seen.html


class CellarEntryForm(forms.Form):
    """A form that adds bottles or a note, or edits them. Call `keep_typed` or `keep_stored` once it has its fields."""

    @property
    def is_correction(self) -> bool:
        """Returns whether it has only the fields that were changed after Back. Show it, instead of saving it."""
        return IS_CORRECTION in self.data

    def keep_typed(self) -> None:
        """Prepares a form that adds something. Back restores all its fields, so that we know it if it is sent again."""
        for field in self.fields.values():
            field.widget.attrs.pop("autocomplete", None)

    def keep_stored(self) -> None:
        """Prepares an edit. Each field that was sent as its page showed it gets the value that is stored now."""
        for field in self.fields.values():
            if not isinstance(field.widget, forms.Textarea):  # Back must not restore a count that has changed since
                field.widget.attrs["autocomplete"] = "off"
        if not self.is_bound:
            return

        data = dict(self.data.items())
        shown = data.get(SHOWN, "").split()
        for name in self.fields:
            is_left_out = self.is_correction and name not in data
            if is_left_out or _make_tag(name, data.get(name, "")) in shown:
                data[name] = self._format_stored(name)
        self.data = data

    def describe_shown(self) -> str:
        """Returns the value of the hidden field, by which `keep_stored` knows what the page showed."""
        return " ".join(_make_tag(name, self._format_stored(name)) for name in self.fields)

    def _format_stored(self, name: str) -> str:
        """Returns what a browser sends for a field that its person leaves alone."""
        field = self.fields[name]
        value = field.prepare_value(self.get_initial_for_field(field, name))
        return "".join(field.widget.format_value(value) or "")  # a select gives a list of one


def _make_tag(name: str, value: object) -> str:
    lines = str(value).strip().splitlines()  # browsers change line breaks
    return hashlib.blake2s(repr((name, lines)).encode(), digest_size=6).hexdigest()
