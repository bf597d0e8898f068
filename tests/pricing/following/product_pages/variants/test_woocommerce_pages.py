"""WooCommerce's sales, its flag for tax, and its variations at a shop that sends prices. Pages are model-written."""

from unittest.mock import patch

import pytest
from django.core import mail
from django.utils import timezone

from alerts.models import Alert
from pricing.feeds.credentials import create_key
from pricing.following.pasted import shop_lists
from pricing.following.product_pages import reader
from pricing.following.product_pages.reader import extract_product
from pricing.following.product_pages.variants.listing_details import read_details
from pricing.following.product_pages.visible import lines
from pricing.following.product_pages.visible.product_area import area_of
from pricing.models import AnyOffer, FollowedBottle, Listing, Merchant
from tests.helpers.pasted.markup import NAME, page, product
from tests.helpers.pasted.sharing import public_prices, trust
from tests.helpers.pasted.shown_prices import euros, published
from tests.helpers.pasted.unmarked import CART, read
from tests.helpers.pasted.user import follow_page, next_day, paste, signed_in, text_of
from tests.helpers.sources.following import follow
from tests.helpers.sources.woocommerce_shop import URL, WooProduct
from winecellar.demo.stubs.shops import ShopBottle

SIZES = {"slug-0": ("40", "75cl"), "slug-1": ("90", "150cl")}


def for_screen_readers(text):
    return f'<span class="screen-reader-text">{text}</span>'


def flagged_page(body, *, price="40", version="9.8.2", body_class="single-product woocommerce"):
    """Returns a page whose markup says that its price is without tax."""
    flagged = euros(price, priceSpecification={"price": price, "valueAddedTaxIncluded": False})
    head = '<meta name="generator" content="WordPress 6.8">'
    if version:
        head += f'<meta name="generator" content="WooCommerce {version}">'
    return page(product(flagged), head=head, body=body + CART).replace("<body>", f'<body class="{body_class}">')


def price_and_tax(html):
    found = read(html)
    return found.selected.price, read_details(found, found.selected).tax


@pytest.mark.parametrize(
    ("was", "now"),
    [
        ("Ursprünglicher Preis war:", "Aktueller Preis ist:"),
        ("Le prix initial était :", "Le prix actuel est :"),
        ("Oorspronkelijke prijs was:", "Huidige prijs is:"),
        ("Original price was:", "Current price is:"),
    ],
)
@pytest.mark.parametrize("marked_up", ["30", "36"])
def test_a_sale_is_read_whatever_it_tells_screen_readers(was, now, marked_up):
    former = "<del><bdi>48,00 <span>€</span></bdi></del> " + for_screen_readers(f"{was} 48,00 €")
    reduced = "<ins><bdi>36,00 <span>€</span></bdi></ins>" + for_screen_readers(f"{now} 36,00 €.")
    assert price_and_tax(flagged_page(f"<p>{former}{reduced}</p>", price=marked_up)) == (36, "")


def test_text_for_screen_readers_counts_unless_it_repeats_an_amount():
    assert published(f"<p>€40.00 {for_screen_readers('ex VAT')}") == ["40 net"]
    assert published(f"<p>€40.00<p>Sold out</p><button>{for_screen_readers('Add to cart')}</button>") == ["40"]
    assert [price.amount for price in area_of(f"<p>{for_screen_readers('€44.00')}").prices] == [44]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_an_amount_that_was_confirmed_with_such_a_sentence_as_its_label_is_still_followed(site):
    def shows(price):
        sale = f"<p><del>48,00 €</del><ins>{price} €</ins>{for_screen_readers(f'Aktueller Preis ist: {price} €.')}"
        return site.shows("/figeac", page(head='<meta charset="utf-8">', body=sale + CART).encode())

    with patch.object(lines, "_repeats_for_screen_readers", return_value=False):
        follow_page(signed_in(), shows("36,00"), choice="36,00")
    mail.outbox.clear()
    assert next_day() == []
    shows("30,00")
    [email] = next_day()
    assert "€30.00" in email


@pytest.mark.parametrize("version", ["9.8.2", "10.5.3", ""])
def test_a_shop_without_taxes_has_no_prices_without_vat(version):
    assert price_and_tax(flagged_page("<p>40,00 €</p>", version=version)) == (40, "")


