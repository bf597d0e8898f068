"""The search page and alerts understand the same operators, and an alert saves what the page has shown."""

import pytest

from tests.helpers.alerts.market import set_rates
from tests.helpers.pages.results import listed_in
from tests.helpers.searches.shops import bottle, emails, offer, reported, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
WINES = {
    "Gufo Barolo": 2016,
    "Civetta Barbaresco": 2019,
    "Cigogne Champagne Brut": 2015,
    "Cigogne Champagne Rosé": 2015,
    "Merle Pauillac": 2015,
    "Perdrix Pauillac": 2017,
    "Quail Sonoma Chardonnay": 2020,
    "Pinson Chablis": 2020,
}


def stock():
    set_rates()
    for name, vintage in WINES.items():
        offer(bottle(name, vintage), 40)


@pytest.mark.cases(2)
@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("barolo or barbaresco", {"Gufo Barolo", "Civetta Barbaresco"}),
        ("gufo or pinson", {"Gufo Barolo", "Pinson Chablis"}),
        ("champagne -rosé", {"Cigogne Champagne Brut"}),
        ("bordeaux 2014-2016", {"Merle Pauillac"}),
        ("californian chardonnay", {"Quail Sonoma Chardonnay"}),
    ],
)
def test_an_alert_reports_the_wines_that_the_page_finds(client, text, names):
    set_rates()
    watch(text, 50)
    assert reported() == []
    stock()
    assert {name for email in emails() for name in WINES if name in email.body} == names
    page = client.get("/wines", {"q": text})
    assert {row.wine.name for row in listed_in(page)} == names
    assert "Searching for" in page.text
    assert "Searching for" in client.get(page.context["alert_url"]).text


@pytest.mark.expensive
@pytest.mark.parametrize(
    ("typed", "saved"),
    [
        ("civeta", "civetta"),
        ("gufo or civeta", "gufo or civetta"),
        ("cigonge -rosé", "cigogne -rosé"),
        ("pauillac -perdirx", "pauillac -perdrix"),
    ],
)
def test_an_alert_from_corrected_results_has_the_corrected_words_and_keeps_the_price(client, typed, saved):
    stock()
    emails()
    page = client.get("/wines", {"q": f"{typed} under £45"})
    form = client.get(page.context["alert_url"]).context["form"]
    assert (form.cleaned_data["q"], form.cleaned_data["target"]) == (saved, 45)
    assert client.get(page.context["alert_url_as_typed"]).context["form"].cleaned_data["q"] == typed
