"""Shows a waiting page in place of one that would first have to describe a large part of its reader's cellar."""

from collections.abc import Callable

from django.http import HttpRequest, HttpResponse
from django.shortcuts import render

from jobs.lib import database
from jobs.models import Process
from pricing.regions.formats import format_count
from winecellar.cellars.importing.apply.tasks import ask_to_prepare
from winecellar.cellars.matching.facts import ManyUndescribedError, describing_at_most

ROWS_IN_REQUEST = 2_000  # a few seconds


class PreparingCellarMiddleware:
    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        if request.method == "POST":  # a waiting page would lose what the form has
            return self.get_response(request)
        with describing_at_most(ROWS_IN_REQUEST):
            return self.get_response(request)

    def process_exception(self, request: HttpRequest, error: Exception) -> HttpResponse | None:
        if not isinstance(error, ManyUndescribedError):
            return None
        [cellar_id] = error.cellar_ids
        context = {
            "rows": format_count(error.rows),
            "is_under_way": ask_to_prepare(cellar_id),
            "has_worker": Process.is_worker_running(database.now()),
        }
        return render(request, "cellar/preparing.html", context)
