"""Price lists of merchants, shop systems and spreadsheets are read correctly."""

from decimal import Decimal

import pytest

from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import RejectedRow
from pricing.catalogues.rows.row_interpreter import interpret
from pricing.money.number_format import detect_numbers
from tests.helpers.catalogues.reading import NOW, take

USUAL = {"currency": "USD", "unsaid_size_ml": 750}


def meaning(data, *, name="", **settings):
    """Of each row: name, vintage, bottles, their size, price, currency; and None for what is not for sale."""
    settings = {**USUAL, **settings}
    taken = take(data, name=name, **settings)
    assert taken.fault is None, taken.fault
    assert taken.rejected == []
    found = []
    for raw in taken.raw:
        ask = interpret(raw, FileSettings(**settings), detect_numbers(row.price for row in taken.raw), NOW)
        assert not isinstance(ask, RejectedRow), ask
        assert not ask.listed.unclear, ask.listed.unclear
        listed = ask.listed
        price = ask.price if ask.in_stock else None
        bottles = (listed.packing.pack, listed.packing.size_ml)
        found.append(
            (listed.name, listed.vintage and listed.vintage.year, *bottles, price and str(price), ask.currency)
        )
    return found


YQUEM = ("chateau d'yquem", 2011, 1, 750, "230.00", "USD")
PACK = ("chateau d'yquem", 2011, 6, 750, "230.00", "USD")


@pytest.mark.parametrize(
    ("header", "row", "expected"),
    [
        ("id,name,vintage,size,price", "1,Ch. d'Yquem,2011,75cl,230", YQUEM),
        # What the name of a column says of all its cells.
        ("id,name,vintage,size,Price (£)", "1,Ch. d'Yquem,2011,75cl,230", (*YQUEM[:5], "GBP")),
        ("id,name,vintage,size,Price GBP", "1,Ch. d'Yquem,2011,75cl,230", (*YQUEM[:5], "GBP")),
        ("id,name,vintage,size,Preis in EUR", "1,Ch. d'Yquem,2011,75cl,230", (*YQUEM[:5], "EUR")),
        ("id,name,vintage,size,Price inc. 20% VAT (€)", "1,Ch. d'Yquem,2011,75cl,230", (*YQUEM[:5], "EUR")),
        ("id,name,vintage,size,Price (£),currency", "1,Ch. d'Yquem,2011,75cl,230,EUR", (*YQUEM[:5], "EUR")),
        ("id,name,vintage,size,Price EUR,Price USD", "1,Ch. d'Yquem,2011,75cl,210,230", YQUEM),
        ("id,name,vintage,Size (ml),price", "1,Ch. d'Yquem,2011,300,230", (*YQUEM[:3], 300, *YQUEM[4:])),
        ("id,name,vintage,Volume cl,price", "1,Ch. d'Yquem,2011,300,230", (*YQUEM[:3], 3000, *YQUEM[4:])),
        # A price of one bottle, or of all.
        ("id,name,vintage,size,pack size,case price", "1,Ch. d'Yquem,2011,75cl,6,230", PACK),
        ("id,name,vintage,size,pack size,case price", "1,Ch. d'Yquem,2011,75cl,6.0,230", PACK),
        ("id,name,vintage,size,pack size,case price", "1,Ch. d'Yquem,2011,75cl,case of 6,230", PACK),
        ("id,name,vintage,pack size,case price", "1,Ch. d'Yquem Magnum,2011,6,230", (*YQUEM[:2], 6, 1500, *YQUEM[4:])),
        ("id,name,vintage,size,bottles per case,price per bottle", "1,Ch. d'Yquem,2011,75cl,6,230", YQUEM),
        ("id,name,vintage,size,Price per bottle (£)", "1,Ch. d'Yquem,2011,6 x 75cl,230", (*YQUEM[:5], "GBP")),
        ("id,name,vintage,size,bottles per case,price per case", "1,Ch. d'Yquem,2011,75cl,6,230", PACK),
        ("id,name,vintage,size,price per case,price per bottle", "1,Ch. d'Yquem,2011,75cl,1380,230", YQUEM),
        # Google's names, with others beside them.
        ("id,title,vintage,price,currency,image_link", "1,Ch. d'Yquem,2011,230,EUR,x", (*YQUEM[:5], "EUR")),
        ("id,title,price,multipack,image_link", "1,Ch. d'Yquem 2011 75cl,230 USD,6,x", PACK),
        ("id,titel,beschreibung,preis,bildlink", "1,Ch. d'Yquem 2011,Süßwein,230 EUR,x", (*YQUEM[:5], "EUR")),
        ("id,Produkt-Titel,beschreibung,preis", "1,Ch. d'Yquem 2011,Süßwein,230", YQUEM),
        ("id,título,descripción,precio,enlace", "1,Ch. d'Yquem 2011,Vino dulce,230,x", YQUEM),
        ("id,titre,description,prix,lien", "1,Ch. d'Yquem 2011,Vin doux,230,x", YQUEM),
        # What a shop does not show is not for sale.
        ("id,name,regular price,published", "1,Ch. d'Yquem 2011,230,1", YQUEM),
        ("id,name,regular price,published", "1,Ch. d'Yquem 2011,230,-1", (*YQUEM[:4], None, "USD")),
    ],
)
def test_rows_of_real_price_lists_are_read_correctly(header, row, expected):
    assert meaning(f"{header}\n{row}\n") == [expected]


