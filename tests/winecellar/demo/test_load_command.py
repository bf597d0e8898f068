"""Tests `load_demo_catalogue`. It needs an empty database, unlike test_load_catalogue.py."""

import csv

import pytest
from django.contrib.auth import get_user_model
from django.core.management import CommandError, call_command

from pricing.models import Merchant
from winecellar.demo.data import catalogue
from winecellar.demo.stubs.shops.demo_stock import demo_bottles


def test_command_refuses_production(transactional_db, settings):
    settings.PRODUCTION = True
    with pytest.raises(CommandError, match="not loaded in production"):
        call_command("load_demo_catalogue")
    assert not get_user_model().objects.exists()


@pytest.mark.soak
def test_the_followed_shops_own_spellings_are_matched_to_the_wines(transactional_db, tmp_path):
    call_command("load_demo_catalogue")
    shop = Merchant.objects.create(id="mch_corner", name="Corner Cellars", currency="USD", default_size_ml=750)
    wines = catalogue.wines()[::3]
    rows = [(each.title, each.producer, "".join(each.options), each.price) for each in demo_bottles()[: len(wines)]]
    with (path := tmp_path / "list.csv").open("w", newline="") as file:
        csv.writer(file).writerows([("title", "producer", "size", "price"), *rows])
    call_command("import_catalogue", shop.pk, str(path))
    assert "2016 Chateau Montrose, Saint-Estephe" in path.read_text()
    assert {offer.wine_id for offer in shop.all_offers.filter(terms="")} == {wine.id for wine in wines}


@pytest.mark.soak
def test_command_prints_what_it_added(transactional_db, capsys):
    call_command("load_demo_catalogue")
    assert f"Added {len(catalogue.wines())} wines, 5 merchants" in capsys.readouterr().out
    call_command("load_demo_catalogue")
    assert "Added 0 wines, 0 merchants, 0 offers with 0 past prices, 0 people and 0 alerts." in capsys.readouterr().out
