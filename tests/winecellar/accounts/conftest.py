"""People, their browsers and their mailboxes. Each test begins without counted attempts."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest
from django.core import mail
from django.core.cache import cache
from django.test import Client

from jobs.worker.process.draining import drain
from tests.helpers.cast import person
from tests.helpers.schemas.published import every_event_is_of_its_schema  # noqa: F401
from winecellar.accounts.models import User

PASSWORD = "a-cellar-of-tests"


@pytest.fixture(autouse=True)
def _nothing_counted(request: pytest.FixtureRequest) -> Iterator[None]:
    yield
    if "transactional_db" in request.fixturenames:
        cache.clear()


@pytest.fixture
def alice(db: None) -> User:
    return with_password(person("alice"))


@pytest.fixture
def stranger() -> Client:
    return Client()


@pytest.fixture
def as_alice(alice: User) -> Client:
    client = Client()
    client.force_login(alice)
    return client


def with_password(user: User) -> User:
    user.set_password(PASSWORD)
    user.save(update_fields=["password"])
    return user


def mails() -> list[mail.EmailMessage]:
    """Lets the worker send waiting emails, and returns those it sent."""
    mail.outbox = []
    drain()
    return list(mail.outbox)


def mail_to(address: str) -> mail.EmailMessage:
    """Lets the worker send waiting emails, and returns the only one to this address."""
    (message,) = [message for message in mails() if message.to == [address]]
    return message


def link_in(message: mail.EmailMessage) -> str:
    """Returns the path of the only link in the text, without its host."""
    (link,) = re.findall(r"https?://[^/\s]+(/\S+)", str(message.body))
    return str(link)
