"""Turns the webhook URLs that Discord and Slack give to their users into Apprise addresses. Pure functions.

Both refuse a CloudEvent, so these URLs cannot be webhooks of ours. Apprise reads some of them itself, but it obeys any
options in them, and knows neither Discord's other hosts and API versions nor its `thread_id`.
"""

from __future__ import annotations

import re
from urllib.parse import SplitResult, parse_qs, urlsplit

CHAT_OF_DOMAIN = {
    "discord.com": "Discord",
    "discordapp.com": "Discord",
    "discord.gg": "Discord",
    "slack.com": "Slack",
    "slack-gov.com": "Slack",
}
THREAD_OPTION = "?thread="
# With /slack or /github at its end, it is the same webhook, for bodies in those formats.
_DISCORD_PATH = re.compile(r"/api(?:/v[0-9]+)?/webhooks/(?P<tokens>[0-9]+/[A-Za-z0-9_-]+)(?:/slack|/github)?/?")
_DISCORD_THREAD = re.compile(r"[0-9]+")
# Only incoming webhooks. A workflow's webhook shows only the variables that its author has declared.
_SLACK_PATH = re.compile(r"/services/(?P<tokens>[A-Z0-9]+/[A-Z0-9]+/[A-Za-z0-9]+)/?")
_SLACK_OPTIONS = {"hooks.slack.com": "", "hooks.slack-gov.com": "?mode=gov-hook"}


def find_chat(address: str) -> str | None:
    """Returns “Discord” or “Slack” for any URL on their hosts, also for one that takes no messages."""
    try:
        parts = urlsplit(address)
    except ValueError:
        return None
    if parts.scheme not in ("http", "https") or parts.hostname is None:
        return None
    domain = ".".join(parts.hostname.split(".")[-2:])
    return CHAT_OF_DOMAIN.get(domain)


def to_apprise(address: str) -> str | None:
    """Returns the Apprise address for a webhook URL of Discord or Slack, and None for every other address."""
    match find_chat(address):
        case "Discord":
            return _convert_discord(urlsplit(address))
        case "Slack":
            return _convert_slack(urlsplit(address))
    return None


def _convert_discord(url: SplitResult) -> str | None:
    path = _DISCORD_PATH.fullmatch(url.path)
    if path is None:
        return None
    address = f"discord://{path['tokens']}"
    threads = parse_qs(url.query).get("thread_id")
    if threads is None:
        return address
    if not _DISCORD_THREAD.fullmatch(threads[0]):
        return None
    return address + THREAD_OPTION + threads[0]


def _convert_slack(url: SplitResult) -> str | None:
    path = _SLACK_PATH.fullmatch(url.path)
    if path is None or url.hostname not in _SLACK_OPTIONS:
        return None
    return f"slack://{path['tokens']}{_SLACK_OPTIONS[url.hostname]}"
