"""Imports merchants' price lists. Begin with `step` in `importer.py`.

1. `files.py` stores a file, and `handler.py` imports it in turns, under a lease (`leases.py`).
2. `row_source.py` reads its rows with `readers/`, and `staging.py` copies them into a table.
3. `diff.py` finds the rows that differ from the merchant's last file.
4. `row_recorder.py` turns these into prices with `row_interpreter.py`, and records them.
5. `missing_rows.py` ends the offers of rows that the file lacks, unless it is a part (`completeness.py`).
6. `report.py` says what became of the rows, and `changes.py` names the wines that have changed.

`sheet_form.py`, `column_choices.py` and `corrected_columns.py` mend a misread file. `wine_tables.py` adds wines without
prices.
"""
