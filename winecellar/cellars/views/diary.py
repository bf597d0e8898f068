"""Serves “Notes”: the diary of bottles that have left the cellar, and notes without a bottle."""

from django.core.paginator import Paginator
from django.http import HttpRequest, HttpResponse
from django.shortcuts import render
from django.views.decorators.http import require_safe

from pricing.currencies.display_currency import current_reader
from pricing.offers.selectors import load_offers
from pricing.pictures.selectors import find_pictures
from pricing.views import page_number
from winecellar.cellars.lists.diary import Diary
from winecellar.cellars.lists.labels import DIARY_SORTS
from winecellar.cellars.lists.overview import read_diary_overview
from winecellar.cellars.matching.facts import describe_cellars
from winecellar.cellars.models import Cellar
from winecellar.cellars.views.helpers import own_cellar
from winecellar.cellars.views.list_filters import describe_filters, read_diary_filter

PAGE_SIZE = 50


@own_cellar
@require_safe
def diary_page(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    describe_cellars([cellar.pk])
    diary, chosen = Diary(cellar), read_diary_filter(request)
    ids, found = diary.find(chosen)
    page = Paginator(ids, PAGE_SIZE).get_page(max(page_number(request), 1))
    entries = diary.list_lines(list(page))
    finished = {entry.wine_id for entry in entries if entry.wine_id and not entry.left}
    offers = load_offers(finished)
    context = {
        **describe_filters(chosen, read_diary_overview(diary.rows), sorts=DIARY_SORTS),
        "found": found,
        "page": page,
        "entries": [(entry, offers.best(current_reader(), entry.wine_id or "")) for entry in entries],
        "pictures": find_pictures(entry.wine_id for entry in entries if entry.wine_id),
    }
    return render(request, "cellar/diary.html", context)
