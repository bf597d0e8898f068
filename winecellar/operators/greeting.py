"""Tells the person who starts `serve` where the site is, and how to set it up."""

from __future__ import annotations

import logging
from datetime import timedelta

import structlog
from django.conf import settings
from django.urls import reverse

from winecellar.accounts import local_browsers
from winecellar.operators import labels, setup_links

log = structlog.get_logger(__name__)


def announce_start() -> None:
    """Shows that something happens while the database is prepared."""
    _say(labels.STARTING)


def greet() -> None:
    """Prints the setup link, or the address once there is an operator. A log in JSON gets only the link, as JSON."""
    link = setup_links.issue_link()
    if link and settings.LOG_JSON:
        logging.getLogger(__name__).setLevel(logging.WARNING)  # whatever LOG_LEVEL is
        log.warning("setup.link", url=link)
    elif link:
        _say(labels.OPEN_SETUP_LINK.format(link=link, hours=round(settings.SETUP_LINK_LIFETIME / timedelta(hours=1))))
    else:
        _say(labels.SITE_RUNS.format(url=settings.SITE_URL))
        if not settings.EMAIL_URL:
            _say(labels.EMAILS_STAY_HERE.format(url=settings.SITE_URL + reverse("mailbox")))
        if local_browsers.are_exempt():
            browser_link = f"{settings.SITE_URL}{reverse('setup-browser')}?key={local_browsers.make_link_key()}"
            _say(labels.OPEN_BROWSER_LINK.format(link=browser_link))


def _say(text: str) -> None:
    if not settings.LOG_JSON:
        print(text, flush=True)  # noqa: T201
