"""WooCommerce's product export, and Google's bundles, mean what their documentation says."""

from tests.helpers.catalogues.columns import size_of
from tests.helpers.catalogues.reading import take, whole

HEAD = (
    'ID,Type,SKU,Name,Published,"In stock?",Stock,"Regular price",Categories,Parent,'
    '"Attribute 1 name","Attribute 1 value(s)","Attribute 2 name","Attribute 2 value(s)"\n'
)


def test_variations_have_what_their_parent_says_wherever_it_is():
    rows = whole(
        HEAD + '1,variation,,Barolo,1,1,parent,95,,id:9,Format,"1\\,5 l",,\n'
        '2,variable,K,Krug,0,1,,,Champagne,,Format,"75cl, 150cl",,\n'
        "3,variation,,Krug - 75cl,1,1,4,200,,K,Format,75cl,,\n"
        '9,variable,,Barolo,1,1,,,Piemonte,,Format,"75cl, 1\\,5 l",Annata,2019\n'
        "10,variation,,Barolo - In Bond,1,backorder,0,40,,id:9,Terms,In Bond,,\n"
        '11,variation,,Barolo,1,0,0,45,,id:9,Packaging,"Gift box",,\n'
    )
    variations = [row for row in rows if row.source_id not in ("2", "9")]
    assert [row.price for row in variations] == ["", "40", "45", "95"]
    assert [
        (row.source_id, row.title, size_of(row), row.vintage, row.category, row.availability) for row in variations
    ] == [
        ("3", "Krug - 75cl", "75cl", "", "Champagne", "unavailable"),
        ("10", "Barolo - In Bond", "", "2019", "Piemonte", "backorder"),
        ("11", "Barolo Gift box", "", "2019", "Piemonte", "out of stock"),
        ("1", "Barolo", "1,5 l", "2019", "Piemonte", "in stock"),
    ]


def test_only_published_products_are_for_sale_and_a_status_of_1_is_not_one_bottle():
    rows = [
        f"{number},simple,,Krug,{state},1,,200,,,Points,75,,\n" for number, state in enumerate(("1", "0", "'-1", "2"))
    ]
    for settings in ({}, {"format": "delimited"}):
        found = whole(HEAD + "".join(rows), **settings)
        assert [(row.availability, size_of(row)) for row in found] == [("in stock", ""), *[("unavailable", "")] * 3]


def test_an_export_of_all_columns_is_read_in_any_language():
    names = [f"Oszlop {letter}{other}" for letter in "abcd" for other in "abcdefghij"]
    names[0], names[19:23] = "ID", ["Tömeg (kg)", "Hossz (cm)", "Szélesség (cm)", "Magasság (cm)"]
    cells = dict.fromkeys(range(40), "") | {0: "7", 1: "simple", 4: "Aszú 2017", 5: "1", 7: "visible", 12: "taxable"}
    cells |= {10: "2030-05-01 0:00:00", 11: "2030-05-31 23:59:59", 14: "1", 15: "6", 25: "80", 26: "90"}
    taken = take(f"{','.join(names)}\n{','.join(cells.values())}\n")
    assert taken.format == "woocommerce-text"
    assert [(row.source_id, row.title, row.price, row.availability) for row in taken.raw] == [
        ("7", "Aszú 2017", "80", "6")
    ]


def test_a_google_bundle_and_an_auction_lot_are_no_offers():
    item = "<item><g:id>{0}</g:id><title>Krug</title><g:price>9 USD</g:price><g:is_bundle>{0}</g:is_bundle></item>"
    feed = f"<rss xmlns:g='http://base.google.com/ns/1.0'>{item.format('true')}{item.format('no')}</rss>"
    row = "<row><sku>{0}</sku><name>Krug</name><price>9</price><offer-type>{0}</offer-type></row>"
    lots = f"<wine-searcher-datafeed>{row.format('A')}{row.format('R')}</wine-searcher-datafeed>"
    for data in (feed, lots):
        assert [row.availability for row in whole(data)] == ["unavailable", ""]


def test_an_export_that_a_spreadsheet_saved_is_recognized():
    text = f"sep=,\nOur wines\n{HEAD}1.0, simple,,Krug,1,1,,200,,,,,,\n"
    assert take(text.replace("\n", "\r")).format == "woocommerce-text"
