"""Describes the scheduled jobs for the operations page."""

from __future__ import annotations

from dataclasses import dataclass

from jobs.conf import settings
from jobs.incidents.alarms import Condition
from jobs.incidents.job_facts import read_job_facts
from jobs.incidents.rules import check_job
from jobs.incidents.snapshot import JobHeartbeat, MetricsSnapshot
from jobs.lib.time_format import span
from jobs.metrics.calculations import time_since
from jobs.scheduler.job import load_schedule

JOB_PROBLEMS = {"job-overdue": "late", "job-stuck": "stuck", "job-failed": "failed"}  # by alarm


@dataclass(frozen=True)
class JobItem:
    """A scheduled job. `problems` has words such as “failed”, and none if the job is healthy."""

    name: str
    problems: list[str]
    description: str


def list_jobs(snapshot: MetricsSnapshot) -> list[JobItem]:
    """Returns the jobs by name, with the problems that the monitor finds, even before it opens their incidents."""
    problems: dict[str, list[Condition]] = {}
    for facts in read_job_facts(load_schedule().values(), snapshot.now):
        problems[facts.name] = [each for each in check_job(facts, snapshot.now, settings) if each.alarm in JOB_PROBLEMS]
    return [_build_job(job, problems.get(job.job, []), snapshot) for job in snapshot.jobs]


def _build_job(job: JobHeartbeat, problems: list[Condition], snapshot: MetricsSnapshot) -> JobItem:
    words = [JOB_PROBLEMS[problem.alarm] for problem in problems]
    if job.paused_at:
        words.append("paused")
    reasons = [problem.summary for problem in problems if problem.alarm != "job-overdue"]  # the description has that
    return JobItem(job.job, words, " ".join([_describe_job(job, snapshot), *reasons]))


def _describe_job(job: JobHeartbeat, snapshot: MetricsSnapshot) -> str:
    age = time_since(job.ran_at or job.known_since, snapshot.counted_at)
    running = "Running. " if job.running_since else ""
    completed = f"Last completed {span(age)} ago." if job.ran_at else "Not completed yet."
    limit = f" The limit is {span(job.limit)}." if age > job.limit else ""
    return running + completed + limit
