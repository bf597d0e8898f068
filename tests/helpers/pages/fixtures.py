"""Who looks at the pages, and what there is to see."""

import pytest
from django.test import Client

from tests.helpers.cast import person
from tests.helpers.pages.cellar import fill_cellar
from winecellar.accounts.models import User

PASSWORD = "a-cellar-of-tests"


@pytest.fixture
def alice(db: None) -> User:
    user = person("alice")
    user.set_password(PASSWORD)
    user.save(update_fields=["password"])
    return user


@pytest.fixture
def stranger() -> Client:
    return Client()


@pytest.fixture
def as_alice(alice: User) -> Client:
    client = Client()
    client.force_login(alice)
    return client


@pytest.fixture
def cellar(db: None) -> None:
    """Montrose with two merchants and history, and a wine that nobody offers."""
    fill_cellar()
