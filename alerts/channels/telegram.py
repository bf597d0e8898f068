"""Connects people's Telegram chats in one click, with a bot of the site's own.

The settings page links to the bot with a key of the person. When they press “Start”, Telegram sends us that key and
their chat. To set it up, see docs/channels.md.
"""

from __future__ import annotations

import hashlib
import hmac
import json
import re
from datetime import timedelta

from django.conf import settings
from django.contrib.auth import get_user_model
from django.http import Http404, HttpRequest, HttpResponse, JsonResponse
from django.urls import reverse
from django.utils import timezone
from django.utils.crypto import constant_time_compare
from django.views.decorators.csrf import csrf_exempt
from django.views.decorators.http import require_POST

from alerts import labels
from alerts.channels import services
from jobs.lib.http import client
from security.signed_links import LinkSigner

API = "https://api.telegram.org"
SECONDS = 20.0
LINK_LIFETIME = timedelta(hours=1)
SIGNER = LinkSigner("alerts.telegram", lifetime=LINK_LIFETIME)
# Telegram passes on up to 64 letters, digits, - and _. So the number of the person, the time and the signature, which
# always have 6 and 43 characters, are written without separators.
KEY = re.compile(r"([0-9]+)([0-9A-Za-z]{6})([0-9A-Za-z_-]{43})")


def connect_url(user_id: int) -> str:
    """Returns the link that opens the bot, or "" if the site has none."""
    name, _, token = settings.TELEGRAM_BOT.partition(":")
    return f"https://t.me/{name}?start={SIGNER.sign(str(user_id)).replace(':', '')}" if token else ""


def register_webhook() -> int:
    """Registers our webhook for the bot's messages with Telegram. Returns the status of its answer.

    Raises NoAnswerError.
    """
    body = {
        "url": settings.SITE_URL + reverse("telegram"),
        "secret_token": _webhook_secret(),
        "allowed_updates": ["message"],
    }
    headers = {"Content-Type": "application/json"}
    url = f"{API}/bot{_token()}/setWebhook"
    return client.request("POST", url, body=json.dumps(body).encode(), headers=headers, seconds=SECONDS).status


@csrf_exempt  # called by Telegram, which has no cookie
@require_POST
def webhook(request: HttpRequest) -> HttpResponse:
    """Answers a message to the bot, and adds the channel if it has a valid key."""
    if not settings.TELEGRAM_BOT:
        raise Http404("TELEGRAM_BOT is not set")
    if not constant_time_compare(request.headers.get("X-Telegram-Bot-Api-Secret-Token", ""), _webhook_secret()):
        return HttpResponse(status=401)
    try:
        message = json.loads(request.body)["message"]
        chat_id, is_private, text = int(message["chat"]["id"]), message["chat"]["type"] == "private", message["text"]
    except (ValueError, KeyError, TypeError):
        return HttpResponse()  # a photo, for example
    if not is_private or not isinstance(text, str):
        return HttpResponse()
    return JsonResponse({"method": "sendMessage", "chat_id": chat_id, "text": _connect(text, chat_id)})


def _connect(text: str, chat_id: int) -> str:
    """Returns what the bot answers."""
    user_id = _read_key(text.removeprefix("/start").strip())
    if user_id is None or not get_user_model().objects.filter(pk=user_id, is_active=True).exists():
        return labels.TELEGRAM_WITHOUT_KEY.format(url=settings.SITE_URL + reverse("notification-settings"))
    try:
        services.add_channel(user_id=user_id, address=f"tgram://{_token()}/{chat_id}", now=timezone.now())
    except services.ChannelRefusedError as error:
        return str(error)
    return labels.TELEGRAM_CONNECTED


def _read_key(key: str) -> int | None:
    found = KEY.fullmatch(key)
    user_id = SIGNER.read(":".join(found.groups())) if found else None
    return int(user_id) if user_id else None


def _token() -> str:
    return str(settings.TELEGRAM_BOT).partition(":")[2]


def _webhook_secret() -> str:
    """Derives the secret from the bot's token, so that there is no second secret to configure."""
    return hmac.new(_token().encode(), b"webhook", hashlib.sha256).hexdigest()
