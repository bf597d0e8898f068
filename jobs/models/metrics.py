"""Defines the small tables of metrics. Only jobs/metrics/ writes them. Rows are kept for settings.METRICS_RETENTION.

jobs_census       the state of each partition at the last count
jobs_sampler      one row: the time and duration of the last count
jobs_minute       throughput and depth for each minute and partition
jobs_occurrence   other counters by name for each minute: ages of applied messages, errors, message types
"""

from __future__ import annotations

from django.db import models


class PartitionCount(models.Model):
    """A partition at the last count. Times are null if no delivery has them."""

    pk = models.CompositePrimaryKey("subscription_id", "part")
    subscription_id = models.SmallIntegerField()
    part = models.SmallIntegerField()
    depth = models.BigIntegerField(help_text="All messages that are not acknowledged.")
    in_flight = models.BigIntegerField()
    suspect = models.BigIntegerField(help_text="Received by a worker that stopped responding.")
    retrying = models.BigIntegerField(help_text="Failed before and waiting for a retry.")
    delayed = models.BigIntegerField(help_text="Not received yet, because their time has not come.")
    unreceived = models.BigIntegerField(help_text="Available, and not received yet.")
    most_receives = models.SmallIntegerField()
    oldest = models.DateTimeField(null=True, help_text="When the oldest message was published.")
    oldest_unreceived = models.DateTimeField(null=True)
    due = models.DateTimeField(null=True, help_text="Since when the longest-waiting message has been available.")

    class Meta:
        db_table = "jobs_census"

    def __str__(self) -> str:
        return f"{self.subscription_id}/{self.part}: {self.depth}"


class Sampler(models.Model):
    """The time of the last count, and up to when arrivals are counted from the log. Has one row."""

    id = models.SmallIntegerField(primary_key=True)
    counted_at = models.DateTimeField()
    took = models.DurationField()
    arrivals_until = models.DateTimeField()

    class Meta:
        db_table = "jobs_sampler"
        constraints = (models.CheckConstraint(name="jobs_sampler_one", condition=models.Q(id=1)),)

    def __str__(self) -> str:
        return f"counted {self.counted_at}"


class Minute(models.Model):
    """A partition in one minute. Workers and the sampler add to its counts; the depth is the last of the minute.

    That depth leaves out delayed messages.
    """

    pk = models.CompositePrimaryKey("minute", "subscription_id", "part")
    minute = models.DateTimeField()
    subscription_id = models.SmallIntegerField()
    part = models.SmallIntegerField()
    arrived = models.BigIntegerField(db_default=0)
    received = models.BigIntegerField(db_default=0)
    acked = models.BigIntegerField(db_default=0)
    retried = models.BigIntegerField(db_default=0)
    dead_lettered = models.BigIntegerField(db_default=0, db_column="buried")
    depth = models.BigIntegerField(null=True, help_text="Null if the monitor did not run in this minute.")
    due_seconds = models.FloatField(null=True, help_text="The longest waiting time in seconds.")

    class Meta:
        db_table = "jobs_minute"

    def __str__(self) -> str:
        return f"{self.minute} {self.subscription_id}/{self.part}"


class Occurrence(models.Model):
    """How often something happened in a minute. The subscription is 0 if it is not about one."""

    pk = models.CompositePrimaryKey("kind", "minute", "subscription_id", "name")
    kind = models.CharField(max_length=20)
    minute = models.DateTimeField()
    subscription_id = models.SmallIntegerField()
    name = models.TextField()
    count = models.BigIntegerField()

    class Meta:
        db_table = "jobs_occurrence"

    def __str__(self) -> str:
        return f"{self.kind} {self.name}: {self.count}"
