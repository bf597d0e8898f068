"""A preview that was left open publishes only what it shows, and replaces no later answer without a warning."""

import pytest

from pricing.merchants import labels
from pricing.models import CatalogueFile, CatalogueSettings, Merchant
from tests.helpers.catalogues.columns import open_choice, publish_choice
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.catalogues.uploading import (
    IN_EUROS_WITH_TAX,
    import_queued,
    offers,
    press,
    publish,
    reload,
    sign_in,
    upload,
)

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
RIOJA = csv("Marten Rioja 2018,14", head="Wine,Price")
CASE_OF_SIX = csv("Clos Neuf Rouge 2016,6,120.00", head="Wine,Pack,Price")
BOTTLE, CASE = {"sheet0-unit": "bottle"}, {"sheet0-unit": "case"}


@pytest.fixture
def operator(client):
    return sign_in(client, "view_cataloguefile")


@pytest.fixture
def shop():
    return Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", tax="included", default_size_ml=750)


def test_a_stale_tab_publishes_no_offers_that_only_another_tab_has_shown(operator, shop):
    stale = upload(operator, RIOJA)
    CatalogueSettings.objects.update(unit="cents")
    reload(stale)

    page = press(stale, "Publish prices")
    assert CatalogueFile.objects.get().is_draft
    assert (labels.PAGE_OUTDATED in page.text, "$0.14" in page.text) == (True, True)
    publish(page)
    assert offers() == ["0.14 USD included"]


@pytest.mark.parametrize("button", ["Publish prices", "Show offers"])
@pytest.mark.parametrize("is_published", [True, False])
def test_a_stale_tab_says_that_its_answers_replace_those_of_another(operator, button, is_published):
    stale = press(upload(operator, RIOJA), "Show offers", **IN_EUROS_WITH_TAX)
    assert labels.REPLACES_ANSWERS not in stale.text
    other = press(reload(stale), "Show offers", currency="GBP")
    if is_published:
        publish(other)

    page = press(stale, button)
    import_queued()
    assert (labels.REPLACES_ANSWERS in page.text, "€14.00" in page.text) == (True, True)
    assert offers() == (["14.00 GBP included"] if is_published else [])


@pytest.mark.parametrize("is_reloaded", [True, False])
def test_columns_that_were_chosen_later_replace_those_of_a_preview(operator, shop, is_reloaded):
    file = taken(shop, CASE_OF_SIX)
    preview = press(upload(operator, CASE_OF_SIX.replace(b"120", b"126")), "Show offers", **BOTTLE)
    address, guess = open_choice(operator, file)
    publish_choice(operator, address, guess | CASE)
    import_queued()

    page = reload(preview) if is_reloaded else press(preview, "Publish prices")
    import_queued()
    assert offers() == ["20.00 USD included"]
    assert labels.READ_AGAIN in page.text
    publish(page)
    assert offers() == ["21.00 USD included"]


def test_a_preview_keeps_the_answers_that_nobody_has_changed(operator):
    page = publish(upload(operator, RIOJA, name="may.csv"), **IN_EUROS_WITH_TAX)
    june = upload(operator, RIOJA.replace(b"14", b"15"), name="june.csv")
    june = press(press(june, "Show offers", currency="SEK", tax="excluded"), "Show offers", since="start")
    publish(press(page, "Change answers"), currency="GBP")

    publish(press(june, "Publish prices"))
    assert offers() == ["15.00 GBP excluded"]
