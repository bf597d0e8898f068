"""Columns, titles, headings and sheets of price lists are understood, or we ask."""

import pytest

from pricing.catalogues.readers.cells.availability import UnclearAvailabilityError, is_available, read_quantity
from pricing.catalogues.readers.columns.layout import column_keys
from tests.helpers.catalogues.columns import fields, table
from tests.helpers.catalogues.reading import take, workbook


@pytest.mark.parametrize(
    "header",
    [
        "Stock code;Wine description;Vint.;Btl size;Qty avail.;Trade price",
        "Art.-Nr.;Weinbezeichnung;Jg.;Füllmenge;Menge auf Lager;Endverbraucherpreis",
        "Réf;Nom du vin;Mill.;Centilisation;Qté dispo;Tarif public",
        "Codice;Descrizione;Annata;Formato;Giacenza;Prezzo di vendita",
        "Código;Nombre del vino;Cosecha;Capacidad;Unidades;PVP",
        "Artikelcode;Omschrijving;Oogstjaar;Flesinhoud;Aantal op voorraad;Verkoopprijs",
        "Varunummer;Produktnamn;Årgång;Volym;Lagersaldo;Utpris",
        "Varenummer;Varenavn;Årgang;Størrelse;Antal på lager;Salgspris",
        "Tuotenumero;Nimi;Vuosikerta;Pullokoko;Varasto;Myyntihinta",
        "ITEM_SKU_NO;ITEM_LONG_NAME;harvest;container;unitsInStock;sellingPrice",
    ],
)
def test_columns_are_known_in_each_language(header):
    data = table(header, "a;Pontet-Canet;2015;37.5cl;0;61", "b;Léoville Barton;2014;Magnum;7;190")
    assert fields(data, "source_id", "title", "vintage", "size", "availability", "price") == [
        ("a", "Pontet-Canet", "2015", "37.5cl", "0", "61"),
        ("b", "Léoville Barton", "2014", "Magnum", "7", "190"),
    ]


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("Price (S$)", ("SGD", "", "", "")),
        ("Prix TTC €", ("EUR", "included", "", "")),
        ("Preis/Fl. zzgl. 19% MwSt.", ("", "excluded", "", "bottle")),
        ("Prisinklmoms", ("", "included", "", "")),
        ("Prezzo IVA esclusa", ("", "excluded", "", "")),
        ("Prijs per fles incl. btw", ("", "included", "", "bottle")),
        ("£ IB", ("GBP", "excluded", "In Bond", "")),
        ("CHF", ("CHF", "", "", "")),
        ("Per btl", ("", "", "", "bottle")),
        ("Bottle", ("", "", "", "bottle")),
        ("VK netto", ("", "excluded", "", "")),
        ("Pris (kr)", ("kr", "", "", "")),
        ("Our price", ("", "", "", "")),
    ],
)
def test_the_name_of_the_price_column_applies_to_all_rows(name, expected):
    data = table(f"Wine;{name};Literpreis;Cost price", "Krug;120.50;160.67;80.00")
    assert fields(data, "price", "currency", "tax", "terms", "price_per") == [("120.50", *expected)]


