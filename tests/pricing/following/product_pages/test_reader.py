"""What a shop's page says about its own product."""

import json
from decimal import Decimal

import pytest

from pricing import labels
from pricing.following.product_pages import reader
from pricing.following.product_pages.product import PageTooComplexError, UnreadablePageError
from tests.helpers.pasted.markup import NAME, item, offer, page, product, script, tags

URL = "https://shop.example/products/figeac"
CART = '<button name="add-to-cart">Buy</button>'


def read(html, url=URL, content_type="text/html"):
    return reader.extract_product(html if isinstance(html, bytes) else html.encode(), content_type, url)


def other(name="Château Palmer 2015", **more):
    return product(offer("99.00"), name=name, **{"url": "/products/" + name.replace(" ", "-"), **more})


def specification(price, **more):
    return {"price": price, "priceCurrency": "USD", **more}


def specified(*specifications, price=None):
    return page(product(offer(price, priceSpecification=specifications)))


@pytest.mark.slow
def test_json_ld_has_everything():
    details = {"brand": {"name": "Château Figeac"}, "image": ["/f.jpg"], "gtin13": "3760123456789", "category": "Red"}
    html = page(product(name="Ch&acirc;teau <b>Figeac</b> 2015", **details), body="<p>Bottle: <b>$154.00</b>")
    found = reader.read_product(html.encode(), content_type="text/html", url=URL)
    assert (found.name, found.producer, found.category) == (NAME, "Château Figeac", "Red")
    [only] = found.variants
    assert found.selected == only
    assert (only.price, only.currency, only.in_stock, only.gtin) == (154, "USD", True, "3760123456789")
    assert (only.image_url, only.shown_as) == ("https://shop.example/f.jpg", "Bottle: $154.00")


PAGES_AT_154 = {
    "graph": page({"@graph": [{"@type": "WebPage"}, product()]}),
    "main entity": page([{"@type": "WebPage", "mainEntity": product(**{"@type": ["schema:Product", "Thing"]})}]),
    "reference": page({"@graph": [product({"@id": "#offer"}), offer(**{"@id": "#offer"})]}),
    "capitals": page({"@type": "Product", "Name": NAME, "Offers": {"Price": 154, "PriceCurrency": "usd"}}),
    "comments": script(product(url=URL), "/* <![CDATA[ */", "/* ]]> */"),
    "after a broken script": script({}, '{"@type": "Product", ') + script(product(), "<!--", "-->;"),
    "trailing comma": script(product()).replace("}}", "},}"),
    "commented out": f"<!-- {script(product(offer('9.00')))} -->" + page(product()),
    "low price alone": page(product({"@type": "AggregateOffer", "lowPrice": 154.0, "priceCurrency": "USD"})),
    "within a summary": page(product({"lowPrice": 1, "highPrice": 200, "offers": [offer()]})),
    "list price first": specified(specification(190, priceType="https://schema.org/ListPrice"), specification(154)),
    "list price outside": specified(specification(190, priceType="StrikethroughPrice"), specification(154), price=190),
    "per litre": specified(specification(205, referenceQuantity={"value": 1, "unitCode": "LTR"}), specification(154)),
    "members": specified(specification(120, validForMemberTier={"@id": "#gold"}), specification(154)),
    "from six": specified(specification(140, eligibleQuantity={"minValue": 6}), specification(154)),
    "net": specified(specification(128, valueAddedTaxIncluded=False), specification(154, valueAddedTaxIncluded=True)),
    "crossed out": page(product(offer("190.00")), body="<p><del>$190.00</del> <ins>$154.00</ins>"),
    "damaged": page(product(offer("95", itemCondition="https://schema.org/DamagedCondition"), offer())),
    "damaged in words": page(product(offer("95", name="Torn label"), offer())),
    "described twice": page(product(offer(sku="F15")), product(offer(url=URL))),
    "similar": page(product(isSimilarTo=[other()])),
    "among others": page([other(), product(url=URL + "/"), other("Château Figeac 2016")]),
    "others with its address": page([other(url=URL), product(url=URL)]),
    "in a collection": page(product(url="/collections/red/products/figeac"), other()),
    "unlinked others": page(body=item("Petit-Figeac 2015", "USD 40") + item(NAME, "USD 154")),
    "main entity in microdata": page(body=item(NAME, "154,00 USD", 'itemprop="mainEntity"')),
    "former price in microdata": page(body=item(NAME, "<s>USD 190</s> USD 154")),
    "rdfa": page(
        body="""<div typeof="schema:Product"><div property="schema:offers" typeof="schema:Offer">
        <i property="schema:price" content="154"></i><i property="schema:priceCurrency" content="USD">"""
    ),
    "open graph": page(product({}), head=tags(title=NAME, price__amount="154.00", price__currency="usd")),
    "stale json-ld": page(product(offer("120")), head=tags(price__amount="154", price__currency="USD"), body="$154"),
}


