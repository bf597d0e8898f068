"""New and reduced wines in the search and on the home page, with the reader's producers first."""

import re
from html import unescape
from uuid import uuid4

import pytest
from django.utils import timezone

from pricing.models import AnyOffer, Arrival, Merchant
from pricing.search import news, pages
from tests.helpers.cast import alert, merchant, person, wine
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import member
from tests.helpers.pages.cellar import arrived, days_ago, offered
from tests.helpers.pages.html import Page
from tests.helpers.pricing.news import new, reduced, titled, update
from winecellar.web import views

pytestmark = pytest.mark.django_db


@pytest.fixture(params=["few producers", "many producers"])
def either_statement(request, monkeypatch):
    if request.param == "many producers":
        monkeypatch.setattr(news, "MANY_WORDS", 0)


def listed(client, path, *, after=""):
    """Returns the numbers of the wines that a page links to, in their order."""
    html = client.get(path).content.decode()
    assert Page(html).faults == []
    numbers = re.findall(r'href="/wines/wn_(\d+)["?]', html.partition(after)[2] if after else html)
    return [int(number) for number in numbers]


@pytest.mark.slow
def test_a_wine_is_new_if_it_is_in_stock_and_all_its_offers_arrived_this_week(stranger):
    new(1, "Arrived", days=3)
    new(2, "Arrived twice", days=2)
    arrived("40", days=1, by=merchant("083", "La Cave"), of=wine("2"))
    new(3, "Arrived long ago", days=8)
    offered("50", days=1, by=merchant(), of=titled(4, "First import"))
    offered("50", days=30, by=merchant("083", "La Cave"), of=new(5, "Known elsewhere"))
    AnyOffer.objects.filter(wine=new(6, "Sold out")).update(withdrawn_at=timezone.now())
    new(7, "Private", visibility="private")
    reduced(8, "Private too", "50", visibility="private")
    update()
    assert listed(stranger, "/wines?only=new") == [2, 1]
    assert listed(stranger, "/", after="New this week")[:2] == [2, 1]
    assert not {7, 8} & set(listed(stranger, "/"))
    assert "No wines are reduced this week." in stranger.get("/wines?only=reduced").content.decode()


def test_the_filter_shows_the_vintage_that_is_reduced_and_works_with_the_others(stranger):
    family_id = uuid4()
    offered("20", days=30, by=merchant(), of=titled(1, "Talbot", vintage=2011, family_id=family_id))
    reduced(2, "Talbot", "90", family_id=family_id)
    reduced(3, "Meursault Roulot", "60", colour="white")
    reduced(4, "Gloria", "97")
    update()
    assert listed(stranger, "/wines?only=reduced") == [3, 2]
    assert listed(stranger, "/wines?only=reduced&q=talbot") == [2]
    assert listed(stranger, "/wines?only=reduced&colour=white") == [3]
    assert listed(stranger, "/wines?only=reduced&q=gloria") == []
    assert listed(stranger, "/wines?only=nonsense&q=gloria") == [4]


@pytest.mark.expensive
@pytest.mark.parametrize("max_count", [1_000, 2])
def test_my_producers_come_first_on_pages_that_lose_no_wine(as_alice, monkeypatch, max_count):
    monkeypatch.setattr(pages, "PAGE_SIZE", 2)
    monkeypatch.setattr(pages, "MAX_COUNT", max_count)
    names = ["Talbot", "Gloria", "Chablis Valmur Raveneau", "Corton Louis Latour", "Les Forts de Latour"]
    for number, name in enumerate(names):
        reduced(number, name, str(50 + number))
    update()
    bottle(name="Les Clos", producer="Domaine François Raveneau")
    alert("20", wine=titled(9, "Latour"))
    found, path = [], "/wines?only=reduced"
    while path:
        found += listed(as_alice, path)
        link = re.search(r'rel="next" href="([^"]+)"', as_alice.get(path).content.decode())
        path = link and f"/wines{unescape(link[1])}"
    assert found == [2, 4, 0, 1, 3]
    assert listed(as_alice, "/wines?only=reduced&order=price") == [0, 1]


@pytest.mark.parametrize(
    ("producer", "title"),
    [
        ("Comte Georges de Vogüé", "Musigny Vogue"),
        ("Domaine de la Romanée-Conti", "Richebourg DRC"),
        ("Joh. Jos. Prüm", "Wehlener Sonnenuhr Pruem"),
        ("Taylor’s", "Taylors Vintage Port"),
    ],
)
@pytest.mark.usefixtures("either_statement")
def test_my_producer_is_found_in_a_shops_spelling(as_alice, producer, title):
    new(1, title, days=2)
    new(2, "Talbot")
    update()
    bottle(producer=producer)
    assert listed(as_alice, "/wines?only=new") == [1, 2]


