"""Tables that collectors and other apps make: columns, names, totals, sections and sheets, and what we ask about."""

from datetime import date
from decimal import Decimal

import pytest

from tests.helpers.catalogues.reading import workbook
from tests.helpers.cellars.exports import read
from tests.helpers.cellars.tables import lots, table
from winecellar.cellars.bottles import cells
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError

D = Decimal


@pytest.mark.parametrize(
    "header",
    [
        "Producer;Wine;Vintage;Format;Qty;Cost (€);Date bought;Drink until;Storage;My score;Comments",
        "Weingut;Wein;Jg.;Inhalt;Flaschen;Einkaufspreis in EUR;gekauft;Trinkreife bis;Lagerort;Punkte;Bemerkung",
        "Domaine;Nom;Millésime;Contenance;Nombre;Prix d’achat €;Date d’achat;À boire avant;Emplacement;Note;Remarques",
        "Cantina;Vino;Annata;Formato;Bottiglie;Prezzo (€);Data acquisto;Bere entro;Posizione;Voto;Note",
        "Bodega;Nombre;Añada;Tamaño;Botellas;Precio €;Fecha de compra;Beber hasta;Ubicación;Nota;Observaciones",
        "Producent;Wijn;Jaar;Inhoud;Aantal;Aankoopprijs (€);Gekocht;Drinken tot;Locatie;Cijfer;Opmerkingen",
        "Producent;Namn;Årgång;Volym;Antal;Inköpspris EUR;Inköpsdatum;Drick senast;Plats;Betyg;Anteckningar",
        "Produsent;Navn;Årgang;Størrelse;Antall;Pris EUR;Kjøpt;Drikk innen;Plassering;Poeng;Notater",
    ],
)
def test_a_home_made_sheet_keeps_all_its_details_in_any_language(header):
    parsed = table(header, "Vietti;Lazzarito;2016;1,5 l;3;118,50;24.03.2021;2040;Garage;94;From Anna")
    fields = (
        "vintage",
        "size_ml",
        "paid",
        "paid_currency",
        "purchased_on",
        "drink_until",
        "location",
        "rating",
        "note",
    )
    assert lots(parsed, *fields) == [
        ("Vietti Lazzarito", 3, 2016, 1500, D("118.50"), "EUR", date(2021, 3, 24), 2040, "Garage", 94, "From Anna")
    ]
    assert (parsed.questions, parsed.left_out) == ([], {})


@pytest.mark.parametrize(
    ("header", "row", "name", "vintage"),
    [
        ("Domaine,Appellation,Cuvée,Année", "Domaine Ott,Bandol,Romassan,2021", "Domaine Ott Bandol Romassan", 2021),
        (
            "Producer,Appellation,Designation,Year",
            "Gosset,Champagne,Grande Réserve,0",
            "Gosset Champagne Grande Réserve",
            None,
        ),
        ("Producer,Appellation,Cuvée,Year", "Bodegas Aalto,Toro,Aalto,2019", "Bodegas Aalto Toro", 2019),
        ("Winery,Varietal,Year", "Ridge,Zinfandel,2019", "Ridge Zinfandel", 2019),
        ("Château,Cépages,Année", "Château Poujeaux,Merlot / Cabernet,2015", "Château Poujeaux", 2015),
        ("Winery,Wine name,Vintage", "Château Poujeaux,Moulis,2015", "Château Poujeaux Moulis", 2015),
        ("Producer,Wine,Vineyard,Vintage", "Ridge,Ridge Zinfandel,Pagani,2019", "Ridge Zinfandel Pagani", 2019),
        ("Wine,Notes", "Ridge Geyserville (2019),Good", "Ridge Geyserville", 2019),
    ],
)
def test_a_name_is_made_of_several_columns(header, row, name, vintage):
    parsed = table(f"{header},Qty", f"{row},2")
    assert (lots(parsed, "vintage"), parsed.left_out) == ([(name, 2, vintage)], {})


def test_totals_headings_and_finished_wines_add_no_bottles():
    parsed = table(
        "Wine,Vintage,Bottles",
        "Red wines,,",
        "Summa,2015,6",
        "Musar,2012,0",
        "Number of bottles,,6",
        "Magnums,,",
        "Ridge Geyserville,2019,1",
        "Drunk,,",
        "Tondonia,2005,2",
        ",,9",
        "Subtotal red,,6",
    )
    assert lots(parsed, "colour", "size_ml") == [("Summa", 6, "red", 750), ("Ridge Geyserville", 1, "red", 1500)]
    assert ([row.line for row in parsed.skipped], parsed.rejected, parsed.undated) == ([2, 5, 6, 8, 10, 11], [], 2)


