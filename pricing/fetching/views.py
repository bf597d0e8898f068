"""Serves the key directory, with which shops verify our signed requests."""

from __future__ import annotations

from datetime import timedelta

from django.http import Http404, HttpRequest, HttpResponse
from django.utils import timezone
from django.views.decorators.cache import cache_control
from django.views.decorators.http import require_safe

from pricing.fetching import signing
from security import web_bot_auth

CACHE_SECONDS = 3_600  # so long, a shop may not know a new key
PROOF_LIFETIME = timedelta(days=7)  # verifiers pass directories on, and drop a key when its proof expires


@require_safe
@cache_control(max_age=CACHE_SECONDS)
def key_directory(request: HttpRequest) -> HttpResponse:
    if signing.public_origin() is None:
        raise Http404
    key, now = signing.load_key(), timezone.now()
    directory = web_bot_auth.write_directory(key)
    origin = f"https://{request.get_host()}"
    proof = web_bot_auth.sign_directory(key, directory, origin=origin, created=now, expires=now + PROOF_LIFETIME)
    return HttpResponse(directory, content_type=web_bot_auth.DIRECTORY_TYPE, headers=proof)
