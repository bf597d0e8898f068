"""Step 1, cells: reads what a cell or a heading says. Begin with `bottles.py` for sizes, or with `prices.py`.

bottles        decides on a row's size and count, from its `sizes`, its `packs` and its `price_units`
size_units     gives a bare number its unit
case_wording   tells `6 x 75cl` from `12/750` and “OWC 6”
size_in_ids    writes the size into the ID of a row that has none
prices         reads the price and its currency; `sales` has the dates of a sale, and `tax` the tax
availability   reads the stock
sections       reads what titles and headings say about the rows below them
"""
