"""Takes the names of private wines, which users have typed, out of the events that 0.2.0 has published."""

from __future__ import annotations

from datetime import datetime, timedelta

from django.db.models import F, Func, JSONField, Max, Min, Value

from jobs.lib import database
from jobs.lib.database import fetch_value
from jobs.models import DeadLetter, JobRun
from jobs.scheduler.job import Run
from pricing.models import Wine

AT_ONCE = timedelta(hours=6)  # of the message log, which has no index of wines
OVERLAP = timedelta(hours=1)  # for transactions that were open when the last run began


def blank_private_names(run: Run) -> None:
    now = database.now()
    since = _find_start(run)
    blanked = 0
    while since is not None and since <= now:
        with run.fenced():
            blanked += fetch_value("SELECT pricing_blank_private_names(%s, %s)", [since, since + AT_ONCE])
        run.progress(blanked)
        since += AT_ONCE
    with run.fenced():
        blanked += _blank_dead_letters()
    run.progress(blanked)


def _blank_dead_letters() -> int:
    private_wines = Wine.objects.filter(visibility=Wine.Visibility.PRIVATE)
    named = DeadLetter.objects.filter(key__in=private_wines.values("pk"), body__has_key="wine_name")
    # In SQL, since Python would drop the last zeros of the prices in the body.
    blanked = Func(F("body"), Value({"wine_name": ""}, JSONField()), function="jsonb_concat", output_field=JSONField())
    return named.exclude(body__wine_name="").update(body=blanked)


def _find_start(run: Run) -> datetime | None:
    """Returns from when on the log may have such names, or None if there was never a private wine."""
    private_wines = Wine.objects.filter(visibility=Wine.Visibility.PRIVATE)
    first_wine_at: datetime | None = private_wines.aggregate(first=Min("created_at"))["first"]
    if first_wine_at is None:
        return None
    completed = JobRun.objects.filter(job=run.job, outcome=JobRun.Outcome.RAN)
    last_run_at: datetime | None = completed.aggregate(last=Max("scheduled_for"))["last"]
    return max(first_wine_at, last_run_at or first_wine_at) - OVERLAP
