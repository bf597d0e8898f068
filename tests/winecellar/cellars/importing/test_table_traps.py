"""What a collector's table says in an indirect way: totals, summaries, producers written once, and market values."""

from datetime import date
from decimal import Decimal

import pytest

from tests.helpers.cellars.exports import INVENTORY, LIST, TODAY, read, tabs
from tests.helpers.cellars.tables import lots
from tests.helpers.cellars.tables import table as any_table
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError

D = Decimal
WINES = (
    "Wine,Bottles,Vintage,Region",
    "Vietti Barolo,4,2019,Piedmont",
    "Huet Le Mont,2,2020,Loire",
    "Musar,6,2012,Bekaa",
)


def table(*lines, **options):
    """The currency is chosen, so that we do not ask about it."""
    return any_table(*lines, currency="EUR", is_currency_chosen=True, **options)


def names(parsed):
    return [lot.details.name for lot in parsed.lots]


@pytest.mark.parametrize(
    "below",
    [
        ",,, | Red,10,, | White,2,, | Total,12,,",
        "Red,10,, | White,2,,",
        " | Piedmont,4,, | Loire,2,, | Bekaa,6,,",
        " | Summary,,, | Kitchen,4,, | Garage,8,,",
        " | Place,Bottles,, | Kitchen,4,, | Garage,8,,",
        " | Region,Bottles,, | Loire,2,, |  | Ready,5,,",
        "Total,12,, |  | Average price,45,, | Cellar value,2016,, | Last updated,1 May 2024,,",
        " | ,4,2019, | ,2,2020, | ,6,2012,",
        " | 5,,, | 3,,,",
        "Total,12,6051,",
        ",,,checked | Red,10,,checked | White,2,,checked",
        " | Red,10,Piedmont,4 | White,2,Loire,2",
    ],
)
def test_a_summary_below_the_table_is_no_bottles(below):
    parsed = table(*WINES, *below.split(" | "))
    assert (parsed.bottles, len(parsed.lots), parsed.rejected, parsed.questions, parsed.left_out) == (12, 3, [], [], {})


@pytest.mark.parametrize(
    ("below", "bottles"),
    [
        (" | Chablis,3,2020,Burgundy", 15),
        (" | Krug Grande Cuvée,3,, | Bollinger,1,,", 16),
        ("Subtotal,12,, |  | White,,, | Chablis,3,2020, | Rosé,1,2023, | Total,16,,", 16),
        (" | Champagne,3,, | Sancerre,2,, |  | Rayas,1,2010,", 18),
        ("Champagne,3,,", 15),
        (" | 1865,2,2018,Maipo", 14),
    ],
)
def test_wines_below_a_gap_or_a_total_are_bottles(below, bottles):
    parsed = table(*WINES, *below.split(" | "))
    assert (parsed.bottles, parsed.questions) == (bottles, [])


def test_a_total_with_its_figure_in_the_column_of_vintages_is_no_bottle():
    parsed = table("Wine,Vintage,Qty", "Musar,2012,12", "Total bottles,12,", "Total spent,360,")
    assert (lots(parsed), parsed.left_out) == ([("Musar", 12)], {})


@pytest.mark.parametrize("below", ["Vietti,4,, | Huet,2,, | Musar,6,,", "Bought at auction,,, | Rack 1 is full,,,"])
def test_names_that_add_up_to_the_bottles_and_footnotes_are_left_out_and_we_ask(below):
    parsed = table(*WINES, "", *below.split(" | "))
    assert parsed.bottles == 12
    assert "from line 6 for a summary" in parsed.questions[0]


def test_the_owner_says_where_the_bottles_end_if_that_is_doubtful():
    lines = (*WINES, "", "Champagne,3,,", "Sancerre,2,,")
    parsed = table(*lines)
    assert parsed.bottles == 12
    assert "from line 6 for a summary" in parsed.questions[0]
    choice = {"use": "cellar", "columns": ["name", "quantity", "vintage", "region"]}
    assert [table(*lines, sheets={"0": choice | {"last_line": line}}).bottles for line in (3, 7)] == [6, 17]


