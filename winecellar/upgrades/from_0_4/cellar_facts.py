"""Works out the facts of stored bottles and notes, so that the first page of a large cellar need not wait for them."""

from jobs.scheduler.job import Run
from winecellar.cellars.matching.facts import describe_bottles, describe_notes, find_undescribed, in_chunks
from winecellar.cellars.models import Cellar


def describe_all(run: Run) -> None:
    cellar_ids = list(Cellar.objects.order_by("pk").values_list("pk", flat=True))
    for done, cellar_id in enumerate(cellar_ids, 1):
        missing = find_undescribed([cellar_id])
        for bottle_ids in in_chunks(missing.bottle_ids):
            with run.fenced():
                describe_bottles(bottle_ids)
        for note_ids in in_chunks(missing.note_ids):
            with run.fenced():
                describe_notes(note_ids)
        run.progress(done, len(cellar_ids))
