"""Any search can be saved, and its alert is managed like the others."""

import json
import re
from datetime import UTC, datetime
from decimal import Decimal
from html import unescape

import pytest
from django.core.cache import cache
from django.test import Client
from django.utils import timezone

from alerts.models import Alert, AlertMatch, SearchKey
from alerts.views import selectors
from tests.helpers.accounts import link_in, mail_to
from tests.helpers.alerts.market import ask, plain, set_rates
from tests.helpers.cast import person
from tests.helpers.pages.html import Page
from tests.helpers.searches.shops import bottle, emails, offer, reported, watch
from winecellar.accounts.personal_data.erasing import erase_account
from winecellar.accounts.personal_data.exporting import export

pytestmark = pytest.mark.django_db


@pytest.fixture
def client(db):
    set_rates()
    client = Client()
    client.cookies["winecellar-timezone"] = "Europe/London"
    client.force_login(person())
    return client


def words(response):
    page = Page(response.text)
    assert (response.status_code, page.faults) == (200, [])
    return plain(page.words)


def link(response, text):
    return unescape(re.search(rf'href="([^"]+)">\s*{text}', response.text)[1])


@pytest.mark.slow
def test_a_search_without_results_leads_to_its_alert(client):
    form = client.get(link(client.get("/wines?q=sassicaia+2013"), "Create an alert for this search"))
    assert "We know no such wine yet." in words(form)
    shown = words(client.post("/alerts/search", {"q": "sassicaia 2013"}, follow=True))
    assert "“sassicaia 2013” Arrivals and price drops" in shown


@pytest.mark.expensive
def test_the_form_reads_the_price_and_shows_what_the_search_covers_today(client):
    offer(bottle("Barolo Brunate", colour="red"), 45)
    offer(bottle("Barolo Cannubi", colour="red"), 60)
    offer(bottle("Barolo Chinato", colour="fortified"), 30)
    emails()
    form = client.get(link(client.get("/wines?q=barolo+under+£50&colour=red"), "Create an alert for this search"))
    assert "2 wines at 1 shop, counting each vintage and size. 1 of them already costs £50.00 or less." in words(form)
    assert "Barolo Brunate 2019 £45.00 at Shop GB" in words(form)
    client.post("/alerts/search", form.context["form"].data)
    alert = Alert.objects.get()
    assert (alert.search, alert.target, alert.currency) == ({"text": "barolo", "colour": "red"}, 50, "GBP")
    search = client.get(link(client.get(f"/alerts/{alert.pk}"), "Open the search"))
    assert "1 wine up to £50" in words(search)


@pytest.mark.parametrize(
    ("fields", "saved"),
    [
        ({"q": "Barolo under €40"}, ({"text": "barolo"}, Decimal(40), "EUR")),
        ({"q": "wine under 20"}, ({}, Decimal(20), "GBP")),
        ({"q": "rioja £20-40", "target": "30"}, ({"text": "rioja", "low": "20.00"}, Decimal(30), "GBP")),
        ({"shop": "Hedon", "vintage": "2013"}, ({"vintage": 2013, "shop": "Hedon"}, None, "GBP")),
    ],
)
def test_what_is_saved(client, fields, saved):
    client.post("/alerts/search", fields)
    assert Alert.objects.values_list("search", "target", "currency").get() == saved


@pytest.mark.parametrize(
    ("fields", "error"),
    [
        ({"q": " ?! "}, "This alert would cover every wine."),
        ({"q": "barolo under €40", "target": "30"}, "GBP"),
        ({"q": "barolo under 400 kr"}, "Several currencies are written “kr”."),
        ({"q": "barolo", "vintage": "soon"}, "Enter a year"),
        ({"q": "barolo", "low": "60", "target": "50"}, "This is lower than “Price from”."),
        ({"q": "bar\x00olo"}, "Null characters"),
    ],
)
def test_what_is_refused(client, fields, error):
    for response in (client.post("/alerts/search", fields), client.get("/alerts/search", fields)):
        words(response)
        assert error in str(response.context["form"].errors)
    assert not Alert.objects.exists()