@pytest.mark.parametrize(
    "header",
    [
        "Cost;Per bottle",
        "Preis;Preis/Fl.",
        "Paid;Each",
        "Cost;Price",
        "Price;Cost",
        "Total;Price",
        "Value;Price paid",
        "Montant;PU",
        "Cost (total);€",
        "Kaufpreis;Einzelpreis",
    ],
)
def test_the_price_of_one_bottle_is_found_beside_that_of_the_row(header):
    parsed = table(f"Wine;Bottles;{header}", "Musar;6;270;45", "Huet;3;100;33.33", "Rayas;1;900;900")
    assert lots(parsed, "paid", "imported_value") == [
        ("Musar", 6, D(45), None),
        ("Huet", 3, D("33.33"), None),
        ("Rayas", 1, D(900), None),
    ]
    assert parsed.questions == []


def test_the_price_of_a_row_may_include_bottles_that_are_drunk():
    assert lots(table("Wine,Bottles,Cost,Price", "Musar,4,270,45", "Huet,2,90,30"), "paid")[0] == ("Musar", 4, D(45))


@pytest.mark.parametrize(
    ("header", "total"), [("Cost total", ""), ("Gesamtkosten", ""), ("Cost", "Total,9,360"), ("Cost", ",9,360")]
)
def test_the_price_of_a_row_alone_is_divided(header, total):
    parsed = table(f"Wine,Bottles,{header}", "Musar,6,270", "Huet,3,90", total)
    assert lots(parsed, "paid") == [("Musar", 6, D(45)), ("Huet", 3, D(30))]
    assert bool(parsed.questions) == bool(total)


def test_prices_that_are_added_up_stay_those_of_one_bottle_and_we_ask():
    parsed = table("Wine,Bottles,Price", "Musar,6,45", "Huet,3,30", "Total,9,75")
    assert lots(parsed, "paid") == [("Musar", 6, D(45)), ("Huet", 3, D(30))]
    assert "“Price” to be for one bottle" in parsed.questions[0]


@pytest.mark.parametrize(
    ("header", "cells", "paid", "asks"),
    [
        ("Price paid,Market price", "20,50", 20, False),
        ("Market value,Cost", "50,20", 20, True),
        ("Kaufpreis,Marktwert pro Flasche", "20,50", 20, False),
        ("Total cost,Total value", "120,300", 20, False),
        ("Cost,Current value", "20,300", 20, True),
        ("Cost,Current value", "30,50", 30, True),
        ("Cost,Value,Per bottle", "20,300,50", 20, False),
        ("Average Market Price,Total Market Price,Average Purchase Price", "50,300,20", 20, False),
        ("Average price,Average rating", "50,4.2", 0, False),
        ("Average price,Price paid", "50,20", 20, False),
        ("Price per case of 6,Value per case of 6", "120,300", 20, False),
        ("Value", "50", 0, True),
    ],
)
def test_the_market_value_is_for_one_bottle_and_never_the_price_paid(header, cells, paid, asks):
    parsed = table(f"Wine,Bottles,{header}", f"Musar,6,{cells}")
    assert lots(parsed, "imported_value", "paid", "own_value") == [("Musar", 6, D(50), paid or None, None)]
    assert bool(parsed.questions) == asks


@pytest.mark.parametrize(("musar", "huet"), [(40, 70), (120, 280)])
def test_values_that_have_all_grown_are_told_from_those_of_rows(musar, huet):
    parsed = table("Wine,Bottles,Paid,Value", "Rayas,1,100,400", f"Musar,3,10,{musar}", f"Huet,4,20,{huet}")
    assert lots(parsed, "imported_value") == [("Rayas", 1, 400), ("Musar", 3, 40), ("Huet", 4, 70)]


