"""Has product pages read in full at their next check, even if they have not changed.

0.5.0 has taken the shop's name for part of a product's, and only the page tells which part that is.
"""

from jobs.models import JobRun
from jobs.scheduler.job import Run
from pricing.models import PastedPage, SitemapPage

CHUNK = 2_000


def forget_etags(run: Run) -> None:
    if JobRun.objects.filter(job=run.job, outcome=JobRun.Outcome.RAN).exists():
        return  # or each start of a scheduler would cost the shops a download of every page
    done = 0
    for pages in (PastedPage.objects.exclude(etag=""), SitemapPage.objects.exclude(etag="").exclude(products=[])):
        last_id = 0
        while ids := list(pages.filter(pk__gt=last_id).order_by("pk").values_list("pk", flat=True)[:CHUNK]):
            with run.fenced():
                done += pages.filter(pk__in=ids).update(etag="")
            last_id = ids[-1]
            run.progress(done)
