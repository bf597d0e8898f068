"""Tells every template whether to show the camera button."""

from django.http import HttpRequest

from winecellar.cellars.photos import reader


def reads_labels(request: HttpRequest) -> dict[str, bool]:
    return {"reads_labels": reader.IS_INSTALLED}
