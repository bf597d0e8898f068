"""Reads the tables of merchants and collectors: CSV and workbooks. Pure.

text_stream.py opens a file as one text for each sheet, sheets.py finds its header and rows, and columns.py its columns,
whose headers kinds.py lists. as_above.py fills in what is written only once.
"""
