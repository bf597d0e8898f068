"""Decides what is wrong with jobs, processes, dead letters, providers, queue and database. Pure; imports no Django.

Each check turns facts into conditions that should not hold. `next_step` turns a condition's start and end into an
incident's life. Thresholds are the settings', which callers pass in. The queue's are shares of the promised time, and
each partition is checked by itself, so that idle ones cannot hide a late one. No check looks at a depth alone, which
says nothing without a rate.
"""

from jobs.downtime.periods import Downtimes
from jobs.incidents.rules.causes import find_cause, group_conditions
from jobs.incidents.rules.database import check_database, describe_outage
from jobs.incidents.rules.dead_letters import WaitingDeadLetters, check_dead_letters
from jobs.incidents.rules.dead_workers import find_unreplaced
from jobs.incidents.rules.lifecycle import IncidentStep, next_step
from jobs.incidents.rules.processes import WORKER_SILENT_AFTER, check_coverage, check_processes, describe_downtime
from jobs.incidents.rules.providers import RejectedMessages, check_breakers
from jobs.incidents.rules.queue import check_arrivals, check_queue, check_routes, check_unsubscribed_types
from jobs.incidents.rules.schedule import CLOCK_TOLERANCE, JobFacts, RunFacts, check_clock, check_job

__all__ = [
    "CLOCK_TOLERANCE",
    "WORKER_SILENT_AFTER",
    "Downtimes",
    "IncidentStep",
    "JobFacts",
    "RejectedMessages",
    "RunFacts",
    "WaitingDeadLetters",
    "check_arrivals",
    "check_breakers",
    "check_clock",
    "check_coverage",
    "check_database",
    "check_dead_letters",
    "check_job",
    "check_processes",
    "check_queue",
    "check_routes",
    "check_unsubscribed_types",
    "describe_downtime",
    "describe_outage",
    "find_cause",
    "find_unreplaced",
    "group_conditions",
    "next_step",
]
