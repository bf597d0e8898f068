"""Keeps the path by which queued messages may name the task that reads a draft.

Remove after 0.16.0: this package.
"""

from jobs.tasks.api import task
from pricing.previews import drafts


@task
def read_draft(file_id: int) -> None:
    drafts.read_draft.enqueue(file_id)
