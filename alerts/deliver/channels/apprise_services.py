"""Sends notifications to chat and push services with Apprise.

Accepts only services whose host is fixed in Apprise's code or named in settings.ALERT_SERVERS, so that nobody can
choose another host on our network; no options, which could read a file, disable certificate checks or extend a timeout;
and no redirects. Apprise is optional: without it no service can be added, and deliveries to existing ones fail.
"""

from __future__ import annotations

import re
from importlib.util import find_spec
from typing import Any
from urllib.parse import quote, unquote_to_bytes, urlsplit

from django.conf import settings

from alerts import labels
from alerts.deliver.channels import apprise_failures, chat_urls, plain_text, slack_message
from security import safe_http

if find_spec("apprise") is not None:
    import apprise as installed
else:  # pragma: no cover (the tests install it)
    installed = None  # type: ignore[assignment]

# By scheme: the name, and the only hosts that may be contacted (the tests check the actual requests).
SERVICES = {
    "discord": ("Discord", {"discord.com"}),
    "ntfy": ("ntfy.sh", {"ntfy.sh"}),
    "pbul": ("Pushbullet", {"api.pushbullet.com"}),
    "pover": ("Pushover", {"api.pushover.net"}),
    "prowl": ("Prowl", {"api.prowlapp.com"}),
    "slack": ("Slack", {"slack.com", "hooks.slack.com", "hooks.slack-gov.com"}),
    "tgram": ("Telegram", {"api.telegram.org"}),
}
# By scheme: the services whose address names their server. The schemes that end with an s use https.
SELF_HOSTED = {
    "gotify": "Gotify",
    "gotifys": "Gotify",
    "hassio": "Home Assistant",
    "hassios": "Home Assistant",
    "ntfy": "ntfy",
    "ntfys": "ntfy",
}
LONGEST_ADDRESS = 500
_ADDRESS = re.compile(r"([a-z]+)://[A-Za-z0-9@/_:.#+=\[\]-]+")
# The password of a self-hosted server ends at the last @, and can have any character.
_LOGIN = re.compile(rf"(?P<start>(?:{'|'.join(SELF_HOSTED)})://[A-Za-z0-9_.+=-]*:)(?P<password>.+)@(?P<rest>[^@]+)")
# The topics that we create. With others, users could post to topics that are reserved for the site's ntfy account.
_OUR_TOPIC = re.compile(r"ntfy://winecellar-[0-9a-f]+")
# A topic's address as a browser or an ntfy app shows it.
_TOPIC_URL = re.compile(r"(?:(?:https?|ntfys?)://)?ntfy\.sh/(?P<topic>[a-z0-9_-]+)/?", re.IGNORECASE)


class RefusedServiceError(Exception):
    """We do not accept this address. The message tells its owner why."""


def available_services() -> list[str]:
    """Returns the names of the services that can be added: none without Apprise."""
    return [name for name, _ in SERVICES.values()] if installed is not None else []


def convert_topic_url(text: str) -> str | None:
    """Returns the Apprise address for the URL of a topic on ntfy.sh, and None for every other text."""
    found = _TOPIC_URL.fullmatch(text)
    return f"ntfy://{found['topic']}" if found else None


def read_address(text: str) -> str:
    """Returns the name of the service that an address belongs to. Raises RefusedServiceError."""
    if installed is None:
        raise RefusedServiceError(labels.HTTPS_ONLY)
    scheme = text.partition("://")[0]
    if scheme not in SERVICES and scheme not in SELF_HOSTED:
        schemes = {*SERVICES, *SELF_HOSTED} if settings.ALERT_SERVERS else {*SERVICES}
        *others, last = (f"{each}://" for each in ("https", *sorted(schemes)))
        raise RefusedServiceError(labels.UNKNOWN_SCHEME.format(others=", ".join(others), last=last))
    login = _LOGIN.fullmatch(text)
    without_password = f"{login['start']}@{login['rest']}" if login else text
    if len(text) > LONGEST_ADDRESS or not _ADDRESS.fullmatch(without_password):
        raise RefusedServiceError(labels.INVALID_ADDRESS)
    name = SELF_HOSTED.get(scheme) or SERVICES[scheme][0]
    service = _open(text)
    if service is None:
        raise RefusedServiceError(labels.INVALID_FOR_SERVICE.format(service=name))
    if _is_self_hosted(scheme, service):
        _check_server(service)
    elif name == "ntfy":
        _check_public_topic(text)
        return "ntfy.sh"
    return name


