"""On a page without markup, a user chooses the price, and we find it again or none. The pages are model-written."""

import pytest

from pricing import labels
from pricing.following.pasted.shown_pins import can_find_again
from pricing.following.product_pages.product import UnreadablePageError
from pricing.following.product_pages.reader import extract_product
from pricing.models import AnyOffer, FollowedBottle, Listing
from tests.helpers.pasted.markup import NAME, item, offer, page, product, tags
from tests.helpers.pasted.sharing import trust
from tests.helpers.pasted.unmarked import CART, GONE, LAPSED, URL, confirmed, later, read, shop_page
from tests.helpers.pasted.user import choose, next_day, paste, signed_in, submit, text_of

SALE = "<p>In stock<p><s>£60.00</s><h2>£48.00</h2><p>Ex tax: £40.00<p>6 or more £43.00"


def cards(tag, look=""):
    card = (
        '<div class="{look}"><{tag}><a href="/{n}">Cuvée {n}</a></{tag}><p>Red<p>75 cl<p>Dry<p>No. {n}<p>€{n}0.00</div>'
    )
    return "".join(card.format(tag=tag, look=look, n=n) for n in "2345")


@pytest.mark.parametrize(
    ("body", "amounts"),
    [
        (SALE, [48, 40, 43]),
        ("<p>Free delivery over €90<p>48,00 €<p>64,00 € / l", [48]),
        ("<p>€60.00<p>€48.00", [48, 60]),
        ("<p>€48.00<p>Members<p>€40.00", [48, 40]),
        ("<p>40,00 € HT<p>48,00 € TTC", [48, 40]),
        ("<p>We give a corkscrew to those who buy for €75<p>€48", [48, 75]),
        ('<p class="original-price">€48.00', [48]),
        ("<p>€48.00<h2>Related wines</h2><p>€30.00", [48]),
        (f"<p>€48.00{item('Petit Cheval 2019', '€30')}", [48]),
        ("<p>Tasting note" * 60 + "<p>€48.00", [48]),
    ],
)
def test_the_amounts_below_the_heading_are_listed_with_the_likeliest_first(body, amounts):
    found = read(shop_page(body))
    assert [variant.price for variant in found.variants] == amounts
    assert (found.name, found.is_marked_up, found.selected) == (NAME, False, None)


def test_markup_without_a_price_leaves_it_to_the_text():
    found = read(page(product(offer("")), body="<p>€48.00"))
    assert (found.variants[0].price, found.is_marked_up) == (48, False)


@pytest.mark.parametrize("top", ['<div id="logo"><h1>Quay Wines</h1></div>', "<h1>Quay Wines</h1>", ""])
def test_the_shops_name_is_not_taken_for_the_heading(top):
    assert read(f"<title>{NAME} | Quay Wines</title>{top}<h2>{NAME}</h2><p>€48").name == NAME


def test_a_followed_shop_gets_no_price_from_the_text():
    with pytest.raises(UnreadablePageError, match=labels.NO_PRODUCT):
        extract_product(shop_page('<p id="price">€48.00</p>').encode(), "", URL)


@pytest.mark.parametrize(
    ("html", "reason"),
    [
        (shop_page("<p>Free delivery over €90"), labels.NO_PRICE),
        ('<title>Quay Wines</title><div id="app"></div>', labels.NO_PRICE),
        ("<title>Quay Wines</title><p>Corkscrews for €5", labels.NO_PRODUCT_NAME),
        (f"<title>Item details</title><p><b>{NAME}</b><p>Price €48.00", labels.NO_PRODUCT_NAME),
        (f"<p><b>{NAME}</b><p>Price €48.00", labels.NO_PRODUCT_NAME),
        (page(body=f"<h2>You may also like</h2>{cards('h3')}"), labels.NO_PRICE),
        (shop_page("<p>€30.00 – €48.00"), labels.ONLY_RANGE),
        (page(body="<p>Out of stock"), labels.SOLD_OUT_WITHOUT_PRICE),
        (page(heading="Quay Wines", body='<p><a href="/red">Red wines</a>'), labels.NO_PRODUCT),
        (shop_page("<p>From €30.00"), labels.ONLY_RANGE),
        (shop_page("<p><s>€48.00</s>"), labels.ONLY_LIST_PRICE),
        (page(body="".join(f'<p><a href="/{n}">Cuvée {n}</a><p>€{n}0' for n in "234")), labels.SEVERAL_PRODUCTS),
        ('<body class="single-product"><form class="post-password-form"></form>', labels.PAGE_PROTECTED),
    ],
)
def test_a_refusal_gives_its_reason(html, reason):
    with pytest.raises(UnreadablePageError) as refused:
        read(html)
    assert str(refused.value) == reason


