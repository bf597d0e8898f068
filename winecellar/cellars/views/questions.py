"""Serves the questions whether bottles are a wine of the catalogue, and takes the answers."""

from django.contrib import messages
from django.core.exceptions import BadRequest
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.http import require_POST, require_safe

from winecellar.cellars.matching import labels
from winecellar.cellars.matching.questions import count_questions, list_questions
from winecellar.cellars.models import Cellar
from winecellar.cellars.my_wines import services as my_wines
from winecellar.cellars.views.helpers import confirm_edit, find_wine, own_cellar, show_wine

PAGE_SIZE = 50  # further questions move up as these are answered


@own_cellar
@require_safe
def questions_page(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    context = {
        "questions": list_questions(cellar, limit=PAGE_SIZE),
        "question_count": count_questions(cellar),
    }
    return render(request, "cellar/matches.html", context)


@own_cellar
@require_POST
def answer(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    if request.POST.get("answer") not in ("yes", "no"):
        raise BadRequest("The answer must be yes or no")
    is_right = request.POST["answer"] == "yes"
    wine = find_wine(request.POST.get("wine", ""))
    outcome = my_wines.answer_guess(cellar=cellar, bottle_id=pk, wine=wine, is_right=is_right, now=timezone.now())
    if outcome is None:
        messages.info(request, labels.GUESS_OUTDATED)
    elif is_right:
        confirm_edit(request, labels.confirm_match(outcome.bottle), outcome)
    else:
        messages.success(request, labels.GUESS_DECLINED.format(wine=wine.display_name))
    if request.POST.get("from") == "list":
        return redirect("cellar-matches")
    return show_wine(pk)
