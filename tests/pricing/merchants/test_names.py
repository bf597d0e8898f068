"""An uploaded list finds its merchant by name, and the merchant's page renames, pauses and removes it."""

from datetime import timedelta
from unittest.mock import patch

import pytest
from django.utils import timezone

from jobs.testing import run_job, run_pending
from pricing.merchants import labels
from pricing.models import AnyOffer, CatalogueFile, Merchant, Wine
from tests.helpers import cast
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.uploading import import_queued, offers, press, publish, reload, sign_in, upload
from tests.helpers.catalogues.watched_lists import subjects

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
RIOJA = csv("Marten Rioja 2018,14", head="Wine,Price EUR")
CHEAPER = RIOJA.replace(b"14", b"12")
OFFLINE = [("Pause merchant", "Resume merchant"), ("Remove merchant", "Restore merchant")]


@pytest.fixture
def operator(client):
    return sign_in(client, "change_merchant")


def add(operator, name="Cave Essai", *, tax="included", days_ago=0):
    """Publishes a first list, and returns the merchant's page."""
    real_now = timezone.now
    with patch("django.utils.timezone.now", lambda: real_now() - timedelta(days=days_ago)):
        page = publish(upload(operator, RIOJA, merchant=name), tax=tax)
        run_pending()
    return reload(page)


def open_page(operator):
    return operator.get(f"/shops/merchants/{Merchant.objects.get().pk}")


def names():
    return sorted(Merchant.objects.values_list("name", flat=True))


@pytest.mark.parametrize("typed", ["chateau essai", "Chateau Essai"])
def test_a_name_that_differs_by_case_or_accents_can_mean_the_merchant_with_its_answers(operator, typed):
    add(operator, "Château Essai", tax="excluded")
    preview = upload(operator, CHEAPER, merchant=typed)
    assert ("Did you mean Château Essai?" in preview.text, "Publish prices" in preview.text) == (True, False)

    publish(preview, meant="Château Essai")
    assert (names(), offers()) == (["Château Essai"], ["12.00 EUR excluded"])


def test_it_can_also_be_another_merchant(operator):
    add(operator, "Château Essai")
    preview = upload(operator, CHEAPER, merchant="Chateau Essai")
    assert labels.ANSWERS_MISSING in press(preview, "Show offers", tax="included", act="publish").text

    publish(preview, meant="Chateau Essai", tax="included")
    assert (names(), len(offers())) == (["Chateau Essai", "Château Essai"], 2)


def test_a_list_without_a_name_is_published_only_with_one(operator):
    preview = upload(operator, RIOJA, merchant="")
    assert "Enter the merchant’s name." in press(preview, "Show offers", tax="included", act="publish").text

    publish(preview, name="Cave Essai", tax="included")
    assert (names(), offers()) == (["Cave Essai"], ["14.00 EUR included"])
    assert "essai" in Merchant.objects.get().pk


def test_a_name_that_is_entered_in_the_preview_is_compared_too(operator):
    add(operator)
    preview = press(upload(operator, CHEAPER, merchant="Other"), "Show offers", tax="included")
    assert "Did you mean Cave Essai?" in press(preview, "Publish prices", name="cave essai").text
    assert CatalogueFile.objects.latest("pk").is_draft


@pytest.mark.parametrize("first_name", ["", "Other"])
def test_naming_a_known_merchant_in_the_preview_makes_the_list_its_next_one(operator, first_name):
    add(operator, tax="excluded")
    preview = press(upload(operator, CHEAPER, merchant=first_name), "Show offers", name="Cave Essai", tax="included")
    assert [group.heading for group in preview.context["changes"]] == ["Cheaper"]
    publish(preview)
    assert (names(), offers()) == (["Cave Essai"], ["12.00 EUR excluded"])


@pytest.mark.parametrize("name", ["Cave Essai", ""])
@pytest.mark.parametrize(("button", "merchants"), [("Publish prices", ["Cave Essai"]), ("Discard preview", [])])
def test_two_tabs_make_one_merchant(operator, name, button, merchants):
    tabs = [upload(operator, data, merchant=name) for data in (RIOJA, CHEAPER)]
    *_, last = [press(tab, "Show offers", name="Cave Essai", tax="included") for tab in tabs]
    press(press(last, "Show offers", tax="included"), button)
    import_queued()
    assert (names(), offers()) == (merchants, ["12.00 EUR included"] * len(merchants))


def test_a_renamed_merchant_keeps_its_offers_and_answers(operator):
    add(operator, "Vinothèque")
    page = add(operator)
    assert "You already have a merchant called Vinothèque." in press(page, "Save details", name="vinotheque").text

    press(page, "Save details", name="Cave Neuve")
    publish(upload(operator, CHEAPER, merchant="Cave Neuve"))
    assert (names(), offers()) == (["Cave Neuve", "Vinothèque"], ["12.00 EUR included", "14.00 EUR included"])


@pytest.mark.parametrize(("stop", "start"), OFFLINE)
def test_offers_return_with_their_tax_and_their_date(operator, stop, start):
    page = add(operator, tax="excluded", days_ago=5)
    seen_at = AnyOffer.objects.get().seen_at
    press(page, stop)
    assert offers() == []

    press(open_page(operator), start)
    assert (offers(), AnyOffer.objects.get().seen_at.date()) == (["14.00 EUR excluded"], seen_at.date())


def test_an_answer_can_be_corrected_after_several_pauses(operator):
    page = add(operator)
    for _ in range(3):
        page = press(press(page, "Pause merchant"), "Resume merchant")
    assert offers() == ["14.00 EUR included"]
    publish(press(page, "Change answers"), tax="excluded")
    assert offers() == ["14.00 EUR excluded"]


@pytest.mark.parametrize(("stop", "start"), OFFLINE)
def test_no_alert_is_emailed_again_when_offers_return(operator, stop, start):
    page = add(operator)
    cast.alert("20.00", wine=Wine.objects.get())
    for kind in ("any", "low", "back"):
        cast.alert(None, wine=Wine.objects.get(), kind=kind, owner=kind)
    publish(upload(operator, CHEAPER))
    sent = subjects()
    assert sent

    press(page, stop)
    assert subjects() == sent
    press(open_page(operator), start)
    assert (subjects(), offers()) == (sent, ["12.00 EUR included"])


def test_a_changed_answer_leaves_a_paused_merchant_offline_and_holds_when_it_resumes(operator):
    page = press(add(operator), "Pause merchant")
    page = publish(press(page, "Change answers"), tax="excluded")
    assert offers() == []
    press(page, "Resume merchant")
    assert offers() == ["14.00 EUR excluded"]


def test_a_removed_merchant_is_listed_apart(operator):
    press(add(operator), "Remove merchant")
    assert [len(operator.get(address).context["merchants"]) for address in ("/shops", "/shops?removed")] == [0, 1]


@pytest.mark.parametrize("has_ended", [False, True])
def test_confirming_an_old_list_makes_its_prices_todays(operator, settings, has_ended):
    add(operator, days_ago=settings.MERCHANT_SILENCE_LIMIT.days + 30)
    if has_ended:
        Merchant.objects.update(silence_warned_at=timezone.now() - timedelta(days=45))
        run_job("unconfirmed-offers")
    assert len(offers()) == (0 if has_ended else 1)

    before = timezone.now()
    page = press(open_page(operator), "Confirm these prices")
    import_queued()
    run_job("unconfirmed-offers")
    assert (offers(), AnyOffer.objects.get().seen_at >= before) == (["14.00 EUR included"], True)
    assert "Confirm these prices" not in reload(page).text
