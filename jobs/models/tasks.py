"""Defines the results of tasks, and the keys of unique ones."""

from django.db import models


class TaskRecord(models.Model):
    """The state of a task from `enqueue` on. Its arguments are in the message with this event id.

    No index has a column that a successful attempt changes, so that Postgres can update a row within its page.
    """

    event_id = models.TextField(primary_key=True)
    name = models.TextField(db_default="", help_text="The task's path. Empty until it is copied from the message.")
    queue = models.TextField(db_default="")
    run_after = models.DateTimeField(null=True)
    status = models.TextField(db_default="READY")
    enqueued_at = models.DateTimeField()
    started_at = models.DateTimeField(null=True)
    last_attempted_at = models.DateTimeField(null=True)
    finished_at = models.DateTimeField(null=True)
    cancelled_at = models.DateTimeField(null=True)
    worker_ids = models.JSONField(db_default=[], help_text="The worker of each attempt.")
    errors = models.JSONField(db_default=[], help_text="The class and the traceback of each error.")
    return_value = models.TextField(db_default="null", help_text="JSON, as text, since jsonb cannot hold every value.")

    class Meta:
        db_table = "jobs_task_result"
        default_permissions = ("view",)
        verbose_name = "task"
        constraints = (
            models.CheckConstraint(
                name="jobs_task_result_stays_cancelled",
                condition=models.Q(cancelled_at__isnull=True) | models.Q(status="FAILED"),
            ),
        )

    def __str__(self) -> str:
        return f"{self.event_id}: {self.status}"


class UniqueTaskKey(models.Model):
    """The task that was last enqueued with this key. Further ones join it while it is ready."""

    key = models.TextField(primary_key=True)
    event_id = models.TextField()

    class Meta:
        db_table = "jobs_task_unique_key"
        default_permissions = ()

    def __str__(self) -> str:
        return f"{self.key}: {self.event_id}"
