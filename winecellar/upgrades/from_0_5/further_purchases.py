"""Gives bottles without a drinking window or a value those of another purchase of their wine. Overwrites nothing."""

from __future__ import annotations

from jobs.models import JobRun
from jobs.scheduler.job import Run
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.my_wines.purchases import group_by_wine
from winecellar.cellars.my_wines.shared_facts import OF_VINTAGE, fill_gaps

GAPS_PER_TRANSACTION = 500


def fill_all_gaps(run: Run) -> None:
    if JobRun.objects.filter(job=run.job, outcome=JobRun.Outcome.RAN).exists():
        return  # a gap may now be its owner's choice
    cellar_ids = list(Cellar.objects.order_by("pk").values_list("pk", flat=True))
    for done, cellar_id in enumerate(cellar_ids, start=1):
        _fill_cellar(run, cellar_id)
        run.progress(done, len(cellar_ids))


def _fill_cellar(run: Run, cellar_id: int) -> None:
    """Finds the gaps outside a transaction, since reading the names of a large cellar can take a minute."""
    wines = group_by_wine(Bottle.objects.filter(cellar=cellar_id))
    gaps = [(fact, copy) for rows in wines for fact in OF_VINTAGE for copy in fill_gaps(fact, rows)]
    gaps.sort(key=lambda gap: gap[1].row.pk)  # the order in which rows are locked

    for start in range(0, len(gaps), GAPS_PER_TRANSACTION):
        with run.fenced():
            for fact, (row, values) in gaps[start : start + GAPS_PER_TRANSACTION]:
                Bottle.objects.filter(pk=row.pk, **fact.read(row)).update(**values)  # unless it was filled meanwhile
