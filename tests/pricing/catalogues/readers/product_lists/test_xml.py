"""Product lists in XML: Google's, Wine-Searcher's, Vivino's, and what is sent by those who mean harm."""

import tracemalloc

import pytest

from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.product_lists import google, wine_searcher, xml_products
from pricing.catalogues.readers.rows import DERIVED_ID_PREFIX, RawRow
from pricing.tables.limits import UnreadableFileError
from pricing.tables.text_stream import Text
from tests.helpers.catalogues.reading import NOW, take, whole

RSS = """<?xml version="1.0" encoding="UTF-8"?>
<!-- tonight's list -->
<rss version="2.0" xmlns:g="http://base.google.com/ns/1.0">
<channel>
<title>Our shop</title><link>https://shop.example</link>
{}
</channel>
</rss>
"""
ITEM = """<item>
  <g:id>7</g:id><title>Ch. Montrose 2016</title><link>https://shop.example/7</link>
  <g:shipping><g:country>DE</g:country><g:price>4.90 EUR</g:price></g:shipping>
  <g:price>154.00 EUR</g:price><g:availability>in_stock</g:availability>
  <g:gtin>3760123456789</g:gtin><g:size>75cl</g:size>
  <g:installment><g:months>3</g:months><g:amount>51 EUR</g:amount></g:installment>
</item>"""
ATOM = """<?xml version="1.0"?>
<feed xmlns="http://www.w3.org/2005/Atom" xmlns:goods="http://base.google.com/ns/1.0">
<title>Our shop</title><id>tag:shop.example,2030:all</id>
<entry><title>Yquem &amp; <![CDATA[<Sauternes>]]> 2011</title><link href="https://shop.example/8"/>
<id>tag:shop.example,2030:8</id><goods:id>8</goods:id><goods:price>230 EUR</goods:price></entry>
</feed>"""


def test_googles_rss_is_read_without_shipping_prices():
    taken = take(RSS.format(ITEM))
    assert taken.format == "google-xml"
    assert taken.rows == [
        RawRow(
            line=6,
            source_id="7",
            title="Ch. Montrose 2016",
            size="75cl",
            gtin="3760123456789",
            price="154.00 EUR",
            availability="in_stock",
            url="https://shop.example/7",
        )
    ]


def test_googles_atom_is_read_with_any_prefix():
    [row] = whole(ATOM)
    assert row == RawRow(4, "8", "Yquem & <Sauternes> 2011", price="230 EUR", url="https://shop.example/8")


def test_a_sales_price_in_xml_counts_within_its_dates():
    sale = "<g:sale_price>120 EUR</g:sale_price><g:sale_price_effective_date>{}</g:sale_price_effective_date></item>"
    now, over = "2030-05-17T09:00Z/2030-05-18T09:00Z", "2030-05-16T09:00Z/2030-05-17T09:00Z"
    assert whole(RSS.format(ITEM.replace("</item>", sale.format(now))))[0].price == "120 EUR"
    assert whole(RSS.format(ITEM.replace("</item>", sale.format(over))))[0].price == "154.00 EUR"
    assert take(RSS.format(ITEM.replace("</item>", sale.format("soon")))).rejected[0].field == "sale_dates"


@pytest.mark.parametrize(
    ("expiry", "availability"),
    [
        ("2030-05-17T09:00Z", "unavailable"),
        ("2030-05-17T09:00", "unavailable"),
        ("2030-05-17", "unavailable"),
        ("2030-05-17T09:00-0800", "in_stock"),
        ("2030-05-18", "in_stock"),
        ("never", "in_stock"),
        ("", "in_stock"),
    ],
)
def test_an_item_is_not_for_sale_after_its_expiration_date(expiry, availability):
    [row] = whole(RSS.format(ITEM.replace("</item>", f"<g:expiration_date>{expiry}</g:expiration_date></item>")))
    [in_text] = whole(
        "id\ttitle\tprice\timage_link\tavailability\texpiration_date\n"
        f"1\tHollin Barolo 2019\t40.00 GBP\t\tin_stock\t{expiry}\n"
    )
    assert row.availability == in_text.availability == availability


def test_a_product_with_two_different_prices_is_rejected():
    assert take(RSS.format(ITEM.replace("</item>", "<g:price>99 EUR</g:price></item>"))).rejected[0].field == "price"
    assert len(whole(RSS.format(ITEM.replace("</item>", "<g:price>154.00 EUR</g:price></item>")))) == 1


def test_googles_text_with_tabs_is_read_with_its_own_names():
    taken = take(
        "id\ttitle\tdescription\tlink\timage_link\tprice\tsale price\tavailability\tshipping(country:price)\tgtin\n"
        "7\tCh. Montrose 2016\tThe name of nothing\thttps://shop.example/7\thttps://i.example\t15.00 USD\t\t"
        "in stock\tUS:5.00 USD\t3760123456789\n"
    )
    assert taken.format == "google-text"
    [row] = taken.raw
    assert (row.title, row.price, row.gtin, row.url) == (
        "Ch. Montrose 2016",
        "15.00 USD",
        "3760123456789",
        "https://shop.example/7",
    )


