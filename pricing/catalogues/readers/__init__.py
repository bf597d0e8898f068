"""Reads the rows of a price list, without a database. Begin with `open_catalogue.py`.

1. `detect_format.py` recognises the format. Steps 2 to 4 are for tables; `xml_rows.py` helps to read XML.
2. `scanned_sheet.py` reads a sheet to its end, and `guesses.py` recognises its columns. `layout.py` adds the merchant's
   choices, and `price_columns.py` chooses the price.
3. `csv_rows.py` makes the rows (`rows.py`), with what headings (`sections.py`) and other cells (`full_names.py`) add.
   `bottle_columns.py` decides on a row's size and count, from what `size_cells.py` reads in each cell.
4. `questions.py` finds what a person has to decide, from `rivals.py`, `lookalikes.py` and `unused_columns.py`.
   `other_readings.py` asks which column is the price or the name, and whether a price is for a case (`case_rows.py`).
5. `duplicates.py` lets each ID through once, and `example_rows.py` picks a few rows for the report.

A row is still text. `row_details.py`, `prices.py` and `availability.py` read its product, its price and its stock.
"""
