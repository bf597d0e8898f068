"""Imports merchants' price lists. Begin with `step` in `importing/importer.py`. Each part imports only those below it.

handler.py   imports a file in turns, in a worker
importing/   the steps of an import: stages the rows, finds those that differ, and records them
answers/     what operators answer about a file, and how a corrected answer repairs earlier lists
missing/     ends the listings whose rows a file lacks
reports/     says what became of the rows, and names the wines that have changed
leases.py    lets one worker at a time import a merchant's files
rows/        reads a stored file's rows with the merchant's settings, stages them, and turns them into prices
files.py     stores a file
readers/     knows the formats
"""