@pytest.mark.parametrize(
    ("title", "header", "cells", "valued_on"),
    [
        ("", "Value", "50", TODAY),
        ("", "Value,Valuation date", "50,2024-03-31", date(2024, 3, 31)),
        ("", "Value,Valuation date", "50,2099-03-31", TODAY),
        ("", "Marktwert 31.03.2024", "50", date(2024, 3, 31)),
        ("", "Value (May 2024)", "50", date(2024, 5, 1)),
        ("", "Value 2022,Value 2024,Value 2023", "30,50,40", date(2024, 12, 31)),
        ("Valuation as at 31 March 2024", "Value", "50", date(2024, 3, 31)),
        ("Bought since 2019", "Value", "50", TODAY),
    ],
)
def test_a_market_value_has_the_date_in_the_file_or_that_of_the_import(title, header, cells, valued_on):
    parsed = table(title, f"Wine,Bottles,{header}", f"Musar,1,{cells}")
    assert lots(parsed, "imported_value", "imported_value_on", "purchased_on") == [("Musar", 1, 50, valued_on, None)]
    assert parsed.questions == []


def test_cellartrackers_value_is_in_the_currency_of_the_account_and_not_my_estimate():
    fields = ("paid_currency", "own_value", "imported_value", "imported_currency", "grapes")
    extra = {"Valuation": "61.6667", "Currency": "USD", "Varietal": "Merlot"}
    assert lots(read(tabs(INVENTORY | extra, {})), *fields)[0][2:] == ("EUR", None, D("61.67"), "USD", "Merlot")
    assert lots(read(tabs(LIST | extra, {"MyValue": "99"})), *fields)[0][2:] == ("USD", 99, D("61.67"), "USD", "Merlot")


def test_market_values_that_cannot_be_read_refuse_no_file():
    parsed = table("Wine,Bottles,Paid,Market price", "Musar,1,20,1.500")
    assert (lots(parsed, "paid", "imported_value"), list(parsed.left_out)) == (
        [("Musar", 1, 20, None)],
        ["Market price"],
    )


@pytest.mark.parametrize(
    "lines",
    [
        "Producer,Wine,Qty | Leflaive,Meursault,1 | ,Bourgogne,2 | Jadot,Meursault,3 | ,Bourgogne,4",
        'Producer,Wine,Qty | Leflaive,Meursault,1 | """",Bourgogne,2 | Jadot,Meursault,3 | dto.,Bourgogne,4',
        "Producer,Wine,Qty | Leflaive,, | ,Meursault,1 | ,Bourgogne,2 | Jadot,, | ,Meursault,3 | ,Bourgogne,4",
        "Wine,Qty | Domaine Leflaive, | Meursault,1 | Bourgogne,2 | Maison Jadot, | Meursault,3 | Bourgogne,4",
    ],
)
def test_a_producer_that_is_written_once_applies_to_its_wines(lines):
    parsed = table(*lines.split(" | "))
    assert [(name.removeprefix("Domaine ").removeprefix("Maison "), count) for name, count in lots(parsed)] == [
        ("Leflaive Meursault", 1),
        ("Leflaive Bourgogne", 2),
        ("Jadot Meursault", 3),
        ("Jadot Bourgogne", 4),
    ]
    assert parsed.questions == []


def test_a_ditto_mark_repeats_any_cell():
    parsed = table("Wine\tVintage\tQty\tLocation", "Musar\t2012\t1\tGarage", "〃\t2015\t2\tditto")
    assert lots(parsed, "vintage", "location") == [("Musar", 1, 2012, "Garage"), ("Musar", 2, 2015, "Garage")]


def test_the_owner_decides_about_empty_producers_that_may_be_unknown():
    lines = (
        "Producer,Wine,Qty",
        "Ridge,Monte Bello,1",
        ",Geyserville,2",
        ",Château Talbot,3",
        ",Zinfandel,4",
        ",Pagani,5",
    )
    parsed = table(*lines)
    assert names(parsed)[1] == "Geyserville"
    assert "Some wines have no producer" in parsed.questions[0]
    choice = {"use": "cellar", "columns": ["producer", "name", "quantity"], "has_producers_above": True}
    assert names(table(*lines, sheets={"0": choice}))[1:3] == ["Ridge Geyserville", "Château Talbot"]


