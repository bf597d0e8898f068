"""A wish fires when a bottle of its name would match, and not for the producer's other wines."""

from unittest import mock

import pytest
from django.urls import reverse

from alerts.cover.searches import save_keys
from alerts.cover.wines import own_alerts_covering
from alerts.models import Alert
from alerts.wishes import Wish
from pricing.names.listed import read_listing
from pricing.names.matching import KnownWine, describe_facts, describe_listing
from pricing.search import index
from tests.helpers.alerts.market import set_rates
from tests.helpers.cast import person
from tests.helpers.cellars.pages import post, upload
from tests.helpers.pasted.checks import run_job
from tests.helpers.searches.shops import bottle, emails, offer, reported, watch
from tests.helpers.searches.wish_lists import alice, import_wishes  # noqa: F401
from winecellar.cellars.models import Bottle, Import


def listed_wine(title, category):
    described = describe_listing(read_listing(title, category=category), shop="", default_size_ml=750)
    year = described.vintage and described.vintage.year
    wine = KnownWine("wn_1", described.facts, year, described.vintage is None, described.size_ml)
    wine.descriptions = [describe_facts(wine.facts, wine), described]
    return wine


@pytest.mark.parametrize(
    ("wish", "title", "category", "is_met"),
    [
        ("Tenuta Tre Gufi Notturno Toscana IGT 2006", "Notturno Tre Gufi 2006", "Red, Italy", True),
        ("Tenuta Tre Gufi Notturno Toscana IGT 2006", "Notturno Tre Gufi 2007", "Red, Italy", False),
        ("Merle-Pinson Champagne Cuvée Aurore Brut", "Merle Pinson Aurore Brut", "White, Champagne", True),
        ("Civetta Barolo DOCG", "Barolo Civetta 2019 Magnum", "", True),
        ("Civetta Barolo 75 cl", "Barolo Civetta 2019 Magnum", "", False),
        ("Civetta Barolo", "Civetta Barolo Bussia 2019", "", False),
        ("Civetta Barolo", "Civetta Barolo Riserva 2019", "", False),
        ("Château Perdrix", "La Dame de Perdrix 2019", "Bordeaux", False),
        ("Cigogne Brut NV", "Cigogne Brut 2015", "Champagne", False),
        ("Cigogne Brut", "Cigogne Brut Rosé", "Champagne", False),
        ("Andorinha Vintage", "Andorinha Vintage Port 2016", "", True),
        ("Solaia", "Antinori Solaia 2019", "", True),
        ("Tenuta San Guido Guidalberto Toscana", "Guidalberto 2014", "Red, Italy", True),
        ("Louis Roederer Cristal", "Louis Roederer 2014", "Champagne", False),
    ],
)
def test_a_wish_is_met_by_its_wine_under_other_words_and_by_no_other(wish, title, category, is_met):
    assert Wish.read(wish).is_met_by(listed_wine(title, category)) is is_met


def test_a_place_or_a_grape_alone_names_no_wine():
    names = ["Barolo 2016", "Oregon Pinot Noir", "Château Margaux", "Civetta Barolo"]
    assert [Wish.read(name).names_wine for name in names] == [False, False, True, True]


def reported_names():
    return sorted(line.partition(" 20")[0] for line in reported())


def list_barolos():
    return [offer(bottle(name), 40) for name in ("Barolo Civetta", "Civetta Barolo Bussia")]


def own_bottle(client, name):
    set_rates()
    upload(client, f"Wine,Vintage,Quantity\n{name},2010,1".encode())
    post(client, f"/cellar/imports/{Import.objects.get().pk}/apply")
    return Bottle.objects.get()


def store_as_plain_words():
    """Leaves the searches as they were stored without wishes and operators."""
    Alert.objects.update(wish=None, reads_operators=False)
    save_keys(list(Alert.objects.all()))


