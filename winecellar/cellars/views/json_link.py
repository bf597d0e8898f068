"""Serves a cellar as JSON. The secret link is the only credential."""

from django.conf import settings
from django.http import HttpRequest, JsonResponse
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_safe

from security import rate_limits
from winecellar.cellars.importing.apply.tasks import ask_to_prepare
from winecellar.cellars.json_link import labels
from winecellar.cellars.json_link.document import describe_cellar
from winecellar.cellars.json_link.services import find_linked_cellar
from winecellar.cellars.matching.facts import ManyUndescribedError

RETRY_AFTER_SECONDS = 600
PREPARING_SECONDS = 60
MAX_ID_DIGITS = 18


@never_cache
@require_safe
def cellar_json(request: HttpRequest, key: str) -> JsonResponse:
    response = _respond(request, key)
    response["X-Robots-Tag"] = "noindex, nofollow"
    response["Referrer-Policy"] = "no-referrer"
    return response


def _respond(request: HttpRequest, key: str) -> JsonResponse:
    # Unknown links count too, so that guessing is limited.
    if not rate_limits.consume(request, action="json", key=key, rates={"json": settings.CELLAR_JSON_RATES}):
        headers = {"Retry-After": str(RETRY_AFTER_SECONDS)}
        return JsonResponse({"error": labels.TOO_MANY_REQUESTS}, status=429, headers=headers)
    cellar = find_linked_cellar(key)
    if cellar is None:
        return JsonResponse({"error": labels.UNKNOWN_LINK}, status=404)
    after = request.GET.get("after", "0")
    if not after.isdecimal() or len(after) > MAX_ID_DIGITS:
        return JsonResponse({"error": labels.INVALID_AFTER}, status=400)
    link = settings.SITE_URL + request.path
    try:
        return JsonResponse(describe_cellar(cellar, link=link, after=int(after), now=timezone.now()))
    except ManyUndescribedError:
        ask_to_prepare(cellar.pk)
        headers = {"Retry-After": str(PREPARING_SECONDS)}
        return JsonResponse({"error": labels.PREPARING}, status=503, headers=headers)