@pytest.mark.parametrize(
    ("header", "row", "expected"),
    [
        ("Price per case of 6", "600", ("600", "6 x bottle", "")),
        ("Size,Price per dozen", "37.5cl,600", ("600", "12 x 37.5cl", "")),
        ("Case,Price", "3x150cl,600", ("600", "3x150cl", "")),
        ("Size,Unit,Price", "150cl,3x150cl,600", ("600", "3 x 150cl", "")),
        ("Size,Btls/case,Price,Case price", "75cl,6,100,600", ("100", "75cl", "bottle")),
        ("Size,Btls/case,Price,Case price", "75cl,6,,600", ("600", "6 x 75cl", "")),
        ("Size,Pack,Bottle,Case", "75cl,6,100.00,600.00", ("100.00", "75cl", "bottle")),
        ("Size,Pack,FOB Case", "75cl,12,600", ("600", "12 x 75cl", "")),
        ("Size,Pack,Case price", "150cl,1,600", ("600", "150cl", "")),
        ("Unit size,Volume,Price", "1,0.375,60", ("60", "0.375", "")),
        ("Volymiml,Price", "300,60", ("60", "300 ml", "")),
        ("Magnum price", "210", ("210", "1500ml", "")),
        ("Price,Magnum price", "100,210", ("100", "", "")),
        ("RRP,Our price", "120,100", ("100", "", "")),
    ],
)
def test_a_price_is_for_the_right_number_and_size_of_bottles(header, row, expected):
    assert fields(table(f"Wine,{header}", f"Krug,{row}"), "price", "size", "price_per") == [expected]


@pytest.mark.parametrize(
    ("name", "cells", "field", "expected"),
    [
        ("Zustand", ("ausverkauft", "vorrätig"), "availability", ["ausverkauft", "vorrätig"]),
        ("Notes", ("Lovely", "SOLD OUT"), "availability", ["", "unavailable"]),
        ("Status", ("Active", "Draft"), "availability", ["", "unavailable"]),
        ("Delivery", ("Available", "Unavailable"), "availability", ["", ""]),
        ("Offer type", ("Retail", "Auction"), "availability", ["", "unavailable"]),
        ("Expiration date", ("2030-05-17", "1900-01-01"), "availability", ["", ""]),
        ("is_bundle", ("no", "yes"), "availability", ["", "unavailable"]),
        ("Style", ("Vino bianco", "Vino rosso"), "category", ["Vino bianco", "Vino rosso"]),
        ("Status", ("IB", "DP"), "tax", ["excluded", "included"]),
        ("VAT included", ("yes", "no"), "tax", ["included", "excluded"]),
        ("In bond", ("Y", "N"), "terms", ["In Bond", ""]),
        ("MwSt", ("inkl.", "zzgl."), "tax", ["included", "excluded"]),
        ("TVA", ("comprise", "en sus"), "tax", ["included", "excluded"]),
        ("MwSt", ("enthalten", "nicht enthalten"), "tax", ["included", "excluded"]),
        ("VAT", ("20%", "0%"), "tax", ["", ""]),
        ("Quantità", ("0.75 l", "1.5 l"), "size", ["0.75 l", "1.5 l"]),
        ("x", ("750", "1500"), "size", ["750", "1500"]),
        ("Points", ("75", "150"), "size", ["", ""]),
        ("Drink from", ("2030", "2035"), "vintage", ["", ""]),
        ("Min order qty", ("0", "6"), "availability", ["", ""]),
        ("Cuvée", ("Rosé", ""), "title", ["Krug Rosé", "Salon"]),
    ],
)
def test_a_column_is_known_by_its_cells(name, cells, field, expected):
    assert fields(table(f"Wine;{name};Price", f"Krug;{cells[0]};200", f"Salon;{cells[1]};900"), field) == expected


def test_a_name_is_made_of_producer_appellation_and_cuvee():
    data = table("Domaine;Appellation;Cuvée;Prix", "Tempier;Bandol;La Migoua;60", "Château Simone;Palette;;45")
    assert fields(data, "title") == ["Tempier Bandol La Migoua", "Château Simone Palette"]