# --- Wine-Searcher and Vivino ---------------------------------------------------------------------------------------

WS_XML = """<?xml version="1.0" encoding="UTF-8"?><wine-searcher-datafeed><product-list>
<row><name><![CDATA[Château Montrose, St-Estèphe]]></name><tax>IB</tax><price>924.00</price><vintage>2016</vintage>
<unit-size>6 x 75cl</unit-size><url>https://shop.example/7?a=1&amp;b=2</url><LWIN>1012361</LWIN></row>
<row><SKU>B2</SKU><WineName>Yquem</WineName><Price>230.00</Price><Vintage>nv</Vintage><Unit_size>75cl</Unit_size>
<Deeplink>https://shop.example/8</Deeplink></row>
</product-list></wine-searcher-datafeed>"""


def test_wine_searchers_xml_is_read_with_the_names_of_its_page_and_those_of_plugins():
    taken = take(WS_XML)
    assert taken.format == "wine-searcher-xml"
    first, second = taken.raw
    assert first.source_id.startswith(DERIVED_ID_PREFIX)
    assert first == RawRow(
        first.line,
        first.source_id,
        "Château Montrose, St-Estèphe",
        size="6 x 75cl",
        vintage="2016",
        lwin="1012361",
        price="924.00",
        url="https://shop.example/7?a=1&b=2",
        tax="excluded",
        terms="In Bond",
    )
    assert second == RawRow(4, "B2", "Yquem", size="75cl", vintage="nv", price="230.00", url="https://shop.example/8")


WS_ROW = "A1|Ch. Montrose|Firm and long|2016|6 x 75cl|924.00|3|https://shop.example/7|1|Ex. tax|retail|1 day||"


def test_wine_searchers_text_is_read_with_its_names_and_without():
    row = RawRow(
        2,
        "A1",
        "Ch. Montrose",
        "6 x 75cl",
        "2016",
        price="924.00",
        availability="3",
        url="https://shop.example/7",
        tax="excluded",
    )
    assert whole(f"{wine_searcher.WINE_SEARCHER_ORDER}\n{WS_ROW}\n", format="wine-searcher-text") == [row]
    assert whole(f"{wine_searcher.WINE_SEARCHER_ORDER}\n{WS_ROW}\n") == [row]
    bare = f"{WS_ROW}\n{WS_ROW.replace('A1', 'A2')}\n"
    taken = take(bare, format="wine-searcher-text")
    assert [(each.line, each.source_id) for each in taken.raw] == [(1, "A1"), (2, "A2")]
    assert take(bare, name="Wine-Searcher_feed.txt").raw == taken.raw
    assert take(bare, name="feed.txt").raw == taken.raw
    assert "must have the names of the columns" in take(bare.replace("https://", ""), name="feed.txt").fault.reason


VIVINO = """<vivino-product-list><meta-data><feed-generation-date>2030-05-17</feed-generation-date></meta-data>
<product><product-name>Krug Grande Cuvée NV</product-name><price>189.00</price>
<quantity-is-minimum>false</quantity-is-minimum><bottle_size>750 ml</bottle_size><bottle_quantity>1</bottle_quantity>
<inventory-count>4</inventory-count><link>https://shop.example/k</link><product-id>9</product-id>
<extras><vintage>NV</vintage><ean>3760123456789</ean><producer>Krug</producer></extras></product>
<product><product-name>Yquem 2011</product-name><price>1380.00</price><bottles size="750ml">6</bottles>
<inventory_count>0</inventory_count><extra><product-id>10</product-id></extra></product>
</vivino-product-list>"""


def test_vivinos_list_is_read():
    taken = take(VIVINO)
    assert taken.format == "vivino-xml"
    assert taken.raw == [
        RawRow(
            line=2,
            source_id="9",
            title="Krug Grande Cuvée NV",
            size="750 ml",
            vintage="NV",
            gtin="3760123456789",
            price="189.00",
            availability="4",
            url="https://shop.example/k",
            producer="Krug",
        ),
        RawRow(6, "10", "Yquem 2011", size="750ml", pack="6", price="1380.00", availability="0"),
    ]


# --- Harm and damage ------------------------------------------------------------------------------------------------

ENTITIES = '<!DOCTYPE rss [<!ENTITY a "x"><!ENTITY b "&a;&a;&a;&a;&a;&a;&a;&a;">]>'


