"""Lets missing rows lapse for the merchants for which nobody has chosen to keep them.

It also finds the rows that are missing already, in the reports that named them. Their offers end with the next
whole list.
"""

from jobs.lib.database import execute
from jobs.scheduler.job import Run
from pricing.models import CatalogueFile, CatalogueSettings

Absent = CatalogueSettings.Absent
REMEMBER = """
UPDATE pricing_listing listing SET missing_since = absence.as_of
FROM (
    SELECT remark.source_id, max(file.as_of) AS as_of
    FROM pricing_cataloguefile file
    JOIN pricing_catalogueremark remark ON remark.file_id = file.id AND remark.kind = 'absent'
    WHERE file.merchant_id = %(merchant)s AND NOT file.settings ? 'source' GROUP BY remark.source_id
) absence
WHERE listing.merchant_id = %(merchant)s AND listing.source_id = absence.source_id AND occurred_at <= absence.as_of
  AND NOT in_file AND price IS NOT NULL AND missing_since IS NULL AND NOT is_sent_apart
"""


def convert(run: Run) -> None:
    with run.fenced():  # Remove after 0.16.0: 0.15.0 notes its missing rows in a table of their own.
        execute("SELECT pricing_take_missing_rows()")
    for done, merchant_id in enumerate(CatalogueSettings.objects.values_list("merchant", flat=True), start=1):
        with run.fenced():
            _replace_old_default(merchant_id)
        with run.fenced():
            execute(REMEMBER, {"merchant": merchant_id})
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