@pytest.mark.slow
@pytest.mark.django_db
@pytest.mark.usefixtures("alice")
class TestAlerts:
    def test_a_wish_reports_the_arrival_and_the_drops_of_its_wine_alone(self, client):
        import_wishes(client, "Azienda Agricola Civetta Barolo DOCG,,,£50")
        assert reported() == []
        wished, other = list_barolos()
        assert reported_names() == ["Barolo Civetta"]
        offer(other, 30)
        assert reported() == []
        offer(wished, 30)
        assert reported_names() == ["Barolo Civetta"]
        assert [len(own_alerts_covering(person().pk, [wine])) for wine in (wished, other)] == [1, 0]

    @pytest.mark.cases(2)
    @pytest.mark.parametrize(
        ("wish", "title"),
        [
            ("Château Margaux", "Ch. Margaux"),
            ("Château Cheval Blanc", "Cheval Blanc Saint-Emilion"),
            ("Domaine de la Romanée-Conti La Tâche", "DRC La Tache"),
            ("Mueller Kiedricher Graefenberg Riesling", "Müller Kiedrich Gräfenberg Riesling"),
        ],
    )
    def test_the_index_leads_to_a_wish_without_a_rare_word_or_in_another_spelling(self, client, wish, title):
        import_wishes(client, f"{wish},2019,,£50")
        emails()
        offer(bottle(title), 40)
        assert reported_names() == [title]

    def test_the_alert_for_my_unlisted_wine_is_a_wish_for_any_vintage(self, client):
        page = reverse("my-wine", args=["bottle", own_bottle(client, "Civetta Barolo").pk])
        client.post(page, {"any_vintage": "yes"})
        emails()
        list_barolos()
        assert reported_names() == ["Barolo Civetta"]

    def test_an_edited_wish_stays_one_until_its_owner_asks_for_all_wines_with_its_words(self, client):
        import_wishes(client, "Gufo Barolo,,,£50")
        list_barolos()
        address = reverse("alert-edit", args=[Alert.objects.get().pk])
        assert client.get(address).context["form"]["is_wish"].value()
        client.post(address, {"q": "Civetta Barolo", "target": "45", "is_wish": "on"})
        assert reported_names() == ["Barolo Civetta"]
        client.post(address, {"q": "Civetta Barolo", "target": "45"})
        assert "Civetta Barolo Bussia" in reported_names()

    def test_a_stored_wish_reports_the_wine_that_it_has_missed(self, client):
        import_wishes(client, "Civetta Barolo Cuvée,2019,,£50")
        store_as_plain_words()
        list_barolos()
        assert reported() == []
        run_job("stored-searches")
        assert reported_names() == ["Barolo Civetta"]

    def test_a_stored_wish_reports_a_wine_once_that_fits_only_after_indexing_again(self, client):
        import_wishes(client, "Krug Clos du Mesnil Champagne,2019,,£50")
        store_as_plain_words()
        with mock.patch("pricing.origins.traits.find_names", return_value=()):
            offer(bottle("Krug Clos du Mesnil"), 40)
            assert reported() == []
        index.rebuild()
        assert reported_names() == ["Krug Clos du Mesnil"]
        run_job("stored-searches")
        assert reported() == []

    def test_a_stored_alert_for_my_wine_becomes_a_wish_and_a_typed_search_does_not(self, client):
        own_bottle(client, "Civetta Barolo")
        tapped, typed = watch("Civetta Barolo"), watch("civetta barolo")
        store_as_plain_words()
        emails()
        list_barolos()
        assert len(reported()) == 2
        run_job("stored-searches")
        assert reported() == []
        assert [alert.matches.count() for alert in (tapped, typed)] == [1, 2]

    def test_a_stored_search_gets_its_operators_unless_its_plain_words_find_wines(self):
        set_rates()
        for text in ("love or money", "merle -pinson", "barolo or barbaresco"):
            watch(text, 50)
        store_as_plain_words()
        for name in ("Love or Money", "Money Tree", "Merle-Pinson", "Merle", "Gufo Barolo"):
            offer(bottle(name), 40)
        assert reported_names() == ["Love or Money", "Merle-Pinson"]
        run_job("stored-searches")
        assert reported_names() == ["Gufo Barolo"]
        texts = [alert.saved_search.text for alert in Alert.objects.filter(reads_operators=True).order_by("pk")]
        assert texts == ['"love or money"', "merle pinson", "barolo or barbaresco"]
