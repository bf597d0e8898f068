"""Tells the person who starts `serve` or `runserver` where the site is, and how to set it up."""

from __future__ import annotations

import logging
from datetime import timedelta
from urllib.parse import urlsplit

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
        _point_to_operator_pages(settings.SITE_URL)


def greet_developer(url: str) -> None:
    """Prints what a developer needs beside the `runserver` at this address. Prints nothing in production.

    The link depends on no account, so `createsuperuser` can come before or after it.
    """
    _say(labels.ONLY_PAGES_RUN)
    if settings.SITE_IS_LOCAL and urlsplit(url).port != urlsplit(settings.SITE_URL).port:
        _say(labels.LINKS_LEAD_ELSEWHERE.format(site_url=settings.SITE_URL, url=url))
    _point_to_operator_pages(url)


def describe_mailbox(url: str) -> str:
    return labels.EMAILS_STAY_HERE.format(url=url + reverse("mailbox"))


def _point_to_operator_pages(url: str) -> None:
    if not settings.EMAIL_URL:
        _say(describe_mailbox(url))
    if local_browsers.are_exempt():
        link = f"{url}{reverse('setup-browser')}?key={local_browsers.make_link_key()}"
        _say(labels.OPEN_BROWSER_LINK.format(link=link))


def _say(text: str) -> None:
    if not settings.LOG_JSON:
        print(text, flush=True)  # noqa: T201
