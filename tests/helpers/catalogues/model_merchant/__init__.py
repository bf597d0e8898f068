"""A model merchant, who writes a known range of wines as price lists in random layouts.

`wines.py` has the range, `layouts.py` chooses a layout, `writing.py` writes the file, and `judging.py` compares our
reading with the range. tests/pricing/catalogues/readers/test_model_merchant.py runs it.

Only `trading.py` needs a database: it sends lists and requests over several days, and checks our offers after each.
"""