@pytest.mark.parametrize("case", PAGES_AT_154)
def test_the_price_of_the_pages_own_product_is_found(case):
    found = read(PAGES_AT_154[case])
    assert [(each.name, each.price, each.currency) for each in found.variants] == [(NAME, 154, "USD")]
    assert found.is_marked_up


@pytest.mark.parametrize(
    ("html", "reason"),
    [
        (page(), labels.NO_PRODUCT),
        (page(other()), labels.NO_PRODUCT),
        (page(other(url="")), labels.NO_PRODUCT),
        (page(other("Château Figeac 2016", url="")), labels.NO_PRODUCT),
        (page(body=f"<aside>{item('Petit Château Figeac 2015', '$40')}</aside>"), labels.NO_PRODUCT),
        (page(body=item('<a href="/petit">Petit Château Figeac 2015</a>', "$40")), labels.NO_PRODUCT),
        (page(body='<p id="price">$154</p>'), labels.NO_PRODUCT),
        (page(body=f'<p id="price">$154</p><p id="half-price">$80</p>{CART}'), labels.NO_PRODUCT),
        (page(body=f'<a href="/other"><b id="price">$80</b></a>{CART}'), labels.NO_PRODUCT),
        (page({"@type": "ItemList", "itemListElement": [other(), other("Pomerol")]}), labels.SEVERAL_PRODUCTS),
        *((page(product(offer(price))), labels.NO_PRICE) for price in ("", "0.00", "-5", "NaN", "1" * 40, True)),
        (specified(specification(190, priceType="ListPrice")), labels.NO_PRICE),
        (page(product(), body='<p class="old-price">$154.00</p>'), labels.ONLY_LIST_PRICE),
        (page(product(offer(itemCondition="UsedCondition")), head=tags(price__amount="154")), labels.ONLY_DAMAGED),
        (page(product(), body="<p>£154.00</p>"), labels.TWO_CURRENCIES),
    ],
)
def test_a_page_that_cannot_be_read_says_why(html, reason):
    with pytest.raises(UnreadablePageError) as refused:
        read(html)
    assert str(refused.value) == reason


@pytest.mark.parametrize(
    ("written", "shown", "price"),
    [("1.234,50 €", "", "1234.50"), ("1,250", "", "1250"), ("1.250", "$1,250", "1250"), ("12.500", "$12.50", "12.50")],
)
def test_numbers_are_read_as_visitors_see_them(written, shown, price):
    html = page(product(offer(written)), body=shown)
    assert read(html).selected.price == Decimal(price)


@pytest.mark.parametrize("links", [("?variant=11", "?variant=111"), ("?id=1", "?id=2"), ("/51", "/52")])
@pytest.mark.parametrize("shape", ["offers", "group", "products"])
def test_the_address_selects_a_variant(links, shape):
    half, bottle = offer("80", url=URL + links[0]), offer("154", url=URL + links[1])
    documents = {
        "offers": [product(half, bottle)],
        "group": [{"@type": "ProductGroup", "name": NAME, "hasVariant": [product(half), product(bottle)]}],
        "products": [product(half), product(bottle)],
    }[shape]
    assert read(page(*documents), url=URL + links[1]).selected.price == 154
    assert read(page(*documents)).selected is None


