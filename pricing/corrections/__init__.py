"""Lets operators correct which wine a listing is, and which wines are one family.

1. A user reports a wrong price (`views.py`, `reports.py`), or `selectors.py` finds likely duplicates.
2. `services.py` merges two wines or moves listings, if `rules.py` allows that. It also undoes either.
3. `transfer.py` moves the listings, and `offers.py` their offers and history.
4. After an undo, `latecomers.py` asks the matcher again about the listings and vintages that came meanwhile.

`families.py` joins and separates vintages. `split_families.py` and `shop_names.py` correct without an operator.
"""