@pytest.mark.parametrize(
    ("header", "row", "bottles", "paid"),
    [
        ("id,nmbrbottles,price", "71,4,20", 4, "20"),
        ("Bought,Drunk,Total cost", "12,5,240", 7, "20"),
        ("Quantity,Remaining,Price", "12,7,20", 7, "20"),
        ("Qty,Market Price,Total Purchase Price,Average Purchase Price", "3 bottles,99,60,20", 3, "20"),
        ("Cases,Case size,Price per case", "2,6,120", 12, "20"),
        ("Size,Quantity in bottles,Price per case", "6x75cl,12,120", 12, "20"),
        ("Qty,Price per case,Price per bottle", "6,120,20", 6, "20"),
        ("Qty,gekauft,Est. €/Bottle", "6,Juli 2015,20", 6, "20"),
        ("Qty,Bottles bought,Price", "6,a case,20", 6, "20"),
        ("Qty,Price per litre,Price", "6,26.67,20", 6, "20"),
    ],
)
def test_the_bottles_left_and_the_price_of_one_are_found(header, row, bottles, paid):
    assert lots(table(f"Wine,{header}", f"Musar,{row}"), "paid") == [("Musar", bottles, D(paid))]


@pytest.mark.parametrize(
    ("header", "cell", "mine", "currency", "asks"),
    [
        ("Price", "£12.50", "USD", "GBP", False),
        ("Price (CHF)", "12.50", "USD", "CHF", False),
        ("Price (CHF)", "12,50 €", "USD", "EUR", False),
        ("Price", "$12.50", "AUD", "AUD", False),
        ("Price", "12,50 kr", "DKK", "DKK", False),
        ("Price", "$12.50", "EUR", "USD", True),
        ("Price", "12.50", "EUR", "EUR", True),
    ],
)
def test_the_currency_is_in_the_cell_or_the_header_or_we_ask(header, cell, mine, currency, asks):
    parsed = table(f"Wine;Qty;{header}", f"Musar;1;{cell}", currency=mine)
    assert lots(parsed, "paid", "paid_currency") == [("Musar", 1, D("12.50"), currency)]
    assert bool(parsed.questions) == asks


def test_prices_may_be_typed_with_points_and_commas():
    assert lots(table("Wine;Qty;Price", "A1;1;12.50", "B1;1;13,5"), "paid") == [
        ("A1", 1, D("12.5")),
        ("B1", 1, D("13.5")),
    ]


@pytest.mark.parametrize("cell", ["April 11, 2021", "11 avril 2021", "11. Apr. 2021", "11 de abril de 2021", "44297"])
def test_dates_may_have_the_name_of_the_month_or_have_lost_their_format(cell):
    assert lots(table("Wine;Purchase date", f"Musar;{cell}"), "purchased_on") == [("Musar", 1, date(2021, 4, 11))]


@pytest.mark.parametrize(
    ("written", "window"),
    [
        (("", "", "2025 – 2040"), (2025, 2040)),
        (("", "", "2025-32"), (2025, 2032)),
        (("", "", "2028+"), (2028, None)),
        (("", "", "now - 2030"), (None, 2030)),
        (("", "", "0 0"), (None, None)),
        (("1/1/2018", "2046-12-31", ""), (2018, 2046)),
        (("", "2025-2030", ""), (2025, 2030)),
    ],
)
def test_drinking_windows_are_read(written, window):
    assert cells.parse_drink_window(*written) == window


@pytest.mark.parametrize(
    ("written", "ratings", "asks"),
    [
        (["4.5", "3"], [90, 60], True),
        (["17,5", "14"], [88, 70], True),
        (["92+", "88-90"], [92, 88], False),
        (["★★★★", "9/10"], [80, 90], False),
    ],
)
def test_ratings_are_converted_to_100(written, ratings, asks):
    parsed = table("Wine;Qty;Average rating;Rating", *(f"Wine {cell};1;3.9;{cell}" for cell in written))
    assert ([lot.details.rating for lot in parsed.lots], bool(parsed.questions)) == (ratings, asks)


