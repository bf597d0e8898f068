"""Generates the alert rules for Prometheus, docs/monitoring/alerts.yml, from the list of alarms.

The rules repeat the monitor's incidents, so both report the same problems at the same time, with one alert for each
cause. Only outages of the monitor and the site have their own rules. After changing an alarm, run:
`manage.py prometheus_rules > docs/monitoring/alerts.yml`
"""

from __future__ import annotations

from typing import Any

from django.core.management.base import BaseCommand

from jobs.conf import settings
from jobs.downtime import DATABASE_UNAVAILABLE
from jobs.incidents.runbooks import all_alarms, runbook_path

HEADER = """\
# Generated from the list of alarms by `manage.py prometheus_rules`. Do not edit it.
#
# Alert rules over /metrics for sites that use Prometheus. Most of them repeat the open incidents of the monitor
# (`manage.py run_watchman`): one alert for each cause, after the same time. The first group notices when the site or
# the monitor itself is down. Every web host exports the same metrics, so each expression takes one value, whatever the
# number of hosts.
groups:
"""
OUTSIDE = """\
  - name: {project}-outside
    rules:
      - alert: {title}Away
        expr: 'up{{job="{project}"}} == 0'
        for: 2m
        labels: {{severity: page}}
        annotations:
          summary: '/metrics does not answer. The web server or the database is down.'
          runbook: {away_runbook}
      - alert: WatchmanSilent
        expr: '{silent}'
        for: {opens_after:.0f}s
        labels: {{severity: page}}
        annotations:
          summary: 'No monitor is running. Prometheus repeats what it found last.'
          runbook: {silent_runbook}

  - name: {project}-incidents
    rules:
"""
# A process that is silent for longer is no longer exported. Without labels, both parts are one alert.
SILENT = (
    'min(jobs_process_last_sign_seconds{{kind="watchman"}}) > {limit:.0f}'
    ' or max(absent(jobs_process_last_sign_seconds{{kind="watchman"}}))'
)
RULE = """\
      - alert: {name}
        expr: 'max without (instance, job) (jobs_incident_open_seconds{{alarm="{alarm}"}})'
        labels: {{severity: {severity}}}
        annotations:
          summary: '{{{{ $labels.title }}}}'
          runbook: {runbook}
"""
RULE_NAMES = {"subscription-suspended": "SubscriptionPaused"}  # the others are named after their alarms
# WatchmanSilent notices the first. No metrics are exported during the second: the first rule notices it.
OUTSIDE_ALARMS = {"watchman-silent", DATABASE_UNAVAILABLE}


class Command(BaseCommand):
    help = "Print alert rules for Prometheus, with one rule for each alarm."

    def handle(self, **_: Any) -> None:
        self.stdout.write(render(), ending="")


def render() -> str:
    """Returns the file's text with the delays of the current settings."""
    opens_after = settings.PROCESS_SILENT_AFTER.total_seconds()
    outside = OUTSIDE.format(
        project=settings.PROJECT_NAME,
        title=settings.PROJECT_NAME.title(),
        silent=SILENT.format(limit=opens_after / 3),
        opens_after=opens_after,
        away_runbook=runbook_path(DATABASE_UNAVAILABLE),
        silent_runbook=runbook_path("watchman-silent"),
    )
    rules = [
        RULE.format(
            name=RULE_NAMES.get(name, name.title().replace("-", "")),
            alarm=name,
            severity=alarm.severity,
            runbook=runbook_path(name),
        )
        for name, alarm in all_alarms().items()
        if name not in OUTSIDE_ALARMS
    ]
    return HEADER + outside + "".join(rules)
