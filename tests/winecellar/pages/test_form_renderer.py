"""Widgets look as Django's templates render them."""

import re
from datetime import date

import pytest
from django import forms
from django.forms.renderers import DjangoTemplates

from winecellar.web.form_renderer import FormRenderer

CHOICES = [("", "Any"), ("a&b", "<A> & “b”"), (3, "Three"), ("More", [("x", "X"), ("y", "<Y>")])]


@pytest.mark.parametrize(
    ("widget", "value"),
    [
        (forms.TextInput(attrs={"size": 12, "maxlength": None, "required": True, "disabled": False}), '"<b>'),
        (forms.TextInput(attrs={'a"b': "'"}), None),
        (forms.HiddenInput(), 0),
        (forms.EmailInput(), ""),
        (forms.NumberInput(attrs={"step": 0.5}), 1234),
        (forms.DateInput(), date(2026, 3, 14)),
        (forms.PasswordInput(), "secret"),
        (forms.CheckboxInput(), True),
        (forms.CheckboxInput(), False),
        (forms.Select(choices=CHOICES), "a&b"),
        (forms.Select(choices=CHOICES, attrs={"id": "<"}), 3),
        (forms.Select(choices=CHOICES), "x"),
        (forms.Textarea(), "<b>"),
    ],
)
def test_a_widget_is_written_as_by_its_template(widget: forms.Widget, value: object) -> None:
    written, expected = (widget.render("na<me", value, renderer=each) for each in (FormRenderer(), DjangoTemplates()))
    assert written == re.sub(r"\n\s*\n", "\n", expected)  # Django leaves empty lines between options
