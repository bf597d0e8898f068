"""Offers and alerts show what the shop calls the wine."""

import re
from datetime import timedelta

import pytest
from django.utils import timezone

from alerts import labels
from alerts.deliver.digest import content
from alerts.deliver.digest.refresh import load_fired_alerts
from alerts.deliver.email.found_wines import compose_found_wines
from alerts.models import Notification
from alerts.offer_facts import OfferFacts
from tests.helpers import cast
from tests.helpers.families.shops import ask, emails, sell, signed_in, wine_of, words
from winecellar.cellars.models import Bottle, Cellar, Consumption

pytestmark = pytest.mark.slow

TITLE = "Château Lestage 2016"


def test_each_offer_has_the_title_of_its_cheapest_listing():
    sell("a", {TITLE: 100, f"{TITLE} 75cl": 95, f"{TITLE} In Bond": 80})
    sell("b", {"LESTAGE 2016 | Famille Corvel": 110})
    offers = words(f"/wines/{wine_of(TITLE).pk}").partition("Offers")[2]
    offers = re.sub("Product code: .*? (?=In stock)", "", offers)  # these offers have no links
    assert f"Shop a “{TITLE} 75cl” In stock" in offers
    assert f"Shop a “{TITLE} In Bond” In stock" in offers
    assert "Shop b “LESTAGE 2016” by Famille Corvel In stock" in offers


def test_emails_chats_and_summaries_have_the_title():
    sell("a", {TITLE: 100})
    ask(95, TITLE)
    assert emails() == []
    sell("b", {"CH. LESTAGE 2016": 90})
    [email] = emails()
    assert "Shop’s title: “CH. LESTAGE 2016”" in email.body
    assert "“CH. LESTAGE 2016”" in email.alternatives[0].content
    assert labels.push_text(Notification.objects.get()).startswith(
        "No usual price yet\nShop’s title: “CH. LESTAGE 2016”\nhttp"
    )

    sell("c", {"Lestage 2016": 89})
    [fired] = load_fired_alerts(Notification.objects.all(), now=timezone.now()).values()
    stored = content.to_json(fired.add_to(content.Week()))
    assert "title" not in stored["fired"][0]  # the stored form has it beside the lines
    assert [(line.merchant, line.title) for line in content.from_json(stored).fired] == [("Shop c", "“Lestage 2016”")]


def test_the_email_of_several_wines_has_only_the_titles_that_differ_from_our_names():
    def email_for(**titles):
        rows = Notification.objects.select_related("alert__user")
        rows.update(offer=OfferFacts(**titles).to_json())
        email = compose_found_wines(list(rows))
        return email.body, email.alternatives[0].content

    sell("a", {TITLE: 100})
    ask(95, TITLE)
    emails()
    sell("a", {TITLE: 90})
    emails()
    for same in ("“CHATEAU LESTAGE, 2016”", "“2016 Lestage” by Château"):
        assert not any(same in text for text in email_for(title=same))
    for other in ("“Château Lestage”", "“Château Lestage Simon 2016”"):
        assert all(other in text for text in email_for(title=other))


def test_the_page_has_my_last_note_and_nobody_elses():
    sell("a", {TITLE: 100})
    path, today = f"/wines/{wine_of(TITLE).pk}", timezone.localdate()
    cellar = Cellar.objects.create(owner=cast.person())
    bottle = Bottle.objects.create(
        cellar=cellar, wine=wine_of(TITLE), name="Lestage", quantity=1, linked_by="person", note="A gift"
    )
    assert "A gift" in words(path, signed_in(cast.person()))
    Consumption.objects.create(
        cellar=bottle.cellar, bottle=bottle, quantity=1, on=today - timedelta(days=9), rating=93, note="Still young"
    )
    Consumption.objects.create(cellar=bottle.cellar, bottle=bottle, quantity=1, on=today)
    assert "93/100 Still young" in words(path, signed_in(cast.person()))
    assert "Still young" not in words(path, signed_in(cast.person("bob")))
