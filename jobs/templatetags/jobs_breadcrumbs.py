"""Writes the breadcrumbs of our own admin pages, in the markup that the installed Django has styles for."""

from typing import Any

import django
from django import template
from django.shortcuts import resolve_url

register = template.Library()


@register.inclusion_tag("admin/jobs/_breadcrumbs.html")
def breadcrumbs(*trail: str) -> dict[str, Any]:
    """Renders the trail from “Home” to the current page.

    `trail` has the label and the URL, or the URL's name, of each page between them, and last the current page's label.
    """
    *parents, current = ["Home", "admin:index", *trail]
    labels, targets = parents[::2], parents[1::2]
    return {
        "links": [(label, resolve_url(target)) for label, target in zip(labels, targets, strict=True)],
        "current": current,
        "as_list": django.VERSION >= (6, 1),
    }