def test_a_case_price_needs_a_number_of_bottles():
    [raw] = take("id,name,vintage,size,price per case\n1,Ch. d'Yquem,2011,75cl,1380\n").raw
    ask = interpret(raw, FileSettings(**USUAL), detect_numbers(["1380"]), NOW)
    assert "number of bottles in the case is missing" in ask.listed.unclear


@pytest.mark.parametrize(
    "above",
    ["Our wines\n", "Price list,May 2030\n\n", ";;;\nValid until 31.05.2030\n\n\n", "sep=,\nOur wines\n", "\n\n"],
)
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
def test_lines_above_the_header_are_skipped_and_counted(above, end):
    text = f"{above}id,name,price\n1,a,10\n2,b\n"
    taken = take(text.replace("\n", end))
    assert [row.title for row in taken.raw] == ["a"]
    assert [row.line for row in taken.rejected] == [text.count("\n")]


def test_a_column_name_may_contain_a_line_break():
    assert [row.line for row in take('id,name,"price\n(USD)"\n1,a,10\n').raw] == [3]


@pytest.mark.parametrize(
    ("row", "titles"),
    [
        ("1,a,10,,", ["a"]),  # a spreadsheet writes empty cells behind a row
        ("1,a,10", ["a"]),  # or leaves them out
        ("  \n1,a,10,x\n , , ,", ["a"]),
        ("1,a", []),
        ("1,a,10,x,y", []),
    ],
)
def test_empty_cells_at_a_rows_end_may_be_more_or_fewer(row, titles):
    taken = take(f"id,name,price,note\n{row}\n")
    assert [raw.title for raw in taken.raw] == titles
    assert len(taken.rejected) == (not titles)


@pytest.mark.parametrize("delimiter", ["|", "\t"])
@pytest.mark.parametrize(
    ("cell", "title"),
    [
        ('"Les Clos" Domaine', '"Les Clos" Domaine'),
        ('"Les Clos Domaine', '"Les Clos Domaine'),
        ('Clos "Vieilles Vignes"', 'Clos "Vieilles Vignes"'),
        ('"Clos ""Vieilles"" Vignes"', 'Clos "Vieilles" Vignes'),
        ('"Les Clos\nDomaine"', "Les Clos\nDomaine"),
        ('"Les Clos|\tDomaine"', "Les Clos|\tDomaine"),
    ],
)
def test_quotes_within_cells_are_kept_in_files_with_tabs_and_pipes(delimiter, cell, title):
    text = "id*name*price\n1*{}*10\n2*b*20\n".replace("*", delimiter).format(cell)
    assert [row.title for row in take(text).raw] == [title, "b"]


# --- Shopify's export -----------------------------------------------------------------------------------------------

EXPORT = (
    "Handle,Title,Published,Option1 Name,Option1 Value,Option2 Value,Variant SKU,Variant Inventory Tracker,"
    "Variant Inventory Qty,Variant Inventory Policy,Variant Price,Variant Barcode,Image Src,Status\n"
)


def test_shopifys_export_is_read_with_a_listing_for_each_variant():
    text = EXPORT + (
        "yquem,Ch. d'Yquem,true,Size,75cl,2011,Y75,shopify,3,deny,230.00,,1.jpg,active\n"
        "yquem,,,,150cl,2011,,shopify,0,continue,480.00,,2.jpg,\n"
        "yquem,,,,37.5cl,2011,Y37,shopify,0,deny,120.00,,,\n"
        "yquem,,,,,,,,,,,,3.jpg,\n"
        "krug,Krug Grande Cuvée NV,true,Title,Default Title,,K,,0,deny,190.00,,,active\n"
        "draft,Ch. Montrose 2016,true,Title,Default Title,,M,shopify,9,deny,150.00,,,draft\n"
        "hidden,Ch. Talbot 2016,false,Title,Default Title,,T,shopify,9,deny,70.00,,,active\n"
    )
    assert take(text).format == "shopify-text"
    assert meaning(text) == [
        ("chateau d'yquem", 2011, 1, 750, "230.00", "USD"),
        ("chateau d'yquem", 2011, 1, 1500, "480.00", "USD"),
        ("chateau d'yquem", 2011, 1, 375, None, "USD"),
        ("krug grande cuvee", None, 1, 750, "190.00", "USD"),
        ("chateau montrose", 2016, 1, 750, None, "USD"),
        ("chateau talbot", 2016, 1, 750, None, "USD"),
    ]
    assert [row.source_id for row in take(text).raw] == ["Y75", "yquem/150cl/2011", "Y37", "K", "M", "T"]


