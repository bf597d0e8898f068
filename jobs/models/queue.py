"""Defines subscriptions, the message log, deliveries and the ledger.

jobs_message         the log: append-only, with a partition for each month, so that retention drops whole tables
jobs_delivery        one row for each message and subscription, deleted on ack; small and frequently updated
jobs_partition       one row for each partition, which a batch locks; it has no model
processed_messages   the ledger: which consumer has applied which event
"""

from django.db import models
from django.db.models.functions import Now


class Subscription(models.Model):
    """The queue of one consumer for one or more message types. Declared as a Route.

    `message_types`, `ordered` and `salt` follow the code. Operators change the other settings with
    `manage.py subscriptions`; they take effect within two polls, without a restart.
    """

    id = models.SmallAutoField(primary_key=True)
    name = models.CharField(max_length=80, unique=True)
    message_types = models.JSONField(help_text="The message types that it receives.")
    ordered = models.BooleanField(
        help_text="Whether messages with the same key are processed in the order of publication."
    )
    salt = models.PositiveSmallIntegerField(
        default=1, help_text="The number of parts into which each key is split. 1 keeps the order."
    )
    partitions = models.PositiveSmallIntegerField()
    paused_at = models.DateTimeField(null=True, blank=True)
    batch = models.PositiveSmallIntegerField(
        null=True, blank=True, help_text="Messages per batch. Empty uses the route's value."
    )
    concurrency = models.PositiveSmallIntegerField(
        null=True, blank=True, help_text="How many partitions or external calls one worker handles at once."
    )
    rate_per_second = models.FloatField(null=True, blank=True, help_text="The limit for all workers together.")
    created_at = models.DateTimeField(db_default=Now())

    class Meta:
        db_table = "jobs_subscription"
        ordering = ("name",)
        constraints = (
            models.CheckConstraint(name="jobs_subscription_partitions", condition=models.Q(partitions__gte=1)),
            models.CheckConstraint(name="jobs_subscription_salt", condition=models.Q(salt__gte=1)),
            models.CheckConstraint(
                name="jobs_subscription_limits",
                condition=(models.Q(batch__isnull=True) | models.Q(batch__gte=1))
                & (models.Q(concurrency__isnull=True) | models.Q(concurrency__gte=1))
                & (models.Q(rate_per_second__isnull=True) | models.Q(rate_per_second__gt=0)),
            ),
        )

    def __str__(self) -> str:
        return self.name


class Breaker(models.Model):
    """The circuit breaker of an external service. jobs/worker/external/circuit_breaker.py changes it."""

    name = models.CharField(max_length=80, primary_key=True)
    failed = models.PositiveIntegerField(default=0, db_default=0)
    succeeded = models.PositiveIntegerField(default=0, db_default=0)
    last_failed_at = models.DateTimeField(null=True)
    opened_at = models.DateTimeField(
        null=True, help_text="Since when the circuit breaker is open. Empty if it is closed."
    )
    probe_at = models.DateTimeField("next test at", null=True, help_text="When the next test request is sent.")
    probe_token = models.BigIntegerField(null=True)
    probe_until = models.DateTimeField(null=True)
    level = models.PositiveSmallIntegerField(default=0, db_default=0)
    reason = models.TextField(blank=True, default="", db_default="", help_text="The last error.")

    class Meta:
        db_table = "jobs_breaker"
        verbose_name = "circuit breaker"
        ordering = ("name",)
        constraints = (
            models.CheckConstraint(
                name="jobs_breaker_open_is_tried",
                condition=models.Q(opened_at__isnull=True) ^ models.Q(probe_at__isnull=False),
            ),
            models.CheckConstraint(
                name="jobs_breaker_probe_ends",
                condition=models.Q(probe_token__isnull=True, probe_until__isnull=True)
                | models.Q(probe_token__isnull=False, probe_until__isnull=False, opened_at__isnull=False),
            ),
        )

    def __str__(self) -> str:
        return self.name


