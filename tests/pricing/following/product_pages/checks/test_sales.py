"""A reduced price is read, and one for members or for several bottles is not. The pages are model-written."""

import pytest

from pricing.following.pasted.pins import Pin, Reading, find_variant
from pricing.following.product_pages.reader import extract_product
from pricing.following.shops.sitemap.products import read_listings
from tests.helpers.pasted.markup import NAME
from tests.helpers.pasted.sales import FORMER_PRICES, layouts
from tests.helpers.pasted.shown_prices import euros, published, read
from tests.helpers.pasted.themes import THEMES

URL = "https://shop.example/figeac"


@pytest.mark.parametrize("by_quantity", [False, True])
@pytest.mark.parametrize("theme", THEMES)
def test_a_bottle_stays_one_offer_before_during_and_after_a_sale(theme, by_quantity):
    days = [(48, None, None), (36, 48, None), (36, 48, 42), (36, 48, 36), (36, 48, 30), (24, 48, 48), (15, 48, None)]
    listings, pin = [], None
    for price, former, lowest in [*days, (48, None, 36), (48, None, None)]:
        html = theme(price, former, price - 4 if by_quantity else None, lowest)
        reading = Reading(URL, extract_product(html.encode(), "text/html; charset=utf-8", URL))
        listings = read_listings(reading.product, URL, listings)
        offers = [(each.name, each.price, each.currency, each.is_current and each.in_stock) for each in listings]
        assert offers == [(NAME, f"{price}.00", "EUR", True)], html
        pin = pin or Pin(reading, reading.product.selected)
        assert find_variant(pin, reading).price == price


@pytest.mark.parametrize(
    "words",
    [
        *("-20%", "Save 20%", "Sie sparen 20 %", "Sconto 20%", "20% korting", "Zniżka 20%", "Έκπτωση 20%"),
        *("Save €10.00", "Ušetříte €10.00", "Soldes", "Aktionspreis", "Discount price", "Black Friday"),
        *(
            "nur bis 24. Dezember",
            "3 days only",
            "-20% until 12/06",
            "Prix après remise",
            "Rabatt €10.00",
            "für kurze Zeit",
            "Com 20% de desconto",
            "Con sconto del 20%",
        ),
    ],
)
def test_a_sale_is_read_whatever_its_words_are(words):
    assert [body for body in layouts(words) if published(body) != ["40"]] == []


@pytest.mark.parametrize(
    "words",
    [
        *("Members", "Members save 20%", "Members save €10.00", "-20% für Clubmitglieder", "Ledenprijs -20%"),
        *("Cena dla członków", "-20% with code WINE", "Prix avec la carte", "Available to members only"),
        *("ab 6 Flaschen", "-20% dès 6 bouteilles", "Save 20% on 6 or more", "6+", "Mix six", "Buy 10, save 20%"),
        *("przy zakupie 6 butelek", "-20% vid köp av 6", "par 6", "Member discount", "per bottle in a case of 6"),
    ],
)
def test_a_price_with_a_condition_never_counts_for_a_bottle(words):
    for marked_up in ("40", "50"):
        assert [body for body in layouts(words) if published(body, euros(marked_up)) not in ([], ["50"])] == []


