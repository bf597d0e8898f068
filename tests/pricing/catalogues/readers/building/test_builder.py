"""Delimited files as merchants send them."""

import gzip

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st

from pricing.catalogues.readers.columns.kinds import KINDS
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.rows import DERIVED_ID_PREFIX, MAX_ID_LENGTH, MAX_TITLE_LENGTH, RawRow, RejectedRow
from pricing.tables.as_above import is_ditto
from pricing.tables.limits import FileLimits
from tests.helpers.catalogues.columns import size_of
from tests.helpers.catalogues.reading import take, whole

FULL = (
    "SKU,Wine name,Bottle size,Vintage,EAN,LWIN,Price,Currency,Stock,Link\n"
    "A-1,Ch. Montrose,75cl,2016,3760123456789,10123612016,154.00,EUR,12,https://shop.example/1\n"
)


def test_fields_are_found_by_column_name_and_keep_their_text():
    assert whole(FULL) == [
        RawRow(
            line=2,
            source_id="A-1",
            title="Ch. Montrose",
            size="75cl",
            vintage="2016",
            gtin="3760123456789",
            lwin="10123612016",
            price="154.00",
            currency="EUR",
            availability="12",
            url="https://shop.example/1",
        )
    ]


@pytest.mark.parametrize(
    "header",
    [
        "Artikelnummer;Bezeichnung;Flascheninhalt;Jahrgang;Preis;Währung;Lagerbestand",
        "Référence;Désignation;Contenance;Millésime;Prix;Devise;Disponibilité",
        "Art.-Nr.;Weinname;Inhalt;Jahr;Preis brutto;Währung;Verfügbar",
        "ref;nom du vin;Format;Année;Prix TTC;monnaie;en stock",
    ],
)
@pytest.mark.parametrize("delimiter", [";", "\t", "|", ","])
def test_german_and_french_price_lists_are_read_with_any_delimiter(header, delimiter):
    row = "7;Château d'Yquem;0,75 l;2011;230;EUR;5"
    text = f"{header}\n{row}\n".replace(",", "‚").replace(";", delimiter)
    assert whole(text)[0][1:9] == ("7", "Château d'Yquem", "0‚75 l", "2011", "", "", "", "230")


def test_column_names_are_unique():
    names = [name.replace(" ", "") for kind in KINDS for name in kind.names]
    assert len(names) == len(set(names))


def test_quoted_cells_hold_delimiters_quotes_and_lines_and_the_lines_are_still_counted():
    text = 'id,name,price\r\n1,"Le ""Clos"",\r\nrouge",10\r\n\r\n2,b,20\r\n3,c\r\n'
    taken = take(text)
    assert [(row.line, row.title) for row in taken.raw] == [(2, 'Le "Clos",\r\nrouge'), (5, "b")]
    assert taken.rejected == [RejectedRow(6, "", "This row has 2 cells, but the first line has 3.", "3")]


def test_carriage_returns_alone_end_lines():
    assert [row.line for row in whole("id,name,price\r1,a,10\r2,b,20\r")] == [2, 3]


def test_excels_sep_line_is_skipped():
    assert whole("sep=;\nid;name;price\n1;a;10,50\n") == [RawRow(3, "1", "a", price="10,50")]


def test_rows_of_another_width_are_rejected_with_their_line():
    taken = take("id,name,price\n1,a\n2,b,10\n3,c,10,extra\n4,d,10\n")
    assert [row.source_id for row in taken.raw] == ["2", "4"]
    assert [row.line for row in taken.rejected] == [2, 4]
    assert "4 cells" in taken.rejected[1].reason


def test_a_rejected_row_keeps_its_id_and_a_later_row_may_use_it():
    taken = take("name,id,price\na,1,10,extra\na,1,10\n,,10\n")
    assert [row.source_id for row in taken.rejected] == ["1", ""]
    assert [row.source_id for row in taken.raw] == ["1"]


def test_an_exact_copy_of_a_row_is_left_out():
    taken = take("id,name,price\n1,a,10\n1,a,10\n1,a,9\n")
    assert [(row.line, row.price) for row in taken.rows] == [(2, "10"), (4, "9")]


@pytest.mark.parametrize("damaged", ["1", "", "-", "n/a", "TBC", "#REF!", "4.00638E+12", "4,01E+12"])
def test_a_row_with_a_repeated_or_damaged_id_gets_one_from_its_name(damaged):
    taken = take(f"id;name;price\n1;a;10\n{damaged};b;10\n{damaged};c;11\n")
    ids = {row.title: row.source_id for row in taken.raw}
    assert (taken.rejected, ids["a"], len(set(ids.values()))) == ([], "1", 3)
    moved = take(f"id;name;price\n1;a;10\n{damaged};c;12\n{damaged};b;9\n")
    assert {row.title: row.source_id for row in moved.raw} == ids


