"""The one alert form also serves a wine, a vintage or a size that no shop lists."""

import pytest

from alerts.models import Alert
from tests.helpers.alerts.market import set_rates
from tests.helpers.cellars.cast import bottle
from tests.helpers.cellars.household.cast import get, member, post
from tests.helpers.cellars.my_wines.cast import page_of
from tests.helpers.searches import shops

pytestmark = pytest.mark.slow
NAME = "Civetta Barolo"


@pytest.fixture(autouse=True)
def rates(db):
    set_rates()


def sell(vintage, amount, name=NAME, **fields):
    wine = shops.offer(shops.bottle(name, vintage, **fields), amount)
    wine.refresh_from_db()
    return wine


def is_reported(*offer, **fields):
    shops.emails()
    sell(*offer, **fields)
    return bool(shops.emails())


def test_a_wish_with_a_price_fires_at_that_price_for_that_wine(alice):
    page = page_of(bottle(name=NAME, vintage=2010))
    post(alice, page, target="50", currency="GBP", any_vintage="yes")
    assert "My alert £50" in get(alice, page)
    assert "£50" not in get(member(), page)
    assert "You already have this alert." in post(alice, page, target="50", currency="GBP", any_vintage="yes")
    assert not is_reported(2019, "60")
    assert not is_reported(2019, "40", "Civetta Barolo Bussia")
    assert not is_reported(2017, "30", size_ml=375)
    assert is_reported(2019, "49")


@pytest.mark.expensive
@pytest.mark.parametrize("any_vintage", ["yes", "no"])
def test_an_alert_for_my_unlisted_year_reports_other_years_only_if_i_ask(alice, any_vintage):
    page = page_of(bottle(name="The good one", vintage=1986, family_id=sell(2018, "60").family_id))
    post(alice, page, any_vintage=any_vintage)
    assert "Create another alert" in get(alice, page)
    assert is_reported(2019, "55") == (any_vintage == "yes")
    assert is_reported(1986, "200")
    assert "Create another alert" in get(alice, page)


def test_the_price_for_my_magnum_is_not_met_by_a_standard_bottle(alice):
    page = page_of(bottle(sell(2018, "60"), size_ml=1500))
    post(alice, page, target="130", currency="GBP", any_vintage="yes")
    assert not is_reported(2018, "50")
    assert is_reported(2019, "125", size_ml=1500)


def test_an_alert_for_another_year_is_not_that_of_mine(alice):
    listed = sell(2018, "60")
    post(alice, f"/wines/{listed.pk}", target="50")
    assert "Create another alert" not in get(alice, page_of(bottle(listed, vintage=1986)))


def test_a_wrong_price_is_shown_again_with_its_error(alice):
    response = alice.post(page_of(bottle(name=NAME)), {"target": "cheap"})
    assert 'value="cheap"' in response.text
    assert 'id="id_target_error"' in response.text
    assert not Alert.objects.exists()