@pytest.mark.parametrize(
    ("header", "first", "second"),
    [
        ("Geschmack", "trocken", "feinherb"),
        ("Style", "Spätlese", "Auslese"),
        ("Level", "", "Riserva"),
        ("Grape", "Riesling", "Pinot Gris"),
        ("Appellation", "Volnay", "Pommard"),
        ("Region", "Rioja", "Toro"),
    ],
)
def test_a_column_that_tells_two_wines_apart_is_part_of_their_names(header, first, second):
    parsed = table(
        f"Wine,Vintage,Qty,{header}", f"Muster,2022,1,{first}", f"Muster,2022,2,{second}", f"Solo,2022,3,{second}"
    )
    solo = f"Solo {second}" if second in {"feinherb", "Auslese", "Riserva"} else "Solo"  # no field has these
    assert (names(parsed), parsed.questions) == ([f"Muster {first}".strip(), f"Muster {second}", solo], [])


@pytest.mark.parametrize(
    ("header", "first", "second"),
    [
        ("Grapes", "Merlot / Cabernet Franc", "Merlot"),
        ("Grapes", "", "Merlot"),
        ("Region", "Bordeaux", "Pauillac"),
        ("Invoice", "20231", "20877"),
        ("#", "1", "2"),
        ("Checked", "1 May 2024", "2 June 2024"),
    ],
)
def test_two_purchases_of_one_wine_keep_its_name(header, first, second):
    parsed = table(f"Wine,Vintage,Qty,{header}", f"Muster,2022,1,{first}", f"Muster,2022,2,{second}")
    assert (set(names(parsed)), parsed.questions) == ({"Muster"}, [])


@pytest.mark.parametrize("is_reversed", [False, True])
def test_columns_and_questions_do_not_depend_on_the_first_rows(is_reversed):
    rows = [
        *(f"Muster {number}x,2020,1,," for number in range(300)),
        "Prüm,2020,1,30,Sonnenuhr",
        "Prüm,2020,1,30,Himmelreich",
    ]
    parsed = table("Wine,Vintage,Qty,What I paid,Site", *(reversed(rows) if is_reversed else rows))
    assert {lot.details.paid for lot in parsed.lots if lot.details.name == "Prüm"} == {30}
    (question,) = parsed.questions
    assert "differ in “Site”" in question


@pytest.mark.parametrize(
    "lines",
    [
        "Wine,Bottles home,Bottles office | Musar,2,2",
        "Wine,Qty,Category | Musar,2,Everyday | Rayas,1,Special",
        "Wine,Qty,Case size | Musar,2,1",
        "Wine,Vintage | Musar,2012",
    ],
)
def test_we_do_not_ask_if_no_choice_would_change_the_bottles(lines):
    assert table(*lines.split(" | ")).questions == []


def test_a_spirit_takes_no_colour_from_the_heading_above_it():
    parsed = table("Wine,Vintage,Qty,Type", "Red,,,", "Musar,2012,1,", "Morel Vieille,1979,1,Spirits")
    assert [(lot.details.colour, lot.details.is_spirit) for lot in parsed.lots] == [("red", False), ("", True)]


def test_a_column_with_kinds_of_drink_gives_the_colour_whatever_its_name():
    parsed = table("Wine,Qty,Class", "Musar,1,Red", "Macallan,1,Spirits", "Huet,1,White", "Orval,1,Beer")
    assert ([lot.details.colour for lot in parsed.lots], parsed.questions) == (["red", "", "white", ""], [])


@pytest.mark.parametrize("notes", [["60 ℃ / 2 h"], ["60 ℃", "A gift", "ok"], ["92", "A gift", "For Easter"]])
def test_a_number_among_notes_does_not_make_them_ratings(notes):
    parsed = table("Wine,Bottles,Note", *(f"Musar {2010 + n},1,{note}" for n, note in enumerate(notes)))
    assert [lot.details.note for lot in parsed.lots] == notes


