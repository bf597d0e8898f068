"""Escapes text for chat services, so that names from users and shops mention nobody, link nothing and format nothing.

A line of a message's body that is only a web address stays a link.
"""

from __future__ import annotations

import html
import re
from urllib.parse import quote

MARKDOWN = {"discord", "hassio", "hassios"}  # by Apprise's scheme
CHATS = {*MARKDOWN, "slack", "tgram"}  # push services show text as it is
INVISIBLE = "\u200b"  # a zero-width space
# Chats turn these into mentions, commands and links by themselves, and have no escape for it.
AUTOMATIC = re.compile(r"@|:(?=//)|(?<!\S)/(?=\w)|(?<=\w)\.(?=[^\W\d]{2})|(?<=\d)\.(?=\d+\.\d)")
MARKUP = re.compile(r"[\\*_~`|\[\]<>#]|^-")
LINK = re.compile(r"https?://\S+")


def escape_title(scheme: str, title: str) -> str:
    return _escape(scheme, title) if scheme in CHATS else title


def escape_body(scheme: str, body: str) -> str:
    if scheme not in CHATS:
        return body
    return "\n".join(
        _link(scheme, line) if LINK.fullmatch(line) else _escape(scheme, line) for line in body.split("\n")
    )


def _escape(scheme: str, text: str) -> str:
    text = AUTOMATIC.sub(rf"\g<0>{INVISIBLE}", text)
    if scheme in MARKDOWN:
        return MARKUP.sub(r"\\\g<0>", text)
    return html.escape(text, quote=False) if scheme == "tgram" else text  # Apprise escapes for Slack


def _link(scheme: str, url: str) -> str:
    url = quote(url, safe="%/:?&=#+,;!$")
    return html.escape(url) if scheme == "tgram" else url
