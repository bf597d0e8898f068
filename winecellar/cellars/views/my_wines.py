"""Finds the household's wine that an address names."""

from django.http import Http404

from winecellar.cellars.models import Cellar
from winecellar.cellars.my_wines.cellar_names import CellarNames, MyWine


def find_my_wine(cellar: Cellar, kind: str, pk: int) -> MyWine:
    row = (kind, pk)
    wine = CellarNames(cellar.pk).find_by_rows([row]).get(row)
    if wine is None:
        raise Http404("Not a bottle or note of this user's cellar")
    return wine