@pytest.mark.expensive
def test_the_list_the_history_the_inbox_and_the_home_page_show_what_it_has_found(client):
    alert = watch("barolo", 50)
    emails()
    assert "Your price £50.00 1 wine" not in words(client.get("/alerts"))
    offer(bottle("Barolo Brunate"), 45)
    emails()
    listed = words(client.get("/alerts"))
    assert "“barolo” At your price From" in listed
    assert "Your price £50.00 1 wine " in listed
    history = words(client.get(f"/alerts/{alert.pk}")).partition("History")[2]
    assert "£45.00 at Shop GB (Barolo Brunate 2019) Below your price Email" in history
    assert "No wine is at your price right now." in history
    assert "Barolo Brunate 2019 is £45.00 at Shop GB" in words(client.get("/notifications"))
    assert "At your price now Barolo Brunate 2019 £45.00" in words(client.get("/"))
    client.force_login(person("bob"))
    assert client.get(f"/alerts/found?alert={alert.pk}").status_code == 404
    assert "Brunate" not in words(client.get("/alerts/found"))


@pytest.mark.expensive
def test_a_found_wine_has_the_day_of_the_readers_time_zone(client):
    watch("barolo", 50)
    emails()
    offer(bottle("Barolo Brunate"), 45)
    emails()
    AlertMatch.objects.update(reported_at=datetime(2026, 7, 14, 23, 30, tzinfo=UTC))
    assert "15 Jul" in words(client.get("/alerts/found"))


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("sort", selectors.SORTS)
def test_the_pages_of_the_list_have_each_alert_once(client, monkeypatch, sort):
    monkeypatch.setattr(selectors, "PAGE_SIZE", 2)
    alerts = [watch("rioja"), ask(20), watch(target=10), watch("barolo"), watch("barolo", 50)]
    listed, after = [], ""
    while after is not None:
        page = client.get("/alerts", {"sort": sort, "after": after}).context["page"]
        listed, after = listed + [card.alert.pk for card in page.cards], page.next_after
    assert sorted(listed) == [alert.pk for alert in alerts]


@pytest.mark.expensive
def test_a_changed_search_begins_anew_and_a_new_name_changes_nothing(client):
    offer(bottle("Barolo Brunate"), 45)
    offer(bottle("Chianti Rufina"), 20)
    alert = watch("barolo", 50)
    emails()
    assert "Edit alert" in words(client.get(f"/alerts/{alert.pk}/edit"))
    client.post(f"/alerts/{alert.pk}/edit", {"q": "barolo", "target": "50", "name": "Autumn"})
    assert reported() == []
    client.post(f"/alerts/{alert.pk}/edit", {"q": "chianti", "target": "50"})
    assert reported() == ["Chianti Rufina 2019 £20.00 at Shop GB, below your £50.00"]
    offer(bottle("Barolo Cannubi"), 45)
    assert reported() == []


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_visitor_gets_it_by_a_link_whose_email_repeats_none_of_their_words():
    visitor = Client()
    assert "Email" in words(visitor.get("/alerts/search?q=cathiard"))
    sent = visitor.post("/alerts/search/request", {"q": "cathiard under 90", "email": "nora@winecellar.example"})
    assert "activate your alert for “cathiard”" in words(sent)
    email = mail_to("nora@winecellar.example")
    assert "cathiard" not in email.subject + email.body
    visitor.post(link_in(email))
    assert Alert.objects.values_list("search", "target").get() == ({"text": "cathiard"}, 90)
    cache.clear()


@pytest.mark.slow
def test_it_is_exported_and_erased_with_its_owner(client):
    offer(bottle("Barolo Brunate"), 45)
    watch("barolo", 50)
    emails()
    exported = json.loads("".join(export(person=person(), now=timezone.now())))
    assert '"search": {"text": "barolo"}' in json.dumps(exported)
    assert exported["alert matches"][0]["price"] == "45.00"
    erase_account(user=person())
    assert not AlertMatch.objects.exists()
    assert not SearchKey.objects.exists()