def test_a_status_or_a_date_says_which_bottles_are_drunk_ordered_or_wanted():
    parsed = table(
        "Wine,Qty,Status,Date drunk,Rating,Notes",
        "Musar,2,In cellar,,,",
        "Krug,1,Drunk,2024-12-31,96,New Year",
        "Tondonia,6,On order,,,",
        "Rayas,,Wishlist,,,",
    )
    assert [(lot.details.name, lot.quantity, lot.on_order) for lot in parsed.lots] == [
        ("Musar", 2, 0),
        ("Tondonia", 0, 6),
    ]
    assert [tuple(each.entry) for each in parsed.consumed] == [
        (1, date(2024, 12, 31), "drunk", 96, "New Year", False, None, False)
    ]
    assert [wish.name for wish in parsed.wishes] == ["Rayas"]


def test_the_columns_of_a_place_are_joined():
    parsed = table("Wine Name,Cellar or Fridge Name,Section Name,Row,Column", "Musar,Fridge,Top,1,5")
    assert lots(parsed, "location", "bin") == [("Musar", 1, "Fridge", "Top, Row 1, Column 5")]


@pytest.mark.slow
def test_each_sheet_is_imported_or_named_as_unused():
    parsed = read(
        workbook(
            [["Wine", "Qty"], ["Musar", 2]],
            [["Wein", "Anzahl"], ["Krug", 1]],
            [["Wine", "Max price (EUR)"], ["Rayas", 400]],
            [["Wine", "Comments"], ["Tondonia", "At a friend’s"]],
            [["Country", "Bottles"], ["France", 3]],
        )
    )
    assert [sheet.use for sheet in parsed.sheets] == ["cellar", "cellar", "wishes", "unused", "unused"]
    assert lots(parsed) == [("Musar", 2), ("Krug", 1)]
    assert [(wish.name, wish.paid) for wish in parsed.wishes] == [("Rayas", D(400))]
    assert "no column with the number of bottles" in parsed.questions[0]


@pytest.mark.parametrize(
    "lines", [("Musar 2012", "Krug NV"), ("Musar,2012", "Krug,NV")], ids=["one column", "two columns"]
)
def test_a_list_without_a_header_keeps_its_first_wine(lines):
    parsed = table(*lines)
    assert lots(parsed, "vintage") == [("Musar", 1, 2012), ("Krug", 1, None)]
    assert "no column names" in parsed.questions[0]


def test_we_ask_about_two_columns_that_fit_equally_well_until_the_owner_has_chosen():
    lines = ("Wine,Bottles home,Bottles office", "Musar,2,5")
    assert "Both “Bottles home” and “Bottles office”" in table(*lines).questions[0]
    chosen = table(*lines, sheets={"0": {"use": "cellar", "columns": ["name", "", "quantity"]}})
    assert (lots(chosen), chosen.questions) == ([("Musar", 5)], [])


def test_vivinos_scans_are_no_bottles():
    with pytest.raises(UnreadableCellarFileError, match=r"cellar\.csv"):
        table("Winery,Wine name,Scan date,Your rating", "Ridge,Geyserville,2024-01-01 10:00:00,")
    parsed = table(
        "Winery,Wine name,Scan date,Wishlisted date,Cellar count",
        "Ridge,Geyserville,2024-01-01,,",
        "Ridge,Monte Bello,2024-01-01,2024-02-02,",
        "Ridge,Lytton Springs,2024-01-01,,2",
    )
    assert lots(parsed) == [("Ridge Lytton Springs", 2)]
    assert ([wish.name for wish in parsed.wishes], len(parsed.skipped)) == (["Ridge Monte Bello"], 1)


def test_cellartracker_with_chosen_columns_has_the_owners_score_only():
    parsed = table("iWine,Wine,Vintage,Value,CScore,PNotes,PScore", "7,Musar,2012,55,91.4,1,95")
    assert lots(parsed, "rating", "own_value", "note") == [("Musar", 1, 95, None, "")]
    assert parsed.sheets[0].lacks_quantity


def test_too_many_rows_are_refused_before_any_is_parsed():
    with pytest.raises(UnreadableCellarFileError, match="more than 3 rows"):
        table("Wine,Qty,Price", *["Musar,0,1.500"] * 4, max_bottles=3)