def test_a_remark_among_french_ratings_does_not_make_them_notes():
    parsed = table("Vin,Quantité,Note", "Musar,1,17/20", "Huet Le Mont,1,15/20", "Vietti Barolo,1,pas goûté")
    assert [lot.details.rating for lot in parsed.lots] == [85, 75, None]


def test_a_state_that_is_a_place_is_no_status():
    parsed = table("Wine,Qty,State", "Monte Bello,2,CA", "Monte Bello,1,", "Cayuse Syrah,3,Washington")
    assert lots(parsed) == [("Monte Bello", 3), ("Cayuse Syrah", 3)]
    assert (parsed.left_out, parsed.questions) == ({}, [])


def test_a_single_known_status_makes_a_state_the_status():
    parsed = table("Wine,Qty,State", *["Musar,1,closed"] * 301, "Krug,1,drunk")
    assert lots(parsed) == [("Musar", 301)]


def test_a_status_that_we_do_not_know_is_reported():
    assert list(table("Wine,Qty,Status", "Musar,1,lent").left_out) == ["Status"]


@pytest.mark.parametrize(("ticked", "unticked"), [("TRUE", "FALSE"), ("WAHR", "FALSCH"), ("x", "")])
@pytest.mark.parametrize(("header", "questions"), [("Insured", 0), ("Riserva", 1), ("Magnum", 1)])
def test_we_ask_about_check_boxes_only_if_their_header_describes_a_wine(header, questions, ticked, unticked):
    parsed = table(f"Wine,Qty,{header}", f"Vietti Barolo,2,{ticked}", f"Vietti Barolo,1,{unticked}")
    assert len(parsed.questions) == questions


@pytest.mark.parametrize("header", ["nomCru;label", "Nom complet;label", "Libellé;Vin"])
def test_wines_are_not_named_after_their_colour(header):
    parsed = table(f"{header};millesime;quantite", "Trévallon;rouge;2016;2", "Selosse;blanc effervescent;2012;1")
    assert lots(parsed, "colour") == [("Trévallon", 2, "red"), ("Selosse", 1, "sparkling")]
    assert parsed.questions == []


def test_the_owner_chooses_the_name_if_we_only_find_colours():
    assert [sheet.use for sheet in table("Quoi;label;quantite", "Trévallon;rouge;2").sheets] == ["unused"]


def test_a_colour_can_be_part_of_a_name():
    assert names(table("Label,Qty", "Cheval Blanc,1", "Red Shoulder,1")) == ["Cheval Blanc", "Red Shoulder"]
    assert names(table("Producer,Wine,Qty", "Musar,Red,1", "Musar,White,1")) == ["Musar Red", "Musar White"]


def test_an_export_of_cavus_vinifera_needs_no_question():
    parsed = table(
        "nomCru;subregion_label;area_label;label;millesime;quantite_courante;quantite_achat",
        "Pibarnon;Provence;Bandol;rouge;2016;2;6",
    )
    assert (lots(parsed, "region"), parsed.questions) == ([("Pibarnon", 2, "Bandol, Provence")], [])


def test_whole_quantities_with_an_exponent_are_read():
    parsed = table("Wine;Qty", "Krug;1E+00", "Musar;1,20E+01", "Rayas;1.5E+00", "Salon;1E+99")
    assert (lots(parsed), parsed.questions) == ([("Krug", 1), ("Musar", 12)], [])
    assert [row.line for row in parsed.rejected] == [4, 5]


def test_we_ask_about_a_quantity_whose_exponent_hides_a_digit():
    parsed = table("Wine,Qty", "Krug,1E+00", "Musar,1E+01")
    assert parsed.bottles == 11
    assert "may have rounded quantities such as “1E+01”" in parsed.questions[0]


def test_quantities_with_an_exponent_show_totals_like_any_other():
    text = "Wine,Vintage,Qty,Cost,Price\nKrug,2008,2{0},400,200\nMusar,2012,6{0},180,30\n\nHall,,3{0},,\nShed,,5{0},,"
    assert table(text.format("E+00")) == table(text.format(""))