def read_chat_url(url: str, *, chat: str) -> str:
    """Returns the Apprise address for a URL on a host of Discord or Slack. Raises RefusedServiceError."""
    if installed is None:
        raise RefusedServiceError(labels.CHAT_UNAVAILABLE.format(chat=chat))
    address = chat_urls.to_apprise(url)
    if address is None:
        raise RefusedServiceError(labels.NOT_A_CHAT_WEBHOOK[chat])
    return address


def send(address: str, *, title: str, text: str) -> None:
    """Sends a message, which the service shows as plain text.

    Raises NotDeliveredError, or RefusedServiceError for a server that the operator no longer allows.
    """
    scheme = address.partition("://")[0]
    if settings.NTFY_TOKEN and _OUR_TOPIC.fullmatch(address):
        address += f"?mode=cloud&auth=token&token={settings.NTFY_TOKEN}"
    service = _open(address)
    if service is None:
        raise apprise_failures.NotDeliveredError(labels.SERVICE_UNSUPPORTED)
    if _is_self_hosted(scheme, service):
        _check_server(service)
    if scheme == "slack":
        slack_message.add_fallback(service)
    title, text = plain_text.escape_title(scheme, title), plain_text.escape_body(scheme, text)
    apprise_failures.notify(service, title=title, text=text)


def _is_self_hosted(scheme: str, service: Any) -> bool:
    is_ntfy_sh = getattr(service, "mode", "") == "cloud"
    return scheme in SELF_HOSTED and not is_ntfy_sh


def _check_server(service: Any) -> None:
    """Checks the server that Apprise has read from the address, since another parser might read another one."""
    protocol = "https" if service.secure else "http"
    port = "" if service.port is None else f":{service.port}"
    server = f"{protocol}://{service.host}{port}"
    if not safe_http.is_on_server(server, settings.ALERT_SERVERS):
        raise RefusedServiceError(labels.SERVER_NOT_ALLOWED.format(server=server))


def _check_public_topic(address: str) -> None:
    """Refuses `ntfy://nas:8080`. Without a topic, Apprise would publish on ntfy.sh, in the topic “nas”."""
    topic = address.partition("://")[2].rstrip("/").lower()
    own_hosts = [urlsplit(server).hostname for server in settings.ALERT_SERVERS]
    if ":" in topic or topic in own_hosts:
        raise RefusedServiceError(labels.TOPIC_MISSING)


def _open(address: str) -> Any:
    if installed is None:
        return None
    asset = installed.AppriseAsset(
        app_id="Winecellar",
        app_desc="Winecellar",
        image_url_mask="",  # or the reader's app would load Apprise's logo from GitHub
        image_url_logo="",
        async_mode=False,
        http_redirects=False,
        storage_mode="memory",  # nothing on the disk
        secure_logging=True,
        pgp_autogen=False,
        pem_autogen=False,
    )
    if address.startswith("discord://") and chat_urls.THREAD_OPTION in address:
        return _open_thread(address, asset)
    return installed.Apprise.instantiate(_encode_password(address), asset=asset)


def _open_thread(address: str, asset: Any) -> Any:
    """Opens a thread of Discord. Given as an option, it would make each message a card that links to Apprise."""
    webhook, _, thread = address.partition(chat_urls.THREAD_OPTION)
    webhook_id, _, token = webhook.removeprefix("discord://").partition("/")
    arguments = {"schema": "discord", "webhook_id": webhook_id, "webhook_token": token, "thread": thread}
    return installed.Apprise.instantiate(arguments, asset=asset)


def _encode_password(address: str) -> str:
    """Percent-encodes the whole password, so that Apprise can read no host or option in it."""
    login = _LOGIN.fullmatch(address)
    if login is None:
        return address
    # Servers expect UTF-8, but requests writes a password in Latin-1. So each byte becomes one character.
    password = unquote_to_bytes(login["password"]).decode("latin-1")
    return f"{login['start']}{quote(password, safe='')}@{login['rest']}"