@pytest.mark.parametrize(
    ("row", "field"),
    [
        (",,10", "title"),
        (f"{'x' * (MAX_ID_LENGTH + 1)},a,10", "source_id"),
        ("1,,10", "title"),
        (f"1,{'x' * (MAX_TITLE_LENGTH + 1)},10", "title"),
        (f"1,a,{'1' * 2_001}", "price"),
    ],
)
def test_a_row_without_identification_or_with_too_long_texts_is_rejected(row, field):
    taken = take(f"id,name,price\n{row}\n2,b,10\n")
    assert [(each.line, each.field) for each in taken.rejected] == [(2, field)]
    assert [each.source_id for each in taken.raw] == ["2"]


@pytest.mark.parametrize(
    ("header", "missing"),
    [
        ("id,name,colour", "price"),
        ("id,price,colour", "title"),
        ("a,b,c", "price, title"),
        ("id;name;colour", "price"),
    ],
)
def test_a_missing_column_is_named(header, missing):
    taken = take(f"{header}\n1,a,red\n")
    assert taken.fault.line == 1
    assert f"Missing columns: {missing}." in taken.fault.reason


@pytest.mark.parametrize("name", ["wine_id", "LWIN", "GTIN"])
def test_a_code_replaces_the_title(name):
    assert len(whole(f"{name},price\nwn_1,10\n")) == 1


def test_two_possible_price_columns_are_refused():
    taken = take("id,name,price,unit price\n1,a,120,10\n")
    assert "“price”, “unit price”" in taken.fault.reason
    [row] = whole("id,name,price,unit price\n1,a,120,10\n", columns={"price": "Unit Price"})
    assert row.price == "10"


@pytest.mark.parametrize(
    "header",
    [
        "Case price,Member case price",
        "Case of 6,Case of 12",
        "Case of 6,Price per case of 12",
        "Case of 6,Case price",
        "Half case price,Case price",
        "6-pack,12 pack price",
        "Preis 6er Karton,Kartonpreis",
        "New case price,Case price",
    ],
)
def test_two_case_prices_are_asked_about(header):
    [sheet] = take(f"Wine,Size,{header}\nMontrose 2016,6x75cl,600.00,900.00\n").sheets
    [question] = sheet.questions
    assert sheet.waits
    assert all(f"“{name}”" in question for name in header.split(","))


@pytest.mark.parametrize("first", ["Member case price", "Case of 12"])
@pytest.mark.parametrize(
    "choice",
    [
        {"columns": {"case_price": "Case price"}},
        {"columns": {"price": "Case price"}},
        {"chosen_columns": {"": {"case price": "case_price"}}},
    ],
)
def test_the_second_of_two_case_prices_is_read_if_it_was_chosen(first, choice):
    [row] = whole(f"Wine,Size,{first},Case price\nMontrose 2016,6x75cl,600,900\n", **choice)
    assert row.price == "900"


@pytest.mark.parametrize(("kind", "size"), [("bottle_price", "6x75cl"), ("case_price", "75cl")])
def test_a_price_that_the_settings_name_keeps_its_unit(kind, size):
    text = f"Wine,Size,Ours\nMontrose 2016,{size},150.00\n"
    named = take(text, columns={kind: "Ours"})
    assert named.rows == take(text, chosen_columns={"": {"ours": kind}}).rows
    assert named.rows != take(text, columns={"price": "Ours"}).rows


def test_a_duplicate_column_is_refused():
    assert "Two columns are called “price”" in take("id,name,Price,price\n1,a,120,10\n").fault.reason


def test_the_tax_basis_chooses_between_prices_with_tax_and_without():
    text = "id;name;Preis netto;Preis brutto\n1;a;100;119\n"
    assert whole(text, tax="included")[0].price == "119"
    assert whole(text, tax="excluded")[0].price == "100"
    assert "could be the price" in take(text).fault.reason


def test_the_merchants_column_names_override_the_usual_ones():
    text = "nr,id,was,price\nA,1,Yquem,10\n"
    [row] = whole(text, columns={"source_id": "NR", "title": "was"})
    assert (row.source_id, row.title) == ("A", "Yquem")
    assert "column “Nummer” is missing" in take(text, columns={"source_id": "Nummer"}).fault.reason


