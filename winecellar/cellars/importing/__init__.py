"""Imports files of bottles, and exports a cellar.

1. `read/` turns the file into lots of equal bottles (`parsed_rows.py`).
2. `match.py` finds their wines in the catalogue.
3. `compare/` finds them in the cellar, and lists what is new and what differs. `note_changes.py` does so for notes, and
   `entry_changes.py` for the diary of our own export.
4. `preview/` stores the file with a report, and the owner decides.
5. `apply/` writes the new bottles and the accepted differences, and notes the values that it replaces.
6. `undo.py` restores those values, and `undo_notes.py` those of the diary.

`cellars/import_steps.py` calls steps 4 to 6 for a request, or leaves them to a worker if they are long.
`plan.py` takes the first three steps. It runs again for the fifth, since the cellar may have changed by then.
`export.py` and `own_format.py` write a file that imports without loss. Its `checksums.py` show what was edited.
"""
