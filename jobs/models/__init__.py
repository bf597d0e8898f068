"""Defines the tables of the queue.

Code reads through these classes. Only the SQL in the `store.py` modules, `jobs/queue/` and `jobs/metrics/` writes.
"""

from jobs.models.dead_letters import AuditEntry, DeadLetter, DeadLetterCount, Redrive
from jobs.models.incidents import Incident, IncidentNotification
from jobs.models.metrics import Minute, Occurrence, PartitionCount, Sampler
from jobs.models.queue import (
    Breaker,
    Delivery,
    Journey,
    LoggedMessage,
    PastDelivery,
    ProcessedMessage,
    Subscription,
)
from jobs.models.schedule import JobLock, JobRun, Process, ScheduledJob
from jobs.models.tasks import TaskRecord, UniqueTaskKey

__all__ = [
    "AuditEntry",
    "Breaker",
    "DeadLetter",
    "DeadLetterCount",
    "Delivery",
    "Incident",
    "IncidentNotification",
    "JobLock",
    "JobRun",
    "Journey",
    "LoggedMessage",
    "Minute",
    "Occurrence",
    "PartitionCount",
    "PastDelivery",
    "Process",
    "ProcessedMessage",
    "Redrive",
    "Sampler",
    "ScheduledJob",
    "Subscription",
    "TaskRecord",
    "UniqueTaskKey",
]
