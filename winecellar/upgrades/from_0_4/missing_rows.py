"""Lets missing rows lapse for the merchants for which nobody has chosen to keep them.

It also finds the rows that are missing already, in the reports that named them. Their offers end with the next
whole list.
"""

from jobs.lib.database import execute
from jobs.scheduler.job import Run
from pricing.models import CatalogueFile, CatalogueSettings

Absent = CatalogueSettings.Absent
REMEMBER = """
INSERT INTO pricing_missingrow (merchant_id, source_id, since)
SELECT listing.merchant_id, listing.source_id, max(file.as_of)
FROM pricing_cataloguefile file
JOIN pricing_catalogueremark remark ON remark.file_id = file.id AND remark.kind = 'absent'
JOIN pricing_listing listing ON listing.merchant_id = file.merchant_id AND listing.source_id = remark.source_id
WHERE file.merchant_id = %s AND NOT file.settings ? 'source'
  AND NOT listing.in_file AND listing.price IS NOT NULL AND listing.occurred_at <= file.as_of
GROUP BY listing.merchant_id, listing.source_id
ON CONFLICT DO NOTHING
"""


def convert(run: Run) -> None:
    for done, merchant_id in enumerate(CatalogueSettings.objects.values_list("merchant", flat=True), start=1):
        with run.fenced():
            _replace_old_default(merchant_id)
        with run.fenced():
            execute(REMEMBER, [merchant_id])
        run.progress(done)


def _replace_old_default(merchant_id: str) -> None:
    stored = CatalogueSettings.objects.select_for_update().filter(pk=merchant_id, may_have_old_default=True).first()
    if stored is None:
        return
    if stored.absent == Absent.REPORT and not _was_chosen(merchant_id):
        stored.absent = Absent.LAPSE
    stored.may_have_old_default = False
    stored.save(update_fields=["absent", "may_have_old_default"])


def _was_chosen(merchant_id: str) -> bool:
    """Returns whether the setting had another value for some file. The migration has looked in the admin's log."""
    sent = CatalogueFile.objects.filter(merchant=merchant_id).exclude(settings__has_key="source")
    return sent.filter(settings__absent__in=["keep", "withdraw"]).exists()
