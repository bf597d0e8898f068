"""What visitors see on a page outweighs its markup. The pages are model-written, after common layouts."""

import pytest

from pricing import labels
from pricing.following.product_pages.product import UnreadablePageError
from pricing.following.product_pages.reader import extract_product
from pricing.following.product_pages.variants.listing_details import read_details
from tests.helpers.pasted.markup import NAME, offer, page, product, tags
from tests.helpers.pasted.shown_prices import euros, published, read

CART = '<button name="add-to-cart">Add to cart</button>'
NET = {"price": "40", "valueAddedTaxIncluded": "false"}


@pytest.mark.parametrize(
    "body",
    [
        "<p>€40.00",
        "<p>Free delivery over €60<p>Gift wrap €4.50",  # a script writes the price
        "<p>40,00 € inkl. MwSt., zzgl. Versand<p>Inhalt: 0,75 l (53,33 € / 1 l)<p>Versand: 5,90 €",
        "<p>40,00 € TTC<p>33,33 € HT",
        "<p>€40.00 inc VAT (€33.33 ex VAT)",
        "<p>€40.00<p>€36.00 when you mix any 6",
        "<p>€40.00<p>Members save 10%",
        "<p>Non-member price €40.00<p>Member price €35.00",
        "<p>€40.00 per bottle<p>Case of 6: €228.00",
        "<p>€40.00<p>Also available in a case of 6",
        "<p>€40.00<p>Only 3 bottles left",
        "<p>€40.00<select><option>Bottle<option>Case of 6</select>",
        "<p>Was €55.00 Now €40.00<p>You save €15.00",
        '<p><span class="regular-price">55,00 €</span> <span>40,00 €</span>',
        "<p>€40.00<p>Earn 4 points<p>Magnum €78.00",
        "<p>€40<sup>00</sup>",
        "<p hidden>€55.00</p>",
        '<div class="related products"><p>€44.00</div>',
        "<h2>Vous aimerez aussi</h2><p>Petit-Figeac<p>44,00 €",
        '<a href="/other">€44.00</a>',
        f'<p>€40.00<span class="badge">Sold out</span><p>Sold out</p>{CART}',
        "<p>€40.00</p><button disabled>Add to cart</button>",
        '<p>€40.00</p><button name="add" disabled><span>Aggiungi al carrello</span></button><button>Share</button>',
        '<p>€40.00</p><button disabled>Buy</button><div class="modal fade"><p>Out of stock</div>',
        "<p>A corkscrew comes with each purchase of €45.00",
        "<p>Decanter €9.00<p>€4.50",
        f"{CART}<p>Petit-Figeac<p>€44.00",
        f"<p>€40.00</p><button disabled>Decrease</button>{CART}",
        f'<p>€40.00</p>{CART}<div class="upsells"><button disabled>Sold out</button></div>',
        "<p>€40.00</p><footer><button>Prices ex VAT</button><button>Prices inc VAT</button></footer>",
    ],
)
def test_a_price_that_nothing_contradicts_is_published(body):
    assert published(body) == ["40"]


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ("<p>44,00 €", "44"),
        ("<p>Unser Preis: 44,00 € inkl. MwSt. zzgl. Versandkosten<p>58,67 € / Liter", "44"),
        ("<p>Free delivery over €40<p>Price: €44", "44"),
        ("<p>€ 44,<sup>90</sup>", "44.9"),
        ("<p>44€90", "44.9"),
        ("<p>48,00 € <small>IVA inclusa</small>", "48"),
        ("<p>40,00 € HT<p>48,00 € TTC", "48"),
        ("<p>Price: €40.00 ex VAT €48.00 inc VAT", "48"),
        ("<p>Netto: 40,00 € Brutto: 47,60 €", "47.6"),
        ("<p>€40.00 (€48.00 inc VAT)", "48"),
        ("<p>€32.00 <s>€40.00</s>", "32"),
        ("<p>32,00 € au lieu de 40,00 €", "32"),
        ("<p><del>€40.00</del><span>Original price was: €40.00.</span><ins>€32.00</ins>", "32"),
        ("<p>€48.00 per bottle<p>€40.00 when you mix any 6", "48"),
        ("<p>€48.00<p>€40.00 for new customers", "48"),
        ("<p>ab 12 Flaschen 40,00 €<p>44,00 €", "44"),
        ("<p>44,00 €<p>Precio socios: 40,00 €", "44"),
        ("<p>44,00 €<p>40,00 € przy zakupie 6 butelek", "44"),
        ("<p>Einzelflasche: 48,00 €<p>Ab 6 Flaschen: 40,00 €", "48"),
        ("<p><s>40,00 €</s><p>-20%<p>32,00 €", "32"),
        (f"<p>€40.00</p>{CART}<p>VAT will be added at checkout", "40 net"),
        ("<p>40,00 € HT", "40 net"),
        ("<p>40,00 €<p>zzgl. 19% MwSt.", "40 net"),
        ("<p>€ 40,00</p><div>excl. btw</div>", "40 net"),
        ("<p>40,00 €*</p><footer>* Alle Preise exkl. gesetzl. Mehrwertsteuer zzgl. Versandkosten</footer>", "40 net"),
        ("<p>Primeur<p>40,00 € HT", "40 en_primeur net"),
        ("<p>€40.00 In Bond<p>€50.90 inc VAT", "40 in_bond net"),
        ("<p>€40.00<p>Half bottle", "40 375 ml"),
        ("<p>40,00 € / 1,5 l (26,67 € / l)", "40 1500 ml"),
    ],
)
def test_what_a_buyer_pays_is_taken_from_the_page(body, expected):
    assert published(body) == [expected]