@pytest.mark.parametrize(
    ("names", "cells", "question"),
    [
        ("Format code", ("B", "M"), "“Format code” about the bottle size"),
        ("Size;Formato", ("75cl;75cl", "75cl;Magnum"), "“Formato” about the bottle size"),
        ("Supplied", ("Each", "Case"), "“Supplied” about cases"),
        ("Bottles per case", ("6", "12"), "price of one bottle, or of all bottles in “Bottles per case”"),
        ("Stock flag", ("green", "amber"), "“Stock flag” about stock"),
        ("Stock Paris;Stock Lyon", ("0;4", "2;2"), "“Stock Lyon” about stock"),
        ("Colour code", ("R", "W"), "“Colour code” about the colour"),
        ("Duty", ("T1", "T2"), "“Duty” about tax"),
        ("VAT", ("extra", "extra"), "“VAT” about tax"),
        ("VAT rate", ("+20%", "+20%"), "“VAT rate” about tax"),
        ("Tax class", ("Added at checkout", "Standard"), "“Tax class” about tax"),
        ("VAT", ("Yes", "No"), "“VAT” about tax"),
        ("Tax included", ("1", "0"), "“Tax included” about tax"),
        ("Duty status", ("B", "P"), "“Duty status” about tax"),
        ("Sold by case", ("yes", "no"), "“Sold by case” about cases"),
        ("Case config", ("6/750", "6/750"), "of the whole case, in a row with “6/750”"),
        ("Case config", ("C6", "C12"), "“Case config” about cases"),
        ("Packaging", ("Wooden case", "Glass"), "“Packaging” about cases"),
        ("Price note", ("per case", "per bottle"), "“Price note” about cases"),
        ("Pack", ("1", "6"), "of all bottles in “Pack”"),
        ("Shelf stock;Free stock", ("4;0", "2;2"), "“Free stock” about stock"),
        ("Year;Year", ("2008;2020", "2012;2021"), "Which column is the vintage"),
    ],
)
def test_we_ask_about_a_column_that_could_change_an_offer(names, cells, question):
    data = table(f"Wine;{names};Price", f"Krug;{cells[0]};200", f"Salon;{cells[1]};900")
    [asked] = take(data).questions
    assert question in asked
    [sheet] = take(data).sheets
    keys = column_keys([each.name for each in sheet.columns])
    confirmed = {"": {key: each.used_as for key, each in zip(keys, sheet.columns, strict=True)}}
    assert fields(data, "price", chosen_columns=confirmed) == ["200", "900"]


@pytest.mark.parametrize(
    ("names", "cells"),
    [
        ("Size;Energy kcal/100 ml", ("75cl;70", "75cl;62")),
        ("Size;Volume", ("75cl;0.75", "Magnum;1.5")),
        ("Alcohol vol", ("12.5", "13")),
        ("Weight;Shipping class", ("1.5;standard", "3;bulky")),
        ("Pack", ("1", "1")),
        ("Stock;Low stock amount;Delivery", ("4;2;2-3 days", "0;2;on request")),
        ("Description", ("A case for the cellar", "Red fruit")),
        ("tax_class_name", ("Taxable Goods", "None")),
        ("Product Tax Class;Tax Provider Tax Code", ("Default Tax Class;PA201", "Default Tax Class;PA201")),
        ("tax_id;tax_name", ("0c17372fe6aa;Standard rate", "0c17372fe6aa;GST+PST")),
        ("Tax;Tax Class", ("Yes;Item", "No;Item")),
        ("Tax - Sales Tax (8%)", ("Y", "N")),
        ("VAT code", ("T1", "T0")),
        ("VAT", ("Standard", "Exempt")),
        ("Steuerklasse", ("voll", "voll")),
        ("Duty", ("£2.67", "n/a")),
        ("Bond location", ("Corsham", "Tilbury")),
        ("Case deal", ("10% off 12", "6 for 5")),
        ("Packaging;Case dimensions", ("Glass;30x20x33", "Gift box;30x20x33")),
        ("Stock Paris;Stock Lyon", ("4;0", "2;2")),
        ("Track inventory;Stock counted", ("by product;2030-01-02", "none;2030-02-03")),
        ("Image size;Serving size;Vol", ("800x600;125ml;12.5", "640x480;175ml;14")),
        ("Capsule colour;Colour code;Food", ("red;#aa0000;Red meat", "white;#ffee00;White fish")),
    ],
)
def test_ordinary_further_columns_stop_nothing(names, cells):
    data = table(f"Wine;{names};Price", f"Krug;{cells[0]};200", f"Salon;{cells[1]};900")
    assert fields(data, "price") == ["200", "900"]


