"""Instalments and points are no case, no condition and no price. The pages are model-written."""

import pytest

from pricing.following.pasted.bottles import read_bottle
from pricing.following.shops.sitemap.products import read_listings
from tests.helpers.pasted.markup import page, product
from tests.helpers.pasted.shown_prices import euros, published
from tests.helpers.pasted.unmarked import URL, read, shop_page

OTHER_COUNTS = [
    *("em até 6x de €20,00 sem juros", "ou 6x €20,00", "<b>6x</b> de <b>€20,00</b> no cartão", "em 12x sem juros"),
    *("10x de €13,40 com juros", "6 cuotas sin interés de €20,00", "hasta 12 cuotas con tarjeta", "3 x €40.00"),
    *("or 4 interest-free payments of €30.00 with Clearpay", "Pay in 3 with Klarna", "from €10.50/month"),
    *("oder 3 Raten à 40,00 €", "in 6 Monatsraten mit Klarna", "ab 11,00 € pro Monat", "Zahle in 3 Teilzahlungen"),
    *("ou 3x sans frais", "Payez en 4 fois 30,00 € avec Alma", "ou 40,00 € x3 sans frais", "ou 3 × 40,00 €"),
    *("o 3 rate da 40,00 € senza interessi", "Paga in 3 rate con Scalapay", "of 3 termijnen van € 40,00"),
    *("Betaal in 3 keer met in3", "Delbetala från 11 €/mån", "eller 4 rater à 30,00 €", "tai 12 erää, 10,00 €/kk"),
    *("lub 3 raty po 40,00 €", "6 taksit 20,00 €", "Earn 12 points with this purchase", "+ 6 Club points"),
    *("Sammeln Sie 12 Treuepunkte", "Gagnez 12 points de fidélité", "2x Punkte", "4 reviews", "Optjen 24 bonuspoint"),
    *("la bouteille 3x sans frais", "750ml 6x sem juros"),
    *("à partir de 40,00 € en 3 fois", "€21,50 em 6x", "Split into 4 payments", "Earn 3x points with your Club card"),
]
LAYOUTS = ("<p>€120.00 <span>{}</span>", "<p>€120.00<p>{}", "<p><del>€150.00</del> €120.00 {}")
LAYOUTS += ("<p>€150.00<p>€120.00<p>{}",)


@pytest.mark.parametrize("words", OTHER_COUNTS)
def test_another_count_leaves_one_bottle_at_its_price(words):
    for body in (layout.format(words) for layout in LAYOUTS):
        assert published(body, euros("120")) == ["120"], body
        found = read(shop_page(body))
        assert [variant.price for variant in found.variants] in ([120], [120, 150]), body
        bottle, place = read_bottle(found, found.variants[0]), found.places[0]
        assert (bottle.terms, found.variants[0].quantity, place.has_condition) == ("", 1, False), body


@pytest.mark.parametrize(
    ("words", "bottles"),
    [
        *[(words, 6) for words in ("6 x 75cl", "6x0,75 l", "75 cl x 6", "6 × 750ml", "6x Flaschen", "6er Karton")],
        *[(words, 3) for words in ("3 x 75cl", "3 bottiglie", "doos van 3 flessen", "3 x Magnum", "carton x3 TTC")],
    ],
)
def test_a_count_of_bottles_is_still_a_case(words, bottles):
    for body in (f"<p>€120.00 {words}", f"<p>{words}: €120.00"):
        assert published(body, euros("120")) != ["120"], body
        found = read(shop_page(body))
        assert read_bottle(found, found.variants[0]).terms == f"case_{bottles}", body


@pytest.mark.parametrize(
    "words",
    ["caixa com 6 garrafas em até 3x de €40,00", "em 3x sem juros, caixa de 6", "6 x 75cl or 3 payments of €40"],
)
def test_a_case_may_be_paid_in_instalments(words):
    found = read(shop_page(f"<p>€120.00 {words}"))
    assert [read_bottle(found, variant).terms for variant in found.variants] == ["case_6"]


@pytest.mark.parametrize(
    "words",
    [
        "in 3 instalments for members",
        "92 points, ab 6 Flaschen",
        "vid köp av 6",
        "on 6 wines",
        "if 6 are ordered",
        "6 şişe",
        "3x ab 6 Fl.",
    ],
)
def test_a_condition_beside_another_count_stays_one(words):
    assert published(f"<p><del>€150.00</del> €120.00 {words}", euros("120")) == []


def test_instalments_do_not_settle_which_of_two_unnamed_offers_is_left():
    listings = []
    for offers in ([euros("120"), euros("65")], [euros("65")]):
        listings = read_listings(read(page(product(*offers), body="<p>Pay in 3")), URL, listings)
    assert [listing.price for listing in listings] == [""]


def test_a_short_sale_is_no_instalment():
    assert read(shop_page("<p><s>€120.00</s><p>2 days only: €60.00")).variants[0].price == 60
