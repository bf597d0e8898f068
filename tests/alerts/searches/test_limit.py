"""A person has at most SEARCHES_PER_USER searches, whichever way they come in. Wishes do not count."""

from dataclasses import replace

import pytest
from django.conf import settings as shipped
from django.utils import timezone

from alerts import services
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.services import AlertRequest
from alerts.wishes import Wish
from pricing.models import Wine
from tests.helpers.accounts import link_in, mail_to
from tests.helpers.alerts.market import ask, set_rates
from tests.helpers.cast import person
from tests.helpers.pages.html import Page
from tests.helpers.searches.shops import watch
from tests.helpers.searches.wish_lists import alice, import_wishes
from winecellar.cellars.models import Cellar, Import
from winecellar.cellars.my_wines.wine_alerts import rename_wishes

__all__ = ["alice"]
pytestmark = [pytest.mark.django_db, pytest.mark.slow]
REFUSAL = "You can have alerts for at most 2 searches."


@pytest.fixture
def searches(settings):
    """Returns as many searches as Alice may have."""
    set_rates()
    settings.SEARCHES_PER_USER = 2
    return [watch("barolo"), watch("chablis")]


def wish_for(name):
    wanted = AlertRequest(kind=Alert.Kind.ANY, search=SavedSearch.for_wish(name, Wish.read(name)))
    return services.create_alert(user=person(), wine=None, alert_request=wanted, now=timezone.now())


def test_a_collector_can_follow_a_hundred_producers():
    assert shipped.SEARCHES_PER_USER >= 100


def test_the_form_says_why_it_saves_no_further_search_and_keeps_its_words(alice, searches):
    services.pause(alert=searches[0], now=timezone.now())
    response = alice.post("/alerts/search", {"q": "rioja"})
    assert REFUSAL in Page(response.text).words
    assert 'value="rioja"' in response.text
    assert Alert.objects.count() == 2


def test_wishes_wines_and_other_people_are_not_limited_and_a_deleted_search_makes_room(searches):
    wish_for("Prunotto Barolo Bussia")
    ask(50)
    watch("rioja", owner="bob")
    services.delete_alert(alert=searches[0], now=timezone.now())
    watch("rioja")
    assert Alert.live.count() == 5


def test_a_visitors_link_adds_no_further_search(client, searches):
    client.post("/alerts/search/request", {"q": "rioja", "email": person().email})
    response = client.post(link_in(mail_to(person().email)), follow=True)
    assert REFUSAL in Page(response.text).words
    assert Alert.objects.count() == 2


def test_a_wish_list_gets_its_wishes_and_reports_the_rows_that_would_be_searches(alice, searches):
    import_wishes(alice, "Clos Rougeard Le Bourg,2015,,", "Barolo,2016,,")
    assert Alert.objects.count() == 3
    assert REFUSAL in Page(alice.get(f"/cellar/imports/{Import.objects.get().pk}").text).words


def test_a_wish_does_not_become_a_further_search(alice, searches):
    wish = wish_for("Prunotto Barolo Bussia")
    response = alice.post(f"/alerts/{wish.pk}/edit", {"q": "Prunotto Barolo Bussia"})
    assert REFUSAL in Page(response.text).words
    assert Alert.objects.get(pk=wish.pk).wish


def test_a_bottle_can_get_a_name_that_would_make_its_wish_a_further_search(searches):
    wish = wish_for("Prunotto Barolo Bussia")
    old = Wine(name="Prunotto Barolo Bussia")
    assert (
        rename_wishes(Cellar.objects.create(owner=person()), [([old], Wine(name="Barolo"))], now=timezone.now()) == []
    )
    assert Alert.objects.get(pk=wish.pk).wish == wish.wish


def test_a_deleted_search_is_not_restored_beyond_the_limit(searches):
    services.delete_alert(alert=searches[0], now=timezone.now())
    watch("rioja")
    with pytest.raises(services.AlertRefusedError, match=REFUSAL):
        services.restore(user_id=person().pk, ids=[searches[0].pk], now=timezone.now())


def test_whoever_has_more_can_edit_pause_and_resume_them_and_restore_other_alerts(searches, settings):
    settings.SEARCHES_PER_USER = 1
    now = timezone.now()
    changed = replace(AlertRequest.of(searches[0]), search=SavedSearch("rioja"))
    services.change_alert(alert=searches[0], alert_request=changed, now=now)
    services.pause(alert=searches[1], now=now)
    services.resume(alert=searches[1], now=now)
    for_wine = ask(50)
    services.delete_alert(alert=for_wine, now=now)
    assert services.restore(user_id=person().pk, ids=[for_wine.pk], now=now) == [for_wine]
    assert [alert.saved_search.text for alert in Alert.live.filter(wine=None)] == ["chablis", "rioja"]
