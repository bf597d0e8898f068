"""Gathers the one page of a wine, whether shops list it, the reader's household has it, or both.

1. `bottlings.py` joins the vintages and sizes of the shops with those of the household.
2. `subject.py` finds the wine, and the bottling that an address opens: by a listed wine, a bottle or a note.
3. `actions.py` says where Add, Drink and Note lead. `alert_forms.py` has the form behind Alert.
4. `shop_prices.py` reads the offers and the price history of the open bottling, if it is listed.
5. `purchases.py` describes the household's bottles, with their drinking windows and values.
"""