SHOP_AS_HEADING = tags(site_name="Quay Wines") + "<title>Red wines | Quay Wines</title><p>Quay Wines"


@pytest.mark.parametrize(
    "html",
    [
        SHOP_AS_HEADING + cards("h2"),
        SHOP_AS_HEADING + "<p>Price from<p>€5<p>to<p>€500" + cards("p"),
        page(heading="Rotwein", body=cards("h3")),
        page(heading="Rotwein", body=cards("p", "product-card")),
        page(heading="Rotwein", body="".join(f'<p><a href="/{n}">Cuvée {n} €{n}0.00</a>' for n in "234")),
        page(heading="Rotwein", body="<p><label>€5 - €10</label>" + "<p>Filter" * 200 + cards("p")),
        page(heading="Rotwein", head=tags(type="product", title="Rotwein"), body=cards("p")),
        "<title>Search</title>" + cards("p"),
    ],
)
def test_a_list_is_refused_as_a_list(html):
    with pytest.raises(UnreadablePageError, match=labels.SEVERAL_PRODUCTS):
        read(html)


@pytest.mark.parametrize("top", ["", '<h2><a href="/figeac">More by Figeac</a></h2>', '<p><a href="/">Reviews</a>'])
def test_other_wines_below_a_bottle_make_no_list(top):
    assert read(page(body=f"{top}<p>€48.00{CART}<h2>Our favourites</h2>{cards('h3')}")).variants[0].price == 48


def test_only_the_likeliest_amount_and_those_with_a_label_can_be_watched():
    found = read(shop_page("<p>€48.00<p>€90.00<p>Magnum<p>€99.00<p>Also €7<p>Also €8"))
    assert [variant.price for variant in found.variants if can_find_again(found, variant)] == [48, 99]


@pytest.mark.parametrize(
    ("before", "amount", "after", "expected"),
    [
        ("<p>€48.00", 48, "<p>€39.00", 39),
        ("<p>€48.00", 48, "<p>Sale!<p><s>€48.00</s> Now €39.00", 39),
        ("<p>€48.00", 48, "<p>€48.00<p>€39.00", 39),
        ("<p>€48.00", 48, "<p>€48.00<p>€24.00 -50%", 24),
        ("<p>€48.00", 48, "<p>New<p>Gold medal<p>€48.00", 48),
        ("<p>2 reviews<p>€48.00", 48, "<p>New<p>3 reviews<p>€39.00", 39),
        (SALE, 48, "<p>In stock<h2>£60.00</h2><p>Ex tax: £50.00", 60),
        (SALE, 43, SALE.replace("43", "41"), 41),
        ("<p>Bottle €48<p>Magnum €99", 99, "<p>Magnum €89<p>Bottle €48", 89),
        ("<p>€48.00", 48, "<p>€48.00<p>Members: €39.00", 48),
        ("<p>€48.00", 48, "<p>€48.00 small bottle €24.00 incl. VAT", 48),
        ("<p>€48.00", 48, "<p>48,00 € 24,00 € inkl. MwSt.", 24),
        ("<p>€48.00", 48, "<p>€48.00 Members now €39.00", 48),
        ("<p>€48.00", 48, "<p>€48.00 vanaf 6 flessen voor €39.00", 48),
        ("<p>€48.00", 48, "<p><label>Once €48.00</label><p><label>€39.00</label><p>-19%", 48),
        ("<p>€48.00", 48, "<p>€48.00 €24.00", 24),
        # Another amount takes its place.
        (SALE, 48, "<p>In stock<p>6 or more £43.00", LAPSED),
        (SALE, 48, "<p>In stock<p>Ex tax: £40.00", LAPSED),
        ("<p>Bottle €48<p>Magnum €99", 99, "<p>Bottle €48", LAPSED),
        ("<p>€48.00<p>Small<p>€26.00", 48, "<p>€26.00", LAPSED),
        ("<p>€48.00<p>Small<p>€26.00", 48, "<p>€25.00", LAPSED),
        ("<p>€48.00", 48, "<p>€26.00<p>€48.00", LAPSED),
        ("<p>€48.00", 48, "<p>Decanter €39.00", LAPSED),
        ("<p>€48.00", 48, "<p>Half bottle<p>€26.00", LAPSED),
        ("<p>€48.00", 48, "<p>Ask us<p>Petit Cheval<p>€39.00", LAPSED),
        ("<p>€48.00", 48, "<p><s>€48.00</s> €39.00 for members", LAPSED),
        ("<p>€48.00", 48, "<p>€26.00 – €48.00<p>Magnum €99", LAPSED),
        ("<p>€48.00", 48, "<p>€40.00<p>excl. VAT", LAPSED),
        ("<p>$48.00", 48, "<p>39.00 kr", LAPSED),
        ("<p>€48.00", 48, "<p>£39.00", LAPSED),
    ],
)
def test_a_later_check_finds_the_confirmed_price_or_none(before, amount, after, expected):
    assert later(confirmed(before, amount), shop_page(after)) == expected


