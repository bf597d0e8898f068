"""Finds which wine a merchant's product is, and adds the wines that are missing. `../recording.py` calls it.

Begin with `identify.py`. It compares a listing with the wines that may fit (`known_wines.py`), and with what the shop
has listed before (`shop_listings.py`, `same_rows.py`). `wine_store.py` stores the result, and `wines.py` announces new
wines. `families.py` and `equal_titles.py` find a wine's other vintages and sizes. `pricing/names/` compares the names.
`original_cases.py` checks what a price under “OWC 6” is for.
"""
