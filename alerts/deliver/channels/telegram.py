"""Connects people's Telegram chats in one click, with a bot of the site's own.

The settings page links to the bot with a key of the person. When they press “Start”, Telegram sends us that key and
their chat. A key works once, and a new password revokes it. To set it up, see docs/hosting/chat-and-push.md.
"""

from __future__ import annotations

import hashlib
import hmac
import json
import re
from datetime import timedelta
from typing import Any

from django.conf import settings
from django.contrib.auth import get_user_model
from django.core.cache import cache
from django.db import transaction
from django.http import Http404, HttpRequest, HttpResponse, JsonResponse
from django.urls import reverse
from django.utils import timezone
from django.utils.crypto import constant_time_compare
from django.views.decorators.csrf import csrf_exempt
from django.views.decorators.http import require_POST

from alerts import labels
from alerts.deliver.channels import services
from jobs.lib.http import client
from security.signed_links import LinkSigner

API = "https://api.telegram.org"
SECONDS = 20.0
LINK_LIFETIME = timedelta(hours=1)
SIGNER = LinkSigner("alerts.telegram", lifetime=LINK_LIFETIME)
# Telegram passes on up to 64 letters, digits, - and _. So the number of the person, the time and the signature, which
# always have 6 and 43 characters, are written without separators.
KEY = re.compile(r"([0-9]{1,15})([0-9A-Za-z]{6})([0-9A-Za-z_-]{43})")


def connect_url(user: Any) -> str:
    """Returns the link that opens the bot, or "" if the site has none."""
    name, _, token = settings.TELEGRAM_BOT.partition(":")
    return f"https://t.me/{name}?start={_signer(user).sign(str(user.pk)).replace(':', '')}" if token else ""


def _signer(user: Any) -> LinkSigner:
    """Binds the key to all that changes when an owner takes the account back. Each password has a random salt."""
    return SIGNER.bound_to(f"{user.reference} {user.password} {user.address_is_confirmed}")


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
    key = text.removeprefix("/start").strip()
    user_id = _read_key(key)
    try:
        with transaction.atomic():  # a key whose channel is refused stays unused
            if user_id is None or not _use_up(key):
                return labels.TELEGRAM_WITHOUT_KEY.format(url=settings.SITE_URL + reverse("notification-settings"))
            services.add_channel(user_id=user_id, address=f"tgram://{_token()}/{chat_id}", now=timezone.now())
    except services.ChannelRefusedError as error:
        return str(error)
    return labels.TELEGRAM_CONNECTED


def _read_key(key: str) -> int | None:
    """Returns the id of the active account that a key is for."""
    found = KEY.fullmatch(key)
    user = get_user_model().objects.filter(pk=found[1], is_active=True).first() if found else None
    if found is None or user is None:
        return None
    signers = [_signer(user)] if user.random_id else [_signer(user), SIGNER]  # its keys may be unbound
    return user.pk if any(signer.read(":".join(found.groups())) for signer in signers) else None


def _use_up(key: str) -> bool:
    """Returns False if the key was used before."""
    return cache.add(f"telegram-key:{services.hash_token(key)}", True, LINK_LIFETIME.total_seconds())


def _token() -> str:
    return str(settings.TELEGRAM_BOT).partition(":")[2]


def _webhook_secret() -> str:
    """Derives the secret from the bot's token, so that there is no second secret to configure."""
    return hmac.new(_token().encode(), b"webhook", hashlib.sha256).hexdigest()
