"""Finds the wines that a household owns or drank, each with its bottles and notes in all vintages and sizes.

Such a wine is not stored. It is gathered from the cached facts of its rows (matching/facts.py):

1. `search.py` finds rows by their words.
2. `own_rows.py` reads the names that may belong with those rows.
3. `own_names.py` says which of these are one wine: those of one family in the catalogue, or else with an equal name.
   `cellar_names.py` takes steps 2 and 3.
4. `selectors.py` reads a wine's bottles and notes. `site_search.py` hands them to the search at the top of each page.

Each row has its own copy of the wine's facts. An edit reaches only rows of the same name (`namesakes.py`), and
`shared_facts.py` says which of them share which fact. `services.py` keeps them in agreement, `purchases.py` does so for
many new rows, and `edit_labels.py` tells the user. `wine_alerts.py` lets wishes follow a new name.

The address of a wine's page names any of its bottles or notes.
"""