@pytest.mark.parametrize(
    "html",
    [
        pytest.param(flagged_page("<p>40,00 € <small>HT</small></p>"), id="suffix"),
        pytest.param(flagged_page("<p>40,00 €</p><p>All prices exclude VAT</p>"), id="footnote"),
        pytest.param(flagged_page(""), id="unseen"),
        pytest.param(flagged_page("<p>40,00 €</p>", version="10.6.0"), id="10.6"),
        pytest.param(flagged_page("<p>40,00 €</p>", version="11.0.1"), id="11.0"),
        pytest.param(flagged_page("<p>40,00 €</p>", version="", body_class="product"), id="other software"),
    ],
)
def test_a_net_price_stays_net(html):
    assert price_and_tax(html) == (40, "excluded")


def follow_with_flag(site, body):
    """Follows a page as a reading did that believed the flag."""
    url = site.shows("/figeac", flagged_page(body).encode())
    with patch.object(reader, "has_unreliable_flag", return_value=False):
        follow_page(signed_in(), url)


def taxes():
    return list(AnyOffer.objects.filter(withdrawn_at=None).values_list("tax", flat=True))


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("is_public", [False, True])
def test_a_stored_price_loses_its_false_flag_without_an_email(site, is_public):
    follow_with_flag(site, "<p>40,00 €</p>")
    if is_public:
        with patch.object(reader, "has_unreliable_flag", return_value=False):
            trust()
            next_day()
    mail.outbox.clear()
    assert (taxes(), bool(public_prices())) == (["excluded"], is_public)

    assert next_day() == []
    assert (taxes(), bool(public_prices())) == ([""], is_public)
    site.shows("/figeac", flagged_page("<p>30,00 €</p>", price="30").encode())
    [email] = next_day()
    assert "€30.00" in email
    assert (taxes(), bool(public_prices())) == ([""], is_public)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_stored_price_that_the_page_calls_net_stays_net(site):
    follow_with_flag(site, "<p>40,00 €</p><p>All prices exclude VAT</p>")
    pin = FollowedBottle.objects.get().pin
    next_day()
    assert (taxes(), FollowedBottle.objects.get().pin) == (["excluded"], pin)


@pytest.fixture
def variable_product(open_shop, site):
    """The address of a page with a bottle and a magnum, at a shop that sends prices and lists both."""
    url = site.url("/product/figeac/")
    variations = [(price, {"Size": size}) for price, size in SIZES.values()]
    site.shows("/product/figeac/", WooProduct(NAME, variations=variations).as_page(url=url))
    shop = open_shop("woocommerce", count=0)
    shop.bottles += [ShopBottle(f"{NAME} {size}", price) for price, size in SIZES.values()]
    merchant = follow(shop).merchant
    for slug, (price, _) in SIZES.items():
        Listing.objects.filter(price=price).update(url=f"{url}?attribute_pa_0={slug}")
    Merchant.objects.filter(pk=merchant.pk).update(website=site.url(""))
    create_key(merchant=merchant, note="", now=timezone.now())
    return url


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_only_an_address_that_names_a_listed_variation_leads_to_its_wine(variable_product):
    named = ["attribute_pa_0=slug-0", "attribute_pa_0=slug-1", "attribute_wrap=yes&attribute_pa_0=slug-1"]
    assert [shop_lists.find_wine(f"{variable_product}?{query}").size_ml for query in named] == [750, 1500, 1500]
    for query in ("", "?attribute_wrap=yes", "?attribute_pa_0=slug-2"):
        assert shop_lists.find_wine(variable_product + query) is None
    other_product = variable_product.replace("figeac", "corkscrew")
    assert "We already get prices" in text_of(signed_in().post("/alerts/add", {"url": other_product}))


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_the_user_chooses_a_variation_and_the_shops_list_takes_over_without_an_email(variable_product):
    client = signed_in()
    choices = text_of(client.get(paste(client, variable_product)))
    assert "$40.00" in choices
    assert "$90.00" in choices
    follow_page(client, variable_product, choice="$90.00")
    mail.outbox.clear()

    assert next_day() == []
    assert Alert.live.get().wine == Listing.objects.get(price=90).wine
    assert (FollowedBottle.objects.count(), public_prices()) == (0, [40, 90])


@pytest.mark.parametrize("place", ["variation", "page"])
@pytest.mark.parametrize(("words", "price"), [("", 102), (" for members", 120)])
def test_a_variation_has_a_plugins_discount_if_it_is_for_all(place, words, price):
    magnum = WooProduct(NAME, variations=[("120", {"Size": "Magnum"})])
    shown = f"<del>$120.00</del> <ins>$102.00</ins>{words}"
    body = magnum.form(price_html=shown) if place == "variation" else f'<p class="price">{shown}</p>{magnum.form()}'
    assert [each.price for each in extract_product(magnum.as_page(body), "", URL).variants] == [price]
