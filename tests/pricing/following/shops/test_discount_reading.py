"""A plugin's discount is read from the `price_html` of a list."""

import json
from decimal import Decimal

import pytest

from pricing.following.product_pages.variants.woocommerce_discounts import find_listed_discount
from tests.helpers.catalogues.reading import whole
from tests.helpers.catalogues.woocommerce import woo


def suffix(words):
    return f' <small class="woocommerce-price-suffix">{words}</small>'


def sale(regular, current):
    """Returns a sale as WooCommerce writes it. Some plugins let it write their discounts too."""
    return f'<del aria-hidden="true">£{regular}</del> {after_struck(regular, current)}'


def after_struck(regular, current):
    return (
        f'<span class="screen-reader-text">Ursprünglicher Preis: £{regular}.</span>'
        f'<ins aria-hidden="true">£{current}</ins><span class="screen-reader-text">Aktuell: £{current}.</span>'
    )


def rule(own_html, current):
    """Returns a discount as “Discount Rules” writes it."""
    return f"<del>{own_html}</del>&nbsp;<ins>£{current}</ins>"


BOTH_PRICES = rule("£40.00" + suffix("ex VAT (£48.00 inc VAT)"), "34.00") + suffix("ex VAT (£40.80 inc VAT)")


def listed(price_html, *, regular="4000", **fields):
    product = woo(1, "4000", price_html=price_html, **fields)
    product["prices"]["regular_price"] = regular
    [row] = whole(json.dumps(product), format="woocommerce-json")
    return row


@pytest.mark.parametrize(
    ("price_html", "regular"),
    [
        (rule("£40.00", "34.00"), "4000"),
        (rule("£40.00", "34.00"), ""),
        (sale("40.00", "34.00"), "4000"),
        (rule(after_struck("50.00", "40.00"), "34.00"), "5000"),
        (rule(sale("50.00", "40.00"), "34.00"), "5000"),
        (sale("50.00", "34.00"), "5000"),
        (rule("£40.0000", "34.0000"), "4000"),
        ("<del>40,00&nbsp;£</del> <ins>34,00&nbsp;£</ins>", "4000"),
        ("<del>£40.00</del> Now only <ins>£34.00</ins> per bottle", "4000"),
        ("<del>£40.00</del> -15% <ins>£34.00</ins>", "4000"),
        (rule("£40.00", "34.00") + " You save £6.00 (15%)", "4000"),
        ("Save £6.00 " + rule("£40.00", "34.00"), "4000"),
        ("<del>£40.00</del> Save £6.00 <ins>£34.00</ins>", "4000"),
        ("<span>-£6.00</span> " + rule("£40.00", "34.00"), "4000"),
        ("<del>£40.00</del> <span>-£6.00</span> <ins>£34.00</ins>", "4000"),
        ("£45.33 / l<br>" + rule("£40.00", "34.00"), "4000"),
        ("<del>£40.00</del> <span>-£6.00</span> <span>£34.00</span>", "4000"),
        ("<p>Lowest price in the last 30 days: £38.00</p><del>£40.00</del> <b>£34.00</b>", "4000"),
        (rule("£40.00", "34.00") + " (£45.33 / l)", "4000"),
        (rule("£40.00", "34.00") + suffix("free delivery from 6 bottles"), "4000"),
    ],
)
def test_one_lower_amount_replaces_the_struck_price_of_a_list(price_html, regular):
    row = listed(price_html, regular=regular)
    assert (row.price, row.own_price) == ("34.00", "40.00")


