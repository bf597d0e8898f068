"""Serves the web app manifest, with which a phone installs the site and lists it in its share menu."""

from __future__ import annotations

from django.http import HttpRequest, JsonResponse
from django.templatetags.static import static
from django.urls import reverse
from django.views.decorators.cache import cache_control
from django.views.decorators.http import require_safe

from alerts.pasted.sharing import SHARED_FIELDS

ICON_SIZES = (192, 512)  # Chrome installs a site only with both
PAPER = "#fbf9f6"


@require_safe
@cache_control(public=True, max_age=86_400)
def manifest(request: HttpRequest) -> JsonResponse:
    icons = [
        {"src": static(f"icon-{size}.png"), "sizes": f"{size}x{size}", "type": "image/png", "purpose": "any maskable"}
        for size in ICON_SIZES
    ]
    document = {
        "name": "Winecellar",
        "start_url": reverse("home"),
        "display": "minimal-ui",
        "background_color": PAPER,
        "theme_color": PAPER,
        "icons": icons,
        "share_target": {
            "action": reverse("alert-add"),
            "method": "GET",
            "enctype": "application/x-www-form-urlencoded",
            "params": {name: name for name in SHARED_FIELDS},
        },
    }
    return JsonResponse(document, content_type="application/manifest+json")
