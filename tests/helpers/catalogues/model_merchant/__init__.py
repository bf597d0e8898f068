"""A model merchant, who writes a known range of wines as price lists in random layouts. It needs no database.

`wines.py` has the range, `layouts.py` chooses a layout, `writing.py` writes the file, and `judging.py` compares our
reading with the range. tests/pricing/catalogues/readers/test_model_merchant.py runs it.
"""