def test_shopifys_current_column_names_are_supported():
    text = (
        "Title,URL handle,Published on online store,Status,SKU,Option1 name,Option1 value,Price,Inventory quantity\n"
        "Ch. d'Yquem 2011,yquem,TRUE,Active,Y,Size,Magnum,480,2\n"
    )
    assert meaning(text) == [("chateau d'yquem", 2011, 1, 1500, "480.00", "USD")]


# --- XML ------------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("elements", "pack", "size_ml"),
    [
        ("", 1, 750),
        ("<g:multipack>6</g:multipack>", 6, 750),
        ("<g:size>Magnum</g:size><g:multipack>3</g:multipack>", 3, 1500),
        ("<g:unit_pricing_measure>1.5 l</g:unit_pricing_measure>", 1, 1500),
        ("<g:unit_pricing_measure>750ml</g:unit_pricing_measure>", 1, 750),
        # It measures all that the customer gets; some shops give that of one bottle.
        ("<g:size>75cl</g:size><g:unit_pricing_measure>4.5l</g:unit_pricing_measure>", 6, 750),
        ("<g:multipack>6</g:multipack><g:unit_pricing_measure>4.5l</g:unit_pricing_measure>", 6, 750),
        ("<g:multipack>6</g:multipack><g:unit_pricing_measure>75cl</g:unit_pricing_measure>", 6, 750),
    ],
)
def test_a_google_price_is_for_all_bottles_of_the_product(elements, pack, size_ml):
    text = (
        "<rss xmlns:g='http://base.google.com/ns/1.0'><channel><item><g:id>1</g:id><title><![CDATA[Ch&acirc;teau"
        f" d'Yquem 2011]]></title><g:price>230 USD</g:price>{elements}</item></channel></rss>"
    )
    assert meaning(text) == [("chateau d'yquem", 2011, pack, size_ml, "230.00", "USD")]


def test_wine_searchers_elements_may_have_another_root():
    item = "<item><sku>1</sku><name>Ch. d'Yquem</name><vintage>2011</vintage><unit-size>75cl</unit-size>"
    assert meaning(f"<items>{item}<price>230</price></item></items>") == [YQUEM]


def test_computed_prices_are_rounded_to_cents():
    text = "id,name,vintage,size,price\n1,a,2011,75cl,154.49999999999997\n2,b,2011,75cl,72.00\n"
    assert [Decimal(row[4]) for row in meaning(text)] == [Decimal("154.50"), Decimal("72.00")]


@pytest.mark.parametrize(
    ("starts", "ends", "price"),
    [("", "", "190"), ("2030-05-01", "", "190"), ("2030-06-01", "", "230"), ("", "2030-05-01", "230")],
)
def test_woocommerces_two_columns_for_sale_dates_are_read(starts, ends, price):
    header = "ID,Name,Date sale price starts,Date sale price ends,Sale price,Regular price"
    assert [row.price for row in take(f"{header}\n1,a,{starts},{ends},190,230\n").raw] == [price]


@pytest.mark.parametrize(
    "head",
    ["Price EUR,Price USD,Name", "Price USD,Price EUR,Name", "Name,Price EUR,Price USD", "Name,Price USD,Price EUR"],
)
def test_of_prices_in_several_currencies_the_shops_own_counts(head):
    cells = {"Price EUR": "210.00", "Price USD": "230.00", "Name": "Ch. d'Yquem 2011"}
    row = ",".join(cells[name] for name in head.split(","))
    for currency, price in (("EUR", "210.00"), ("USD", "230.00")):
        [found] = meaning(f"{head}\n{row}\n", currency=currency)
        assert found[4:] == (price, currency)


def test_of_sale_prices_in_several_currencies_the_shops_own_counts():
    head = "Sale price EUR,Price EUR,Sale price USD,Price USD,Name"
    [found] = meaning(f"{head}\n200.00,210.00,220.00,230.00,Ch. d'Yquem 2011\n", currency="EUR")
    assert found[4:] == ("200.00", "EUR")
