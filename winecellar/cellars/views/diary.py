"""Serves “What I drank”: the diary of opened bottles, and notes without a bottle."""

from django.core.paginator import Paginator
from django.http import HttpRequest, HttpResponse
from django.shortcuts import render
from django.views.decorators.http import require_safe

from pricing.currencies.display_currency import current_reader
from pricing.offers.selectors import load_offers
from pricing.pictures.selectors import find_pictures
from pricing.views import page_number
from winecellar.cellars.bottles.diary import list_diary
from winecellar.cellars.models import Cellar
from winecellar.cellars.views.helpers import get_query_text, own_cellar

PAGE_SIZE = 50


@own_cellar
@require_safe
def diary_page(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    search = get_query_text(request, "q")
    page = Paginator(list_diary(cellar, search), PAGE_SIZE).get_page(max(page_number(request), 1))
    finished = {entry.wine_id for entry in page if entry.wine_id and not entry.left}
    offers = load_offers(finished)
    context = {
        "page": page,
        "entries": [(entry, offers.best(current_reader(), entry.wine_id or "")) for entry in page],
        "pictures": find_pictures(entry.wine_id for entry in page if entry.wine_id),
        "diary_search": search,
        "cellar": cellar,
    }
    return render(request, "cellar/diary.html", context)