@pytest.mark.parametrize(
    "price_html",
    [
        sale("50.00", "40.00"),
        "<del>RRP £48.00</del> £40.00",
        "<del>RRP £48.00</del> £34.00",
        "£34.00",
        "£34.00 - £40.00",
        "From £34.00",
        "<del>£40.00</del>",
        rule("£40.00", "0.00"),
        "<del>£40.00</del> £6.67 per bottle",
        rule("£40.00", "44.00"),
        rule("£50.00", "44.00"),
        "<del>£40.00</del> <ins>€34.00</ins>",
        "<del>£40.00</del> <ins>£30.00 – £34.00</ins>",
        "<del>£40.00</del> From <ins>£34.00</ins>",
        "<del>£40.00</del> od <ins>£34.00</ins>",
        "<del>£40.00</del> Wholesale Price: <ins>£34.00</ins>",
        "<del>£40.00</del> 6+ <ins>£34.00</ins>",
        "<del>40,00 £</del> <ins>28,00 £</ins> <span>Sconto 12,00 £ (30%)</span>",
        "28,00 £ <del>40,00 £</del> Sconto 12,00 £",
        "<ins>28,00 £ Sconto 30%</ins> <del>40,00 £</del> <span>-12,00 £</span>",
        rule("£40.00", "34.00") + " when you buy 6",
        rule("£40.00", "34.00") + " each in a case of 6",
        rule("£40.00", "34.00") + " (mix six)",
        rule("£40.00", "34.00") + "<p>6 bottles or more</p>",
        rule("£40.00", "34.00") + " for members",
        rule("£40.00", "34.00") + " with code WINE",
        rule("£40.00", "34.00") + " or £30.00 from 12 bottles",
    ],
)
def test_any_other_display_leaves_the_price_of_a_list(price_html):
    row = listed(price_html, regular="5000")
    assert (row.price, row.own_price) == ("40.00", "")


@pytest.mark.parametrize("layout", ["{struck} {prices}", "{prices} {struck}"])
def test_a_saving_behind_the_price_is_no_discount(layout):
    prices = "<ins>40,00 £</ins> <span>Sconto 16,00 £ (29%)</span>"
    row = listed(layout.format(struck="<del>56,00 £</del>", prices=prices), regular="5600")
    assert (row.price, row.own_price) == ("40.00", "")


@pytest.mark.parametrize(
    ("currency", "label", "discounted"), [("ZAR", "", 340), ("ZAR", "Vanaf", None), ("GBP", "", None)]
)
def test_the_shops_own_currency_sign_is_no_condition(currency, label, discounted):
    price_html = f"<del>R400.00</del> {label} <ins>R340.00</ins>"
    assert find_listed_discount(Decimal(400), Decimal(400), currency, price_html) == discounted


@pytest.mark.parametrize(
    ("after_struck", "discounted"),
    [
        (
            '<span class="screen-reader-text">Original price was: R400.00.</span><ins>R280.00</ins>'
            '<span class="screen-reader-text">Current price is: R280.00.</span>',
            280,
        ),
        ("<ins>R280.00</ins><br>When you buy 6 or more", None),
        ("<ins>R280.00</ins><br>With code WINE30", None),
        ("<ins>R280.00</ins> for members <span>Save R120.00</span>", None),
        ("-R120.00", None),
        ('<span class="save">R120.00</span>', None),
        ("<table><tr><td>6</td><td><ins>R280.00</ins></td></tr></table>", None),
        ('<ins>R280.00</ins> <small class="woocommerce-price-suffix">for members</small>', None),
    ],
)
def test_a_price_in_rand_is_no_discount_if_it_has_a_condition_or_a_minus(after_struck, discounted):
    price_html = f"<del>R400.00</del> {after_struck}"
    assert find_listed_discount(Decimal(400), Decimal(400), "ZAR", price_html) == discounted


def test_a_clearance_of_seventy_per_cent_is_a_discount():
    assert listed(rule("£40.00", "12.00")).price == "12.00"


def test_a_discount_gets_the_vat_and_the_minimum_quantity_of_the_own_price():
    taxed = listed(BOTH_PRICES)
    case = listed(rule("£40.00", "34.00"), add_to_cart={"minimum": 6})
    assert (taxed.price, taxed.own_price, taxed.tax) == ("40.80", "48.00", "included")
    assert (case.price, case.own_price) == ("204.00", "240.00")