def test_an_ambiguous_delimiter_is_refused():
    text = "title,price,x|title|price\na,10,y|b|20\n"
    assert "Please specify it" in take(text).fault.reason
    assert [row.price for row in whole(text, delimiter=",")] == ["10"]
    assert [row.price for row in whole(text, delimiter="|")] == ["20"]


def test_the_producer_is_a_field_of_its_own_and_part_of_a_derived_id():
    text = "id,producer,wine,price\n1,Krug,Clos du Mesnil,900\n2,Château Margaux,Château Margaux,500\n3,,Yquem,300\n"
    assert [(row.title, row.producer) for row in whole(text)][::2] == [("Clos du Mesnil", "Krug"), ("Yquem", "")]
    [in_column] = whole("producer,wine,price\nKrug,Clos du Mesnil,900\n")
    [in_title] = whole("wine,price\nKrug Clos du Mesnil,900\n")
    assert in_column.source_id == in_title.source_id


def test_the_pack_column_is_added_to_the_size():
    text = "id,name,pack size,size,price\n1,a,6,75cl,600\n2,b,1,75cl,100\n3,c,12,,900\n4,d,,75cl,100\n"
    rows = whole(text, chosen_columns={"": {"price": "price"}})
    assert [size_of(row) for row in rows] == ["6 x 75cl", "75cl", "12 x bottle", "75cl"]


def test_derived_ids_do_not_depend_on_position_or_price():
    tonight = whole("name,size,vintage,price\nMontrose,75cl,2016,154\nMontrose,150cl,2016,320\nYquem,75cl,2011,230\n")
    tomorrow = whole("vintage,name,size,price\n2011,YQUEM ,75cl,240\n2016,Montrose,75cl,150\n2017,Montrose,75cl,99\n")
    ids = [row.source_id for row in tonight]
    assert len(set(ids)) == 3
    assert all(each.startswith(DERIVED_ID_PREFIX) for each in ids)
    assert [row.source_id for row in tomorrow][:2] == [ids[2], ids[0]]
    assert tomorrow[2].source_id not in ids


def test_the_same_wine_twice_in_a_file_without_ids_is_another_lot():
    first, second, third = whole("name,price\nMontrose,154\nmontrose,155\nMontrose,150\n")
    assert [second.source_id, third.source_id] == [f"{first.source_id}/2", f"{first.source_id}/3"]


def test_a_row_with_wrong_quotes_is_rejected_alone():
    taken = take('id,name,price\n1,"a"b,10\n2,b,10\n3,Ch. "Le Pin",10\n')
    assert [(row.line, row.field) for row in taken.rejected] == [(2, "")]
    assert [row.title for row in taken.raw] == ["b", 'Ch. "Le Pin"']


def test_a_wrong_quote_over_several_lines_ends_the_file():
    taken = take('id,name,price\n1,a,10\n2,"b,10\n3,c,10\n4,"d",10\n5,e,10\n')
    assert [row.source_id for row in taken.raw] == ["1"]
    assert (taken.fault.line, "line 5" in taken.fault.reason) == (3, True)


def test_an_endless_cell_is_refused():
    taken = take('id,name,price\n1,a,10\n2,"b,10\n' + "3,c,10\n" * 30_000)
    assert [row.source_id for row in taken.raw] == ["1"]
    assert taken.fault.line == 3


def test_the_number_of_rows_is_limited():
    taken = take("id,name,price\n1,a,1\n2,b,1\n3,c,1\n", limits=FileLimits(text_bytes=1000, inflation=9, rows=2))
    assert [row.source_id for row in taken.raw] == ["1", "2"]
    assert (taken.fault.line, "more than 2 rows" in taken.fault.reason) == (4, True)


# --- Files that were cut off ---------------------------------------------------------------------------------------

CELLS = st.text(st.sampled_from('aé",;\n 1'), max_size=6)


@pytest.mark.slow
@pytest.mark.parametrize("last", ["price", "name", "id", "size"])
def test_a_file_cut_at_any_point_gives_only_complete_rows(last):
    order = [name for name in ("id", "name", "size", "price") if name != last] + [last]
    rows = [
        {"id": "11", "name": '"Le ""Pin"", rouge"', "size": "6 x 75cl", "price": "189.00"},
        {"id": "12", "name": "Château\u00a0d'Yquem", "size": '"75\ncl"', "price": '"1,250.00"'},
        {"id": "13", "name": "Krug", "size": "150cl", "price": "320.50"},
    ]
    data = "\n".join([",".join(order), *(",".join(row[name] for name in order) for row in rows), ""]).encode()
    full = whole(data)
    for end in range(len(",".join(order)) + 1, len(data)):
        taken = take(data[:end])
        assert taken.raw == full[: len(taken.raw)], data[:end]
        at_a_rows_end = b"\n" in data[end - 1 : end + 1] and data[:end].count(b'"') % 2 == 0
        assert taken.fault or taken.rejected or at_a_rows_end, data[:end]
        assert [each.source_id for each in taken.rejected] in ([], [""])  # no id: it may be any that is absent
        if taken.fault:
            assert taken.fault.line >= 2
        assert take(gzip.compress(data)[: end - len(data)]).fault


