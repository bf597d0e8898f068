"""The sign-in page names the demo's account only where it works, and never in production."""

import pytest

from winecellar.accounts.models import User
from winecellar.demo.data.catalogue import COLLECTOR
from winecellar.demo.templatetags.demo import demo_account

pytestmark = pytest.mark.django_db


def test_the_account_is_named_while_it_has_the_published_password(client, settings):
    assert COLLECTOR.email not in client.get("/sign-in").text
    dana = User.objects.create_user(email=COLLECTOR.email, password=COLLECTOR.password)
    page = client.get("/sign-in").text
    assert COLLECTOR.email in page
    assert COLLECTOR.password in page

    settings.PRODUCTION = True
    assert demo_account() is None

    settings.PRODUCTION = False
    dana.set_password("another-password")
    dana.save()
    assert demo_account() is None