@pytest.mark.parametrize("setting", ["track_inventory", "Stock Alert Enabled", "Stockable", "Available online only"])
def test_a_setting_of_the_shop_system_is_not_taken_for_the_stock(setting):
    data = table(f"Wine;{setting};Inventory Main St;Price", "Krug;0;4;200", "Salon;1;0;900")
    assert fields(data, "availability") == ["4", "0"]


def test_a_tax_class_is_reported_as_not_used_and_leaves_the_tax_open():
    taken = take(table("Wine;Tax class;Price", "Krug;Taxable Goods;200"))
    assert [column.name for column in taken.sheets[0].columns if not column.used_as] == ["Tax class"]
    assert ([row.tax for row in taken.raw], taken.questions) == ([""], [])


def test_a_table_without_known_names_gets_a_guess_and_a_question():
    taken = take(table("Krug Grande Cuvée;75cl;210,00", "Salon Le Mesnil;150cl;1900,00"))
    assert [each.used_as for each in taken.sheets[0].columns] == ["title", "size", "price"]
    assert taken.questions == ["Is “Column 1” the wine name?", "Is “Column 3” the price?"]


@pytest.mark.expensive
def test_a_choice_holds_for_another_order_and_sheet_name_but_not_for_new_columns():
    chosen = {"May": {"bor": "title", "ár": "bottle_price", "méret": "size", "price": ""}, "Old": None}
    sheet = [["Price", "Méret", "Ár", "Bor"], [1, "M", 90, "Aszú"]]
    assert fields(workbook(sheet), "title", "size", "price", chosen_columns=chosen) == [("Aszú", "M", "90")]
    more = [[*sheet[0], "Supplied"], [*sheet[1], "Case"]]
    assert len(take(workbook(more), chosen_columns={"May": chosen["May"] | {"ár": "price"}}).questions) == 1


@pytest.mark.parametrize(
    ("title", "expected"),
    [
        ("Prices in CHF per case of 6 excl. VAT", ("CHF", "6 x bottle", "excluded")),
        ("Alle Preise in Euro pro Flasche inkl. MwSt.", ("EUR", "", "included")),
        ("Tarif 2030 HT", ("", "", "excluded")),
        ("Prices are per case", ("", "case, ", "")),
        ("All prices ex VAT. Delivery £10 per case", ("", "", "excluded")),
        ("Free delivery over £100 inc VAT", ("", "", "")),
        ("10% discount per case of 12", ("", "", "")),
        ("TOP WINES - www.example.net", ("", "", "")),
    ],
)
def test_a_title_applies_to_all_rows(title, expected):
    data = table(title, "", "Wine|Price", "Krug|600")
    assert fields(data, "currency", "size", "tax") == [expected]


def test_a_line_below_the_table_applies_to_a_short_one_and_is_a_question_for_a_long_one():
    def below(count):
        return table("Wine,Price", *(f"Wine {number},10" for number in range(count)), "All prices exclude VAT,")

    assert fields(below(2), "tax") == ["excluded"] * 2
    assert "apply to all rows?" in take(below(300)).questions[0]


@pytest.mark.parametrize(
    ("lines", "sizes"),
    [
        ("a|Magnums|b|Burgundy|c", ["", "1500ml", ""]),
        ("Halbe Flaschen|Mosel|a|Nahe|b|Magnum|Mosel|c", ["375ml", "375ml", "1500ml"]),
        ("Bordeaux|Demi-bouteilles|a|Bouteilles|b|Mezze bottiglie|c", ["375ml", "750ml", "375ml"]),
        ("Large formats|a|b Magnum|Magnums and halves|c", ["large or small bottle", "", "large or small bottle"]),
        ("Half Moon Bay|a|Demi-Sec|b|Cases of 6|c", ["", "", "6 x bottle"]),
    ],
)
def test_a_heading_gives_its_rows_their_size(lines, sizes):
    rows = (f"{line},10" if line[0].islower() else f"{line}," for line in lines.split("|"))
    assert fields(table("Wine,Price", *rows), "size") == sizes