def test_a_last_line_break_is_optional_if_a_cut_cannot_mislead():
    text = "id,name,price,url\n1,a,10,https://shop.example/1"
    assert len(whole(text)) == 1


def test_a_last_price_with_cents_is_complete_without_a_line_break():
    assert [row.price for row in whole("id,name,price\n1,a,10.50\n2,b,189.00")] == ["10.50", "189.00"]
    assert len(take("id,name,price\n1,a,10.50\n2,b,189.0").rejected) == 1


def test_a_setting_allows_files_without_a_last_line_break():
    text = "id,name,price\n1,a,10\n2,b,18"
    taken = take(text)
    assert [row.source_id for row in taken.raw] == ["1"]
    [last] = taken.rejected
    assert (last.line, last.field, last.source_id, "without a line break" in last.reason) == (3, "price", "", True)
    assert [row.price for row in whole(text, open_end=True)] == ["10", "18"]
    assert "is incomplete" in take("id,name,price\n1,a,10\n2,b", open_end=True).fault.reason


# --- A sale's price ------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("sale", "dates", "price"),
    [
        ("", "", "15.00"),
        ("0.00", "", "15.00"),
        ("12.00", "", "12.00"),
        ("12.00", "2030-05-17T09:00Z/2030-05-18T09:00Z", "12.00"),
        ("12.00", "2030-05-17T11:30+0200/2030-05-18", "12.00"),
        ("12.00", "2030-05-17T11:31+02:00/2030-05-18", "15.00"),
        ("12.00", "2030-05-10 / 2030-05-17", "12.00"),  # a day without a time is the whole of it
        ("12.00", "2030-05-10/2030-05-16", "15.00"),
        ("12.00", "2030-05-10T00:00/2030-05-17T09:30", "15.00"),  # it ends now
        ("", "nonsense", "15.00"),
    ],
)
def test_a_sale_price_counts_only_within_its_dates(sale, dates, price):
    [row] = whole(f"id,title,price,sale_price,sale_price_effective_date\n1,a,15.00,{sale},{dates}\n")
    assert row.price == price


@pytest.mark.parametrize("dates", ["soon", "2030-05-17", "2030-05-18/2030-05-10", "2030-02-30/2030-05-17", "a/b/c"])
def test_invalid_sale_dates_reject_the_row(dates):
    taken = take(f"id,title,price,sale_price,sale_price_effective_date\n1,a,15.00,12.00,{dates}\n")
    assert [(row.field, row.source_id) for row in taken.rejected] == [("sale_dates", "1")]


# --- Settings ------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "settings",
    [
        {"format": "excel"},
        {"currency": "EURO"},
        {"decimal_sign": "'"},
        {"delimiter": "x"},
        {"encoding": "rot13"},
        {"unit": "pence"},
        {"tax": "some"},
        {"columns": {"prise": "Price"}},
        {"unsaid_size_ml": 0},
    ],
)
def test_an_invalid_setting_is_refused_by_name(settings):
    with pytest.raises(ValueError, match=next(iter(settings))):
        FileSettings(**settings)


@pytest.mark.slow
@given(st.lists(st.tuples(CELLS, CELLS), min_size=1, max_size=5))
def test_written_csv_is_read_back_unchanged(pairs):
    import csv
    import io

    assume(not any(is_ditto(cell.strip()) for pair in pairs for cell in pair))
    out = io.StringIO()
    writer = csv.writer(out, delimiter=";")
    writer.writerow(["id", "name", "currency", "price"])
    writer.writerows([str(number), name, other, "1"] for number, (name, other) in enumerate(pairs))
    taken = take(out.getvalue())
    assert taken.fault is None
    by_id = {row.source_id: row for row in taken.raw}
    for number, (name, other) in enumerate(pairs):
        if name.strip():
            assert (by_id[str(number)].title, by_id[str(number)].currency) == (name.strip(), other.strip())


def test_every_kind_of_column_can_be_chosen():
    assert {kind.key for kind in KINDS} == set(ColumnKind)
