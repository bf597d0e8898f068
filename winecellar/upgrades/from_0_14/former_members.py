"""Deletes the copies of notes and remarks that stayed when their author left a household, or erased their account."""

from django.db.models import Q

from jobs.scheduler.job import Run
from winecellar.cellars.household.former_words import forget_words
from winecellar.cellars.household.selectors import list_user_ids
from winecellar.cellars.models import Author, Cellar


def forget_all_words(run: Run) -> None:
    shared = Cellar.objects.filter(pk__in=Author.objects.values("cellar"))
    for done, cellar_id in enumerate(list(shared.order_by("pk").values_list("pk", flat=True)), start=1):
        with run.fenced():
            for cellar in shared.select_for_update(no_key=True).filter(pk=cellar_id):
                staying = cellar.authors.filter(user__in=list_user_ids(cellar)).values_list("pk", flat=True)
                forget_words(cellar_id=cellar_id, is_theirs=~Q(added_by__in=list(staying)))
        run.progress(done)