def test_a_dollar_sign_and_a_missing_currency_get_different_questions():
    parsed = any_table("Wine,Qty,Paid", "Krug,1,$200", "Musar,1,30", currency="GBP")
    assert parsed.questions == [
        "We took prices with “$” to be in USD.",
        "Some prices don’t name their currency. We assumed GBP.",
    ]


def test_the_quantities_of_cavus_vinifera_are_found_despite_an_unreadable_one():
    assert lots(table("nomCru;quantite_courante", "Pibarnon;2", "Trévallon;?")) == [("Pibarnon", 2)]


def test_a_colour_stays_in_the_name_beside_a_producer_or_a_cuvee():
    assert names(table("Producer,Wine,Label,Qty", "Musar,Red,torn,1")) == ["Musar Red"]
    assert names(table("Cuvée,Vin,Qty", "Tradition,Blanc,1")) == ["Blanc Tradition"]


def test_the_colour_of_a_label_does_not_replace_that_of_the_wine():
    assert lots(table("Wine,Label,Colour,Qty", "Musar,white,red,1"), "colour") == [("Musar", 1, "red")]


@pytest.mark.parametrize(
    "name",
    [
        "Einkaufsdatum",
        "Innkjopsdato",
        "Paid on",
        "Fecha precio",
        "Wertdatum",
        "Kaufjahr",
        "Price valid on",
        "Price year",
        "Purchase date (year)",
        "Wine purchase year",
    ],
)
def test_a_column_that_is_named_as_a_date_is_never_a_price(name):
    parsed = table(f"Name,Jahrgang,Bestand,Einkaufspreis_CHF,{name}", "Musar,2016,2,,45300")
    assert lots(parsed, "paid", "imported_value") == [("Musar", 2, None, None)]


@pytest.mark.parametrize("name", ["Cost to date", "Price on purchase date", "Preis am Kaufdatum"])
def test_a_price_at_a_date_is_a_price(name):
    assert lots(table(f"Wine,Bottles,{name}", "Musar,1,45"), "paid") == [("Musar", 1, D(45))]


TWO_TABLES = ("Musar 2012,1,70,,Huet Le Mont 2020,2,25", "Rayas 2010,3,28,,Vietti Barolo 2019,4,30")


@pytest.mark.parametrize(
    "lines",
    [
        ("Wine,Bottles,Price,,Wine,Bottles,Price", *TWO_TABLES),
        ("Wine,Bottles,Price,,Whites,Qty,Price", *TWO_TABLES),
        TWO_TABLES,
        ("Qty,Wine,Qty,Wine", "1,Musar,2,Huet Le Mont", "3,Rayas,4,Vietti Barolo"),
    ],
)
def test_tables_side_by_side_are_refused_with_that_cause(lines):
    with pytest.raises(UnreadableCellarFileError, match="This file has tables side by side"):
        table(*lines)


@pytest.mark.parametrize(
    "lines",
    [
        ("Wine,Bottles,Price,,Summary,Bottles", "Musar,1,70,,Kitchen,2", "Rayas,3,28,,Garage,4"),
        ("Wine,Bottles,Price,,Region,Bottles,Price", "Musar,1,70,,Bekaa,1,70", "Rayas,3,28,,Rhone,3,28"),
        ("Wine,Bottles,Price,,Wine,Bottles", "Musar,1,70,,Rayas,3", "Rayas,3,28,,Musar,1"),
        ("Wine,Bottles,Price,Name,Qty", "Musar,1,70,Anna,2", "Rayas,3,28,Ben,4"),
        ("Wine,Bottles,Price,Wine", "Musar,1,70,Anna", "Rayas,3,28,Ben"),
        ("Wine,Bottles,Price,Bottles", "Musar,1,70,2", "Rayas,3,28,4"),
    ],
)
def test_other_columns_beside_a_table_refuse_nothing_and_no_count_becomes_a_price(lines):
    assert lots(table(*lines), "paid") == [("Musar", 1, 70), ("Rayas", 3, 28)]