@pytest.mark.usefixtures("either_statement")
def test_another_vintage_of_my_wine_counts_although_it_names_no_producer(as_alice):
    family_id = uuid4()
    new(1, "Sassicaia", days=2, family_id=family_id)
    new(2, "Talbot")
    update()
    bottle(name="Sassicaia", producer="Tenuta San Guido", family_id=family_id)
    assert re.findall(r"<h2><a [^>]*>\s*(\w+)", as_alice.get("/wines?only=new").text) == ["Tenuta", "Talbot"]


@pytest.mark.slow
def test_my_producers_are_those_of_my_households_bottles_and_my_active_alerts(stranger):
    for number, name in enumerate(["Talbot", "Gloria", "Palmer", "Montrose"]):
        new(number, name, days=1 + number)
    update()
    bottle(name="Montrose")
    bottle(name="Gloria", quantity=0)
    bottle(name="Palmer", inside=cellar("charlie"))
    alert("20", wine=wine("2"), owner="bob", state="paused")
    alert("19", wine=wine("2"), owner="bob", expires_at=timezone.now())
    as_bob = member("bob")
    assert listed(as_bob, "/wines?only=new") == [3, 0, 1, 2]
    assert listed(stranger, "/wines?only=new") == [0, 1, 2, 3]
    alert("18", wine=wine("2"), owner="bob", expires_at=days_ago(-1))
    assert listed(as_bob, "/wines?only=new") == [2, 3, 0, 1]


@pytest.mark.slow
def test_the_home_page_has_my_producers_first_and_leads_to_the_rest(as_alice):
    new(1, "Talbot")
    new(2, "Chablis Valmur Raveneau", days=2)
    reduced(3, "Gloria", "50")
    reduced(4, "Chablis Butteaux Raveneau", "90")
    update()
    bottle(name="Les Clos", producer="Raveneau")
    assert listed(as_alice, "/") == [4, 3, 2, 1]
    page = Page(as_alice.get("/").content.decode())
    assert page.words.count("Raveneau 2016 My producer") == 1
    assert page.words.count("My producer") == 2
    assert {"/wines?only=new", "/wines?only=reduced"} <= {link["href"] for link in page.all("a")}


@pytest.mark.slow
def test_the_home_page_leaves_out_new_wines_that_i_cannot_buy(as_alice):
    new(1, "Talbot")
    arrived("50", days=1, by=merchant("083", "La Cave"), of=titled(2, "Gloria"))
    Merchant.objects.filter(pk="mch_083").update(delivers_to=["US"])
    type(person()).objects.update(country="DE")
    update()
    bottle()
    assert listed(as_alice, "/") == [1]


@pytest.mark.slow
def test_the_first_news_is_in_the_order_of_the_search(stranger):
    for number, name in enumerate(["Talbot", "Palmer", "Montrose", "Gloria"]):
        new(number, name)
        reduced(10 + number, name, "80")
    minute = days_ago(2).replace(second=0)
    for number in range(4):
        Arrival.objects.filter(wine=f"wn_{number}").update(arrived_at=minute.replace(second=50 - number))
    arrived("40", days=1, by=merchant("083", "La Cave"), of=new(4, "Arrived twice", days=3))
    update()
    assert listed(stranger, "/wines?only=new") == [3, 2, 1, 0, 4]
    assert listed(stranger, "/wines?only=reduced") == [13, 12, 11, 10]
    assert news.list_news(limit=1, now=timezone.now()) == news.News(["wn_3"], ["wn_13"])
    assert news.list_news(limit=9, now=timezone.now()).new == ["wn_3", "wn_2", "wn_1", "wn_0", "wn_4"]


@pytest.mark.slow
def test_a_large_family_hides_no_other_news():
    family_id = uuid4()
    for number in range(7):
        reduced(number, "Talbot", str(50 + number), vintage=2000 + number, family_id=family_id)
    reduced(7, "Gloria", "90")
    update()
    assert news.list_news(limit=2, now=timezone.now()).reduced == ["wn_0", "wn_7"]


@pytest.mark.expensive
@pytest.mark.usefixtures("either_statement")
def test_namesakes_do_not_hide_my_producer(as_alice, monkeypatch):
    monkeypatch.setattr(views, "CANDIDATES", 1)
    for number in range(4):
        new(number, "Bourgogne Marc Rousseau", days=1 + number, vintage=2000 + number)
    new(4, "Chambertin Armand Rousseau", days=6)
    update()
    bottle(name="Clos de la Roche", producer="Armand Rousseau")
    assert listed(as_alice, "/") == [4, 0]


@pytest.mark.slow
def test_a_wine_beyond_the_first_of_my_producers_is_marked_too(as_alice, monkeypatch):
    monkeypatch.setattr(views, "CANDIDATES", 2)
    family_id = uuid4()
    for number in range(2):
        new(number, "Chablis Valmur Raveneau", days=1 + number, vintage=2000 + number, family_id=family_id)
    new(2, "Chablis Butteaux Raveneau", days=3)
    update()
    bottle(name="Les Clos", producer="Raveneau")
    assert listed(as_alice, "/") == [0, 2]
    assert Page(as_alice.get("/").content.decode()).words.count("My producer") == 2