@pytest.mark.parametrize(
    "declaration",
    [
        ENTITIES,
        '<!DOCTYPE rss [<!ENTITY a SYSTEM "file:///etc/hostname">]>',
        '<!DOCTYPE rss SYSTEM "http://127.0.0.1:1/rss.dtd">',
        "<!DOCTYPE rss>",
    ],
)
@pytest.mark.parametrize("format", ["", "google-xml"])
def test_a_document_type_is_refused_where_it_begins(declaration, format):
    taken = take(RSS.format(ITEM).replace("<rss", f"{declaration}\n<rss"), format=format)
    assert taken.rows == []
    assert (taken.fault.line, "document type" in taken.fault.reason) == (3, True)


def test_an_undefined_entity_is_refused():
    taken = take(RSS.format(ITEM + ITEM.replace("<g:id>7", "<g:id>8").replace("Ch.", "&nbsp;")))
    assert [row.source_id for row in taken.raw] == ["7"]
    assert "undefined entity" in taken.fault.reason


@pytest.mark.parametrize(
    ("inside", "why"),
    [
        ("<a>" * 40, "nested levels"),
        ("<item>" + "<a>" * 40, "nested levels"),
        ("<item><g:size>" + "x" * 200_000, "100,000 characters"),
        ("<item><a b='" + "x" * 2_000_000, "1,000,000 bytes"),
        ("<!--" + "x" * 2_000_000, "1,000,000 bytes"),
        ("".join(f"<a{number}/>" for number in range(2_000)), "1,000 names"),
        ("".join(f"<a b{number}=''/>" for number in range(2_000)), "1,000 names"),
        ("".join(f"<a xmlns:b{number}='x'/>" for number in range(2_000)), "1,000 names"),
        (f"<{'a' * 300}/>", "200 characters"),
        ("<item><g:price>1</item>", "not valid XML"),
        ("<item><q:price>1</q:price></item>", "not declared"),
    ],
)
def test_xml_bombs_are_refused_early(inside, why):
    taken = take(RSS.format(ITEM + inside))
    assert [row.source_id for row in taken.raw] == ["7"]
    assert why in taken.fault.reason
    assert taken.fault.line > 6


@pytest.mark.slow
def test_xml_cut_at_any_point_gives_only_complete_products():
    data = RSS.format(ITEM + ITEM.replace("<g:id>7", "<g:id>8")).encode()
    full = whole(data)
    begin = data.index(b"<channel>")
    for end in range(begin, len(data.rstrip())):
        taken = take(data[:end])
        assert taken.fault is not None, data[:end]
        assert taken.fault.line >= 1
        assert taken.rows == full[: len(taken.rows)]
    assert "is incomplete" in take(data[: len(data) - 30]).fault.reason


def test_data_after_the_root_is_refused_after_the_products():
    taken = take(RSS.format(ITEM) + "<p>Warning: something</p>")
    assert len(taken.raw) == 1
    assert "not valid XML" in taken.fault.reason


@pytest.mark.parametrize("declared", ["iso-8859-1", "UTF-8", "windows-1252"])
def test_the_encoding_of_an_xml_declaration_is_used_if_the_file_is_not_utf_8(declared):
    text = RSS.replace("UTF-8", declared).format(ITEM.replace("Montrose", "Château"))
    for real in {declared, "utf-8"}:
        assert whole(text.encode(real))[0].title == "Ch. Château 2016"
    assert whole(text.encode("utf-16"))[0].title == "Ch. Château 2016"


def test_an_xml_declaration_may_name_any_supported_encoding():
    text = RSS.replace("UTF-8", "windows-1251").format(ITEM.replace("Montrose", "Абрау-Дюрсо"))
    assert whole(text.encode("cp1251"))[0].title == "Ch. Абрау-Дюрсо 2016"


@pytest.mark.soak
def test_memory_does_not_grow_with_the_products():
    def pieces(number):
        yield RSS.partition("{}")[0]
        for _ in range(number):
            yield ITEM * 20 + "<other><deep>text</deep></other>" * 20

    def peak(number):
        text = Text(pieces(number))
        count = 0
        tracemalloc.start()
        with pytest.raises(UnreadableFileError, match="is incomplete"):
            for _ in google.read_google(text, FileSettings(), NOW):
                count += 1
        size = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
        assert count >= number * 20
        return size

    assert peak(400) < peak(100) + 200_000


@pytest.mark.slow
def test_memory_does_not_grow_with_one_endless_product():
    def pieces(number):
        yield "<rss><channel><item>"
        for _ in range(number):
            yield "<made-up>text that nobody asked for</made-up>" * 1_000

    def peak(number):
        text = Text(pieces(number))
        tracemalloc.start()
        with pytest.raises(UnreadableFileError, match="is incomplete"):
            list(xml_products.read_products(text, elements=("item",), wanted=("price",)))
        size = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
        return size

    assert peak(80) < peak(20) + 200_000