@pytest.mark.parametrize(
    ("usual", "sale"),
    [
        ("<p>R$ 120,00", "<p>De R$ 120,00<p>R$ 48,00"),
        ("<p>R$ 120,00", "<p>De: R$ 120,00 Por: R$ 48,00 em até 2x de R$ 24,00"),
        ("<p>R$ 120,00", "<p>De R$ 120,00<p>Por apenas<p>R$ 48,00<p>ou 3x de R$ 16,00"),
        ("<p>€ 120,00", "<p>Van € 120,00 voor € 48,00 incl. btw"),
        ("<p>120,00 €", "<p>120,00 € Angebot 48,00 €"),
        ("<p>120,00 €", "<p>120,00 €<p>Ahora 48,00 €"),
        ("<p>120 kr", "<p>Før 120 kr<p>Nå 48 kr"),
        ("<p>£120.00", "<p><b>£120.00</b> <b>£48.00</b>"),
    ],
)
def test_a_deep_sale_that_only_a_style_sheet_shows_is_followed_and_can_be_chosen(usual, sale):
    assert later(confirmed(usual, 120), shop_page(sale)) == 48
    assert later(confirmed(sale, 48), shop_page(usual)) == 120


@pytest.mark.parametrize(
    "other", ["Half bottle €24.00", "€24.00 37,5 cl", "Gift box €5.00", "€0.00", "€40.00 ex VAT", "Glas<p>€9.00"]
)
def test_a_lower_amount_for_something_else_is_no_sale(other):
    assert later(confirmed("<p>€48.00", 48), shop_page(f"<p>€48.00<p>{other}")) in (48, LAPSED)


@pytest.mark.parametrize(
    ("html", "expected"),
    [
        (page(body="<p>€39.00<p>Sold out"), GONE),
        (shop_page("<p>€39.00", heading="Château Figeac 2016"), GONE),
        (shop_page("<p>€39.00", heading="Château Palmer 2015"), GONE),
        (page(product(offer("39", priceCurrency="EUR"))), 39),
        (page(product(offer("26", priceCurrency="EUR"), offer("45", priceCurrency="EUR"))), LAPSED),
    ],
)
def test_the_page_may_sell_out_show_another_wine_or_get_markup(html, expected):
    assert later(confirmed("<p>€48.00", 48), html) == expected


def test_a_pin_that_was_stored_without_places_keeps_its_element():
    pin = confirmed('<p id="price">€48.00</p>', 48)
    del pin["reading"]["places"]
    assert later(pin, shop_page('<p>€20.00<p>Our choice<p id="price">€39.00</p>')) == 39
    assert later(pin, shop_page("<p>€48.00")) == 48
    assert later(pin, shop_page("<p>€20.00")) == LAPSED


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_confirmed_amount_is_watched_in_private_and_lapses_in_doubt(site):
    def shows(body):
        return site.shows("/figeac", shop_page(body).encode())

    client = signed_in()
    address = paste(client, shows("<p>USD 154<p>USD 300"), target="120")
    assert "Which amount is the price?" in text_of(client.get(address))
    assert labels.AMOUNT_NOT_DISTINCT in text_of(submit(client, choose(client, address, "$300.00")))
    assert not FollowedBottle.objects.exists()
    alert_page = submit(client, choose(client, address, "$154.00")).request["PATH_INFO"]
    trust()
    assert next_day() == []

    shows("<p>Decanter USD 99")
    assert next_day() == []
    assert AnyOffer.objects.get().lapsed_at
    assert labels.AMOUNT_IN_DOUBT in text_of(client.get(alert_page))

    shows("<p>USD 119<p>USD 300")
    [email] = next_day()
    assert "$119.00" in email
    assert AnyOffer.objects.get().wine.is_private
    assert not Listing.objects.exists()


def test_a_list_is_refused_although_a_hidden_heading_below_it_resembles_the_shops_name():
    head = f"<title>Reds | Harbour Wines</title>{tags(site_name='Harbour Wines')}"
    dialog = '<div class="modal"><h3>Harbour Tastings</h3><p>€40</div>'
    with pytest.raises(UnreadablePageError, match=labels.SEVERAL_PRODUCTS):
        read(f"{head}<p>Harbour Wines</p>{cards('h2')}{dialog}")