@pytest.mark.parametrize("former", FORMER_PRICES)
@pytest.mark.parametrize(
    "below",
    [
        *("12 reviews", "Only 3 bottles left", "Code: 4417", "Paiement par carte", "Members save 10%"),
        *("Free delivery from 6 bottles", "Earn 40 loyalty points", "Members<p>€36.00", "Ab 6 Flaschen: €36.00"),
        *("12+ in stock", "From 40 year old vines", "Pay with card", "Ab 6 Flaschen 5% Rabatt"),
        *("Mixed berries and cedar", "Lieferzeit 2-3 Tage", "Lowest price in the last 30 days: €35.00"),
    ],
)
def test_other_lines_below_a_sale_are_no_condition(former, below):
    assert published(f"{former}<p>€40.00 -20%<p>{below}") == ["40"]


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ('<div class="old-price-box"><!-- sale --><s>€50.00</s><b>€40.00</b></div>', ["40"]),
        ('<p class="non-member-price">€40.00<p class="member-price">€36.00', ["40"]),
        ('<p>€50.00<p class="member-price">Törzsvásárlóknak €40.00', ["50"]),
        ("<p>€50.00<p>€40.00<p>Save 20%<p>incl. VAT<p>Members only", []),
        ('<p class="original-price">€40.00', ["40"]),
        ('<p class="original-price">€40.00<p>€32.00', ["32"]),
        ("<p>-25,00 €<p><s>65,00 €</s> 40,00 €", ["40"]),
        ("<p>€50.00<p>Save 20%: €40.00 ex VAT", ["40 net"]),
        ("<p>44,00 €<p>ab 40 € versandkostenfrei", ["44"]),
        ("<p><s>50,00 €</s> 40,00 €, versandkostenfrei ab 12 Flaschen", ["40"]),
        ("<p>€40.00 - buy 6 and save 10%", ["40"]),
        ("<p>Prix non adhérent 40,00 €<p>Prix adhérent 36,00 €", ["40"]),
        ("<p>€50.00<p>€40.00 -20% met klantenkaart", []),
        ("<p>€50.00<p>€40.00 with discount pass", []),
        ("<p>€50.00<p>€40.00 with 20% off for staff", []),
        ("<p>Club offer<p>€50.00<p>€40.00 -20%", []),
        ("<p><s>€50.00</s> €40.00 (€53.33/l) for members", []),
        ("<p>€50.00<table><tr><td>10<td>€40.00<td>20%</table>", ["50"]),
        ("<h2>Similar tastes</h2><p>€40.00 for members", []),
        ("<p><s>€50.00</s> €40.00 per gli iscritti", []),
        ("<p>Member price<p>€40.00", []),
        ("<p>€50.00<p>€40.00 Save 20%<p>Tax excluded", ["40 net"]),
        ("<p>€50.00<p>Laveste pris de siste 30 dagene: €40.00", ["50"]),
        ("<p>€50.00<p>Laagste prijs van de afgelopen 30 dagen:<p>€40.00", ["50"]),
        ("<p><s>€60.00</s> €48.00 -20%<p>Lowest price in 30 days: €40.00", []),
        ("<p><s>€40.00</s> €16.00 -60%", ["16"]),
        ("<p><s>€40.00</s> €32.00<p>Alin hinta 30 päivän aikana €36.00", ["32"]),
        ('<div class="related"><s>€40.00</s> €32.00</div>', ["40"]),
        ("<table><tr><td>1<td>€44.00<tr><td>10<td>€40.00</table>", ["44"]),
        ("<p>1 - 5 bottles €40.00<p>6 - 11 bottles €38.00", ["40"]),
        ("<p>ab 6 €40.00<p>ab 12 €38.00", []),
    ],
)
def test_the_price_of_one_bottle_is_told_from_the_others(body, expected):
    assert published(body) == expected


@pytest.mark.parametrize("former", FORMER_PRICES)
@pytest.mark.parametrize("other_price", ["50", "52"])
def test_a_sale_of_one_variant_leaves_the_other_as_it_is(former, other_price):
    offers = euros(name="75cl"), euros(other_price, name="1 l")
    assert published(f"{former}<p>€40.00 -20%", *offers) == ["40", f"{other_price} 1000 ml"]


@pytest.mark.parametrize(
    ("body", "expected"),
    [("<p><s>€50.00</s> €40.00", "40"), ("<p>€40.00<p>€50.00 -20%", "40"), ("<p>€50.00<p>Club €40.00 -20%", "50")],
)
def test_of_two_prices_in_the_markup_the_page_tells_which_everybody_pays(body, expected):
    assert published(body, euros("50"), euros()) == [expected]


@pytest.mark.parametrize("former", FORMER_PRICES)
def test_a_case_can_be_on_sale(former):
    [case] = read(f"{former}<p>€40.00 Save 20%<p>Tax included<p>Conditionnement: Caisse de 6").variants
    assert case.price == 40
    assert "Caisse de 6" in case.shown_as
