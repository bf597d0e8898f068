"""Exports and erases everything that belongs to a person.

The tables are found through the foreign keys of the models, so that none is forgotten. A key's on_delete shows who owns
the row: with CASCADE the person does; with SET_NULL it only mentions them. Accounting records are in between: a
model with KEPT_WHEN_ERASED is exported, and keeps its rows without the person when the account is erased.
"""

from winecellar.accounts.personal_data.erasing import EraseRefusedError, erase_account
from winecellar.accounts.personal_data.exporting import export

__all__ = ["EraseRefusedError", "erase_account", "export"]
