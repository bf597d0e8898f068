import pytest
from django.core.cache import cache
from django.test import Client

from tests.helpers import cast
from tests.helpers.mailers import use_email_url
from winecellar.accounts.models import User


@pytest.fixture(autouse=True)
def _nothing_counted(transactional_db):
    yield
    cache.clear()


@pytest.fixture
def no_provider(settings):
    settings.EMAIL_URL = ""
    use_email_url(settings, settings.EMAIL_URL)


@pytest.fixture
def operator():
    client = Client()
    client.force_login(cast.with_app(User.objects.create_superuser("olga@winecellar.example")))
    return client
