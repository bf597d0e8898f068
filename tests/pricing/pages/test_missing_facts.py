"""A wine without a vintage, producer, colour or origin is shown without inventing them, and its producer once."""

import re
from typing import Any

import pytest
from django.core import mail
from django.db import transaction
from django.test import Client

from jobs.worker.process.draining import drain
from pricing.models import Wine
from pricing.names.display_names import with_producer
from pricing.offers import services as offers
from pricing.sale_states import EndReason
from tests.helpers.cast import NOW, alert, described, merchant, price, wine
from tests.helpers.cellars.cast import bottle
from tests.helpers.pages.cellar import asked, offered, project, refresh_price_drops
from tests.helpers.pages.html import Page, unindent
from tests.helpers.pricing.observed import published, seen

NOTHING = {"producer": "", "vintage": None, "vintage_unknown": True, "colour": "", "country": "", "region": ""}
DANGLING = re.compile(r"·\s*·|·\s*</|<(p|span|small)[^>]*>\s*·")


def html(client: Client, path: str) -> str:
    response = client.get(path)
    assert response.status_code == 200
    return response.content.decode().partition("<main")[2].partition("</main>")[0]


def watched(**facts: Any) -> dict[str, Any]:
    """Creates a wine whose price has dropped, and alice's alert and bottle. Returns the IDs for addresses."""
    one = wine(**facts)
    asked("30.00", days=20, by=merchant(), of=one)
    offered("20.00", days=1, by=merchant(), of=one)
    project()
    refresh_price_drops()
    return {"alert": alert("25.00").pk, "bottle": bottle(one, producer=one.producer).pk}


@pytest.mark.parametrize(
    ("name", "producer", "shown"),
    [
        ("Les Clos", "Raveneau", "Raveneau Les Clos"),
        ("Louis Jadot Petit Chablis", "Louis Jadot", "Louis Jadot Petit Chablis"),
        ("Louis Jadot Petit Chablis", "", "Louis Jadot Petit Chablis"),
        ("Ch. d’Yquem", "Château d'Yquem", "Ch. d’Yquem"),
        ("Ch. Pichon Baron", "Château Pichon-Longueville Baron", "Ch. Pichon Baron"),
        ("Gran Coronas Torres", "Bodegas Torres S.A.", "Gran Coronas Torres"),
        ("Cuvée Louis", "Louis Tarlant", "Louis Tarlant Cuvée Louis"),
        ("Château Blanc", "Château Noir", "Château Noir Château Blanc"),
        ("Barolo Cannubi", "Marchesi di Barolo", "Marchesi di Barolo Barolo Cannubi"),
        ("Meursault", "Château de Meursault", "Château de Meursault Meursault"),
        ("Ch. Margaux", "Château Margaux", "Ch. Margaux"),
        ("Les Forts de Latour", "Château Latour", "Les Forts de Latour"),
        ("Mondavi Reserve", "Robert Mondavi Winery", "Mondavi Reserve"),
        ("Syrah", "The Wine Company", "The Wine Company Syrah"),
    ],
)
def test_a_name_has_its_producer_once(name: str, producer: str, shown: str) -> None:
    assert with_producer(name, producer) == shown


@pytest.mark.parametrize(
    "path",
    [
        *("/", "/wines", "/wines/wn_4417", "/alerts", "/alerts/{alert}"),
        *("/cellar/add?wine=hillside", "/cellar/bottles/{bottle}/wine?wine=hillside"),
    ],
)
def test_pages_say_that_the_vintage_is_not_stated(as_alice: Client, path: str) -> None:
    shown = html(as_alice, path.format(**watched(name="Hillside Cuvée", **NOTHING)))
    assert "Hillside Cuvée" in shown
    assert "Vintage not stated" in shown
    assert not re.search(r"\bNV\b", Page(shown).words)
    assert not DANGLING.search(shown)