def test_headings_give_colour_vintage_producer_and_terms():
    data = table(
        *("id,Red wines,Price", "1,Musar,40", "id,White wines,Price", "2,Musar,25"),
        *("2019", "Domaine Leflaive (Puligny)", "3,Bourgogne,60", "4,Bourgogne 2017,70", "In bond", "5,Lafite,600"),
    )
    assert fields(data, "category", "vintage", "producer", "terms") == [
        ("red", "", "", ""),
        ("white", "", "", ""),
        ("", "2019", "Domaine Leflaive", ""),
        ("", "", "Domaine Leflaive", ""),
        ("", "2019", "", "In Bond"),
    ]


def test_a_wine_without_a_price_is_no_heading():
    assert fields(table("Wine,Price", "Krug 2008,", "Salon NV,", "Rhône,", "Jamet,90"), "title") == [
        *("Krug 2008", "Salon NV", "Jamet")
    ]


@pytest.mark.slow
def test_every_sheet_is_read_or_named_with_the_reason():
    head = ["Wine", "Price"]
    data = workbook(
        [head, ["Old", 1]], [head, ["Krug", 200]], [["Terms"], ["Pay in 30 days"]], [head, ["Salon", 9]], hidden=1
    )
    taken = take(data)
    assert [row.title for row in taken.raw] == ["Krug", "Salon"]
    assert [(sheet.rows, sheet.skipped[:15]) for sheet in taken.sheets] == [
        *((0, "It is hidden."), (1, ""), (0, "Missing columns"), (1, ""))
    ]


@pytest.mark.slow
def test_we_ask_about_a_sheet_that_repeats_another():
    data = workbook([["Wine", "Price"], ["Krug", 200]], [["Wine", "Price"], ["Krug", 150]])
    assert "earlier sheet" in take(data).questions[0]
    assert fields(data, "price", chosen_columns={"Sheet 1": None}) == ["200"]


@pytest.mark.parametrize(
    ("text", "available", "quantity"),
    [
        ("1.200", True, 1_200),
        ("12 000", True, 12_000),
        ("3.00", True, 3),
        ("-2", False, 0),
        ("Nur noch 2 Flaschen auf Lager", True, 2),
        ("Only 3 left!", True, 3),
        ("In stock (14)", True, 14),
        ("2 cases", True, None),
        ("lieferbar in 2-3 Tagen", True, None),
        ("Derzeit nicht mehr lieferbar", False, None),
        ("Tijdelijk uitverkocht", False, None),
        ("Slutsåld", False, None),
        ("Non disponibile", False, None),
        ("On order", False, None),
        ("ON PO", False, None),
        ("Available to order", True, None),
        ("7 to 14", True, 7),
        ("50-100", True, 50),
        ("6 bis 12 Flaschen", True, 6),
        ("7 to 14 cs", True, None),
    ],
)
def test_stock_is_read_in_words_and_with_thousands(text, available, quantity):
    assert (is_available(text), read_quantity(text)) == (available, quantity)


@pytest.mark.parametrize(
    "text",
    [
        *("back in stock soon", "Sold out (3)", "2030-05-01", "3 reserved", "1.5", "12 on order"),
        *("0-5", "14-7", "05-12", "5-2030", "3-12-2030", "2-3 weeks", "7 to 14 on order"),
    ],
)
def test_other_texts_about_stock_are_unclear(text):
    with pytest.raises(UnclearAvailabilityError):
        is_available(text)