@pytest.mark.parametrize(
    "body",
    [
        "<p>€140.00",
        "<p>€44.00<p>€52.00",
        "<p>Dagens tilbud 44,00 €",
        "<p>€32.00<p>€40.00",
        "<p>Members: €40.00",
        f"<p>€40.00</p>{CART}<p>Case of six",
        "<p>€40.00<p>Out of stock</p><fieldset disabled><button>Add to cart</button></fieldset>",
        "<p>€40.00</p><button disabled>Uitverkocht</button><h2>Ook lekker</h2><button>In winkelwagen</button>",
        "<div>Single</div><div>€48.00</div><div>Mix Six</div><div>€40.00</div>",
        "<p>40,00 €<p>Carton de 6 bouteilles",
        "<p>Caja de 3 botellas<p>40,00 €",
        "<p>40,00 €<p>6,67 € pro Flasche",
        "<p>€40.00<p>Price per case",
        "<p>€40.00</p><button disabled>Sold out</button>",
        '<p>€40.00</p><input type="submit" value="Elfogyott" disabled>',
        '<p>€40.00</p><a class="add-to-cart disabled" href="#">Épuisé</a>',
        "<p>€40.00<p>Leider ausverkauft",
    ],
)
def test_nothing_is_published_if_the_page_leaves_a_doubt(body):
    assert published(body) == []


CENTS_APART = [
    "<span>€</span><span>39</span><span><span>.</span>90</span>",
    "<div>€39</div><div>.90</div>",
    "<div>€</div><div>39,</div><div>90</div>",
    "<div>39,90</div><div>€</div>",
    '<div>€39</div><div class="price-cents">90</div>',
    "<x-sign>€</x-sign><x-whole>39</x-whole><x-part>.90</x-part>",
    "<span>39</span><span>€</span><span>90</span>",
    "39 € <sup>90</sup>",
    "<b>€39</b><small>90</small>",
    "€<!-- -->39<!-- -->.<!-- -->90",
]


@pytest.mark.parametrize("marked_up", ["39.90", "45"])
@pytest.mark.parametrize("body", CENTS_APART)
def test_cents_in_their_own_element_are_part_of_the_price(body, marked_up):
    assert published(body, euros(marked_up)) == ["39.9"]


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ("<div>€79</div><div>90</div>", "79.9"),
        ("<div>79</div><div>€</div><div>90</div>", "79.9"),
        ("<b>79</b> <b>90</b> €", "79.9"),
        ("<p>€79.00", "79"),
        ("<p>€75<p>12", "75"),
    ],
)
def test_a_part_of_the_markups_price_agrees_with_it_and_another_price_does_not(body, expected):
    assert published(body, euros("79.90")) == [expected]


def test_a_colon_may_be_before_the_cents_of_crowns():
    assert published("<p>129:90 kr", offer("149", priceCurrency="SEK")) == ["129.9"]


def test_the_product_is_found_below_its_name_on_a_page_without_a_heading():
    html = page(product(euros()), heading="", head=tags(title=NAME), body=f"<div>{NAME}</div><p>EUR 44.00")
    assert extract_product(html.encode(), "text/html; charset=utf-8", "https://shop.example/").selected.price == 44


def test_the_user_is_told_that_the_page_contradicts_itself():
    with pytest.raises(UnreadablePageError, match=labels.PRICE_CONTRADICTED):
        read("<p>€140.00")


@pytest.mark.parametrize(("body", "expected"), [("", "40 net"), ("<p>€48.00", "48"), ("<p>€40.00 incl. VAT", "40")])
def test_the_markups_word_about_tax_counts_unless_the_page_says_otherwise(body, expected):
    assert published(body, euros(priceSpecification=NET)) == [expected]


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ("<p>€40.00", ["40", "90 1500 ml"]),
        ('<p>€32.00 <span class="old-price">€40.00</span>', ["32", "90 1500 ml"]),
        ("<p>€40.00<p>+ VAT", ["40 net", "90 net 1500 ml"]),
        ("<p>€48.00 incl. VAT", []),
        ("<p>75 cl €44.00<p>Magnum €90.00", ["90 1500 ml"]),
        ("<p>€40.00</p><button disabled>Sold out</button>", ["90 1500 ml"]),
        ("<p>€40.00</p><button disabled>Choose a size</button>", ["40", "90 1500 ml"]),
    ],
)
def test_each_variant_is_checked(body, expected):
    assert published(body, euros(name="75cl"), euros("90", name="Magnum")) == expected


def test_a_case_below_the_price_is_offered_to_the_user_as_a_case():
    page_product = read("<p>198,00 €<p>Carton de 6 bouteilles<p>soit 33,00 € la bouteille", euros("198"))
    assert read_details(page_product, page_product.selected).terms.bottles == 6