@pytest.mark.parametrize(
    ("html", "prices"),
    [
        (page(product(offer("154", availability="OutOfStock"), offer("80"))), [154, 80]),
        (page(product({"lowPrice": 80, "highPrice": 154})), [80, 154]),
        (page(product({"lowPrice": 80, "offerCount": 2})), [80]),
        (page(product(offer("80", url=URL + "?variant=2"))), [80]),
        (page(product(offer(url=URL)), head=tags(price__amount="140")), [154, 140]),
    ],
)
def test_nothing_is_selected_in_doubt(html, prices):
    found = read(html, url=URL + "?variant=1")
    assert ([each.price for each in found.variants], found.selected) == (prices, None)


def test_variants_have_their_own_names():
    found = read(
        page(product(offer(name="75cl"), offer("330", name=f"{NAME} Magnum"), offer("9", name="Default Title")))
    )
    assert [each.name for each in found.variants] == [f"{NAME} 75cl", f"{NAME} Magnum", NAME]


@pytest.mark.parametrize(
    "stock", ["http://schema.org/SoldOut/", "out_of_stock", "Out of stock", {"@id": "s:OutOfStock"}]
)
def test_a_sold_out_bottle_needs_no_price(stock):
    assert read(page(product(offer(None, availability=stock)))).selected.in_stock is False


@pytest.mark.parametrize(
    ("brand", "producer"), [("Vins du Quai", ""), ("Domaine du Quai", "Domaine du Quai"), ("Figeac", "Figeac")]
)
def test_the_shop_is_not_the_producer_unless_it_is_an_estate(brand, producer):
    assert read(page(product(brand=brand), head=tags(site_name=brand))).producer == producer


@pytest.mark.parametrize(
    ("name", "encoding", "head", "content_type", "end"),
    [
        ("Špačkův Ryzlink", "cp1250", '<meta charset="windows-1250">', "text/html", b""),
        ("Špačkův Ryzlink", "cp1250", '<meta charset="utf-8">', 'text/html; charset="x-cp1250"', b""),
        ("Špačkův", "iso8859-2", '<meta http-equiv=content-type content="text/html; charset=latin2">', "", b""),
        ("Cœur de Cuvée", "cp1252", "", "text/html; charset=iso-8859-1", b""),
        ("Cœur de Cuvée", "cp1252", "", "text/html; charset=nonsense", b""),
        ("Cœur de Cuvée", "utf-8", "", "text/html", b"\xa9"),
        ("Cœur de Cuvée", "utf-8-sig", "", "text/html; charset=iso-8859-1", b""),
        ("Cœur de Cuvée", "utf-16", "", "text/html", b""),
    ],
)
def test_a_page_is_read_in_its_own_encoding(name, encoding, head, content_type, end):
    body = page(heading=name, head=head, body=item(name, "EUR 14")).encode(encoding) + end
    assert read(body, content_type=content_type).name == name


def test_texts_and_links_can_always_be_stored():
    found = read(page(product(offer(url="http://[", sku="\0"), name=NAME + " \ud83c", image="http://[::1/f.jpg")))
    assert (found.name, found.selected.image_url, found.selected.url, found.selected.sku) == (NAME, "", "", "")


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    "bomb",
    ["<div>" * 400_000, "<p>" + "".join(f"<b a={number}>" for number in range(3_000)) + "<p>x" * 20_000],
    ids=["time", "memory"],
)
def test_a_page_that_costs_too_much_is_refused(bomb, monkeypatch):
    monkeypatch.setattr(reader, "CPU_SECONDS", 1)
    with pytest.raises(PageTooComplexError):
        reader.read_product(bomb.encode(), content_type="text/html", url=URL)


@pytest.mark.slow
def test_nested_properties_and_circular_references_are_read():
    circle = {"@graph": [{"@id": "#a", "about": [{"@id": "#a"}] * 20}, json.loads('{"a":' * 50 + "1" + "}" * 50)]}
    body = "<div itemscope>" + '<p itemprop="description"><div itemprop="text">' * 200 + "text " * 300_000
    html = page(circle, product(), body=body)
    assert reader.read_product(html.encode(), content_type="text/html", url=URL).selected.price == 154