@pytest.mark.cases(3)
@pytest.mark.slow
@pytest.mark.parametrize(
    "path",
    [
        *("/", "/wines", "/wines/wn_4417", "/alerts", "/alerts/{alert}", "/alerts/{alert}/edit", "/cellar"),
        "/cellar/add?wine=clos",
    ],
)
def test_pages_say_whose_wine_it_is(as_alice: Client, path: str) -> None:
    shown = html(as_alice, path.format(**watched(name="Les Clos", producer="Raveneau", vintage=None)))
    words = Page(shown).words
    assert "Raveneau Les Clos" in words or re.search("Les Clos (NV )?Raveneau", words)
    assert "not stated" not in words


def test_a_card_on_the_home_page_has_the_producer(stranger: Client, db: None) -> None:
    watched(name="Les Clos", producer="Raveneau")
    assert "Les Clos 2016 Raveneau $20.00" in Page(html(stranger, "/")).words


def test_a_bottle_of_such_a_wine_is_not_added_as_non_vintage(as_alice: Client) -> None:
    wine("1", **NOTHING)
    wine("2", vintage=None)
    forms = [as_alice.get(f"/cellar/add/wn_{number}").context["form"] for number in (1, 2)]
    assert [form.initial["vintage"] for form in forms] == ["", "NV"]


@pytest.mark.slow
def test_other_vintages_have_one_producer_and_no_other_colour(stranger: Client, db: None) -> None:
    for number, facts in {
        "1": {"vintage": 2020},
        "2": {"vintage": 2019, "producer": "", "colour": ""},
        "3": {"vintage": None, "vintage_unknown": True},
        "4": {"vintage": 2018, "colour": "white"},
        "5": {"vintage": 2017, "name": "Hermitage", "producer": ""},
        "6": {"vintage": 2016, "name": "Hermitage"},
    }.items():
        described(wine(number, **{"name": "Sorrel Hermitage", "producer": "Sorrel", "region": "", **facts}))
    words = Page(html(stranger, "/wines/wn_1")).words.replace(" Out of stock", "")
    assert "Vintages and sizes 2020 2019 2016 Vintage not stated Offers" in words
    assert "Vintages and sizes" not in html(stranger, "/wines/wn_5")


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("producer", "name"), [("", "Les Clos"), ("Raveneau", "Raveneau Les Clos")])
def test_an_alert_email_has_the_producer_and_says_that_the_vintage_is_not_stated(producer: str, name: str) -> None:
    wine(name="Les Clos", **NOTHING | {"producer": producer})
    alert("160.00")
    price("154.00")
    drain()
    (sent,) = mail.outbox
    assert sent.subject == f"{name} was $154.00 on 14 Mar at Merchant X, below your $160.00"
    assert "below your $160.00.\nVintage not stated.\n" in sent.body
    byline = f"{producer} · Vintage not stated".removeprefix(" · ")
    assert f">{byline}</p>" in unindent(sent.alternatives[0].content)
    assert ">Les Clos</h1>" in unindent(sent.alternatives[0].content)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_an_alert_and_its_email_name_an_unusual_size(as_alice: Client) -> None:
    wine(size_ml=375)
    created = alert("160.00")
    price("154.00")
    drain()
    (sent,) = mail.outbox
    pages = (html(as_alice, path) for path in ("/alerts", f"/alerts/{created.pk}"))
    assert all("Half bottle, 37.5\u00a0cl" in text for text in (sent.alternatives[0].content, *pages))
    assert all("(Half bottle, 37.5 cl)" in text for text in (sent.subject, sent.body))


@pytest.mark.django_db(transaction=True)
def test_events_name_such_a_wine_without_a_suffix() -> None:
    wine(name="Les Clos", **NOTHING)
    with transaction.atomic():
        offers.record_observations(merchant=merchant(), observations=[seen("20.00")], attributes={}, now=NOW)
    offers.withdraw_offers(
        merchant=merchant(), wine_ids=[Wine.objects.get().pk], at=NOW, reason=EndReason.DELETED, now=NOW
    )
    assert [message["body"]["wine_name"] for message in published()] == ["Les Clos", "Les Clos"]