class LoggedMessage(models.Model):
    """An event or command. Messages with the same `key` are handled in order.

    The table is partitioned by `published_at`, which must therefore be part of the primary key. A migration creates
    it with SQL. No table has a foreign key to it, because partitions are dropped.
    """

    pk = models.CompositePrimaryKey("published_at", "id")
    id = models.BigIntegerField()
    published_at = models.DateTimeField()
    event_id = models.TextField()
    type = models.TextField()
    key = models.TextField()
    body = models.JSONField()
    attributes = models.JSONField()

    class Meta:
        managed = False
        db_table = "jobs_message"

    def __str__(self) -> str:
        return self.event_id


class Delivery(models.Model):
    """A message in the queue of a subscription.

    available  `visible_at` has passed
    in-flight  deleted in an open transaction; for external side effects: leased, with `visible_at` in the future
    waiting    for a retry or a delay: not leased, with `visible_at` in the future
    parked     due, but `waits_for_key`: another call with its key is running
    suspect    leased, but `visible_at` has passed: its worker died

    Deliveries are taken in the order of their ids. Claims do not see `delayed` ones (jobs/queue/delays.py).
    """

    pk = models.CompositePrimaryKey("subscription", "part", "id")
    subscription = models.ForeignKey(Subscription, on_delete=models.DO_NOTHING, db_constraint=False, db_index=False)
    part = models.SmallIntegerField()
    id = models.BigIntegerField()
    message_id = models.BigIntegerField()
    published_at = models.DateTimeField()
    event_id = models.TextField()
    key = models.TextField()
    visible_at = models.DateTimeField()
    receive_count = models.SmallIntegerField()
    lease_token = models.BigIntegerField(null=True)
    first_received_at = models.DateTimeField(null=True)
    failures = models.JSONField(null=True)
    delayed = models.BooleanField(db_default=False)
    priority = models.SmallIntegerField(null=True, help_text="Only tasks have one.")
    waits_for_key = models.BooleanField(null=True)  # see jobs/queue/parking.py
    due_at = models.DateTimeField(null=True)  # what `visible_at` was before the last lease

    class Meta:
        managed = False
        db_table = "jobs_delivery"

    def __str__(self) -> str:
        return f"{self.event_id} for {self.subscription_id}"


class PastDelivery(models.Model):
    """A finished delivery that took more than one attempt, or suppressed because the ledger had its event already.

    Kept as long as the ledger, for the history of the event.
    """

    id = models.BigAutoField(primary_key=True)
    subscription_name = models.CharField(max_length=80)
    event_id = models.TextField()
    settled_at = models.DateTimeField()
    suppressed = models.BooleanField(help_text="Skipped, because the event had been processed before.")
    receive_count = models.SmallIntegerField()
    first_received_at = models.DateTimeField(null=True)
    failures = models.JSONField(help_text="Each failed attempt: time, worker, error class and reason.")

    class Meta:
        db_table = "jobs_past_delivery"
        indexes = (
            models.Index(name="jobs_past_delivery_event", fields=["event_id"]),
            models.Index(name="jobs_past_delivery_age", fields=["settled_at"]),
        )

    def __str__(self) -> str:
        return f"{self.event_id} for {self.subscription_name}"


class ProcessedMessage(models.Model):
    """An entry of the ledger: this consumer has applied this event."""

    pk = models.CompositePrimaryKey("consumer_name", "event_id")
    consumer_name = models.TextField()
    event_id = models.TextField()
    processed_at = models.DateTimeField()

    class Meta:
        managed = False
        db_table = "processed_messages"

    def __str__(self) -> str:
        return f"{self.consumer_name} {self.event_id}"


class NoRowsManager(models.Manager["Journey"]):
    """Answers code that reads all models, such as `dumpdata`, without asking the database."""

    def get_queryset(self) -> models.QuerySet["Journey"]:
        return super().get_queryset().none()


class Journey(models.Model):
    """The history of an event. It has no table: the admin page and the permission “can view journey” need a model."""

    TABLELESS = True

    event_id = models.TextField(primary_key=True)

    objects = NoRowsManager()

    class Meta:
        managed = False
        base_manager_name = "objects"  # for `dumpdata --all`
        default_permissions = ("view",)
        verbose_name = verbose_name_plural = "event history"

    def __str__(self) -> str:
        return self.event_id
