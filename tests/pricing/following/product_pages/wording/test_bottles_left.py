"""The number of bottles that are left is no case and no condition. The pages are model-written."""

from dataclasses import replace
from unittest.mock import patch

import pytest
from django.core import mail

from pricing.following.pasted import checks
from pricing.following.pasted.bottles import read_bottle
from pricing.following.shops.sitemap.products import PageListing, read_listings
from pricing.models import AnyOffer
from tests.helpers.pasted.markup import NAME, offer, show
from tests.helpers.pasted.sales import layouts
from tests.helpers.pasted.shown_prices import euros, published, read
from tests.helpers.pasted.unmarked import URL, confirmed, later, shop_page
from tests.helpers.pasted.user import follow_page, next_day, signed_in


def preset(body):
    found = read(body)
    return read_bottle(found, found.variants[0]).terms


@pytest.mark.parametrize(
    "words",
    [
        *("Plus que 6 bouteilles", "Il reste 3 bouteilles", "Ultime 6 bottiglie", "Solo quedan 3 unidades"),
        *("Last 6 bottles", "Letzte 6 Flaschen", "6 bouteilles restantes", "Plus que 2 cartons", "4 flaskor kvar"),
        *("Kun 6 flasker", "Il ne reste que 6 bouteilles", "6 bottles available"),
    ],
)
def test_the_bottles_left_are_no_case_and_no_condition(words):
    bodies = [f"<p>€40.00<p>{words}", f"<p>€40.00 <b>{words}</b>", *layouts(words)]
    assert [body for body in bodies if published(body) != ["40"]] == []
    for sale in (f"<p><s>€50.00</s> €40.00<p>{words}", f"<p>€50.00<p>€40.00 {words}"):
        assert later(confirmed("<p>€50.00", 50), shop_page(sale)) == 40


@pytest.mark.parametrize(
    "words",
    [
        "Zostało 6 szt.",
        "Jäljellä 6 pulloa",
        "Encore 3 magnums",
        "6 bottles sold",
        "Dostępność:<p>6 szt.",
        "6 pulloa<p>jäljellä",
        "Plus de 12 bouteilles",
    ],
)
def test_a_count_with_unknown_words_presets_no_case(words):
    assert published(f"<p>€40.00<p>{words}") == ["40"]
    assert preset(f"<p>€40.00 {words.replace('<p>', ' ')}") == ""


@pytest.mark.parametrize(
    "words",
    [
        *("Cartone da 6 bottiglie", "Lot de 6 bouteilles", "6 x 75cl", "6 bottles", "Prix pour 6 bouteilles"),
        *("Inhalt: 6 Flaschen", "6 bouteilles de 75 cl", "Sada 6 bottles<p>€6.67 per bottle"),
    ],
)
def test_a_case_that_the_page_sells_is_preset(words):
    assert preset(f"<p>€40.00<p>{words}") == preset(f"<p>€40.00 {words}") == "case_6"


@pytest.mark.parametrize(
    "words", ["6 palack esetén", "Nur ab 6 Flaschen", "Buy only 6 bottles", "Last chance: 6 bottles"]
)
def test_another_count_beside_a_lower_price_stays_a_condition(words):
    assert [body for body in layouts(words) if published(body) not in ([], ["50"])] == []


def test_a_followed_shop_lists_the_bottle_that_was_taken_for_a_case():
    bottle = read("<p>€40.00<p>Plus que 6 bouteilles")
    assert [each.price for each in read_listings(bottle, URL, [PageListing(NAME, identity="?")])] == ["40.00"]
    two_sizes = read_listings(read("", euros(), euros("70")), URL, [])
    assert [each.price for each in read_listings(bottle, URL, two_sizes)] == [""]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("tag", "separator", "quantity"), [("<p>", " · ", 6), ("<b>", " ", 1)])
def test_a_stored_case_of_the_bottles_left_becomes_a_bottle_without_an_email(site, tag, separator, quantity):
    def shows(price, left):
        return show(site, offer(price), body=f"<p>USD {price} {tag}Plus que {left} bouteilles")

    found = read("<p>USD 120", offer("120"))
    case = replace(found.selected, quantity=quantity, shown_as=f"USD 120{separator}Plus que 6 bouteilles")
    older = replace(found, variants=(case,), selected=case, is_as_marked_up=None)
    with patch.object(checks, "read_product", return_value=older):
        follow_page(signed_in(), shows("120", 6), target="100", bottles="6")
    mail.outbox.clear()
    assert AnyOffer.objects.get().price_usd == 20

    assert next_day() == []
    assert AnyOffer.objects.get(withdrawn_at=None).price_usd == 120
    shows("90", 4)
    [email] = next_day()
    assert "$90.00" in email
