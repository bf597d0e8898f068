"""Alarms, runbooks and the monitoring files name only what there is."""

import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from django.core.management import get_commands, load_command_class

from jobs import default_settings
from jobs.incidents import monitor, prometheus, runbook_pages
from jobs.incidents.runbooks import all_alarms, runbook_path, runbook_text
from jobs.incidents.snapshot import DEAD_LETTER_AGES, JobHeartbeat, MetricsSnapshot
from jobs.management.commands.prometheus_rules import render
from jobs.metrics.calculations import ArrivalHistory
from jobs.metrics.postgres import ReplicaLag, Server, TableStatistics, VacuumBlocker
from jobs.models import Breaker, Incident, Process
from tests import ROOT
from tests.helpers.jobs.metrics.examples import MINUTE, NOW, of, partition

PAGES = sorted([*ROOT.glob("docs/runbooks/*.md"), *ROOT.glob("jobs/runbooks/*.md")])
MONITORING = ROOT / "docs" / "monitoring"
ALARMS = [alarm for check in monitor.health_checks() for alarm in check.alarms]


@pytest.mark.parametrize("alarm", ALARMS)
def test_every_alarm_has_a_runbook_that_names_it(alarm: str) -> None:
    assert (ROOT / runbook_path(alarm)).exists(), "Write this runbook."
    assert f"`{alarm}`" in runbook_text(alarm), "Name the alarm in its runbook, in backticks."


@pytest.mark.parametrize("alarm", ALARMS)
def test_an_alarm_links_a_section_that_its_runbook_has(alarm: str) -> None:
    name, _, section = all_alarms()[alarm].runbook.partition("#")
    assert not section or f'<h2 id="{section}">' in runbook_pages.render(name).html


def test_the_manual_lists_every_runbook() -> None:
    listed = re.findall(r"([\w-]+)\.md\) \|", (ROOT / "docs/runbooks/README.md").read_text())
    assert set(listed) == set(runbook_pages.list_titles()), "Give each runbook a row in docs/runbooks/README.md."


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_every_command_and_page_in_a_runbook_exists(page: Path) -> None:
    text = page.read_text()
    known = get_commands()
    for name, rest in re.findall(r"manage\.py ([a-z_]+)((?: +[^\s`|;]+)*)", text):
        assert name in known, f"manage.py {name}"
        if name in ("subscriptions", "incidents", "dead_letters"):
            parser = load_command_class(known[name], name).create_parser("manage.py", name)
            (actions,) = [action.choices for action in parser._actions if isinstance(action.choices, dict)]
            word = next(iter(rest.split()), "")
            if word and not word.startswith(("#", "(", ",", "…")):
                assert word.strip(".,)") in actions, f"manage.py {name}{rest}"
    for linked in re.findall(r"\]\(([\w-]+\.md)\)", text):
        assert (page.parent / linked).exists(), linked


def a_full_reading() -> MetricsSnapshot:
    """One of everything, so that each metric has a sample."""
    held = partition(0, depth=1, waits=MINUTE)
    s = of(held, partition(1))
    s = s.__class__(**{
        **s.__dict__, "paused_at": NOW, "latencies": {3: 1}, "errors": {"E": 1}, "unknown_types": {"t": 1},
        "task_attempts": {"succeeded": {"t": 1}},
        "arrivals": ArrivalHistory(NOW, MINUTE, 1), "dead_letters": (1,) * len(DEAD_LETTER_AGES),
        "partitions": [p.__class__(p.sample, p.counts.__class__(1, 1, 1), p.minutes, p.now) for p in s.partitions],
    })  # fmt: skip
    batch = {"subscription": "s", "part": 0, "messages": 1, "seconds": 1.0}
    facts = {"memory_bytes": 1, "quiet_seconds": 0.5, "batches": [batch]}
    server = Server(
        VacuumBlocker("session", 7, "", "active", MINUTE, 1, "SELECT ?"), [TableStatistics("t", 1, 1)], 0.0, 1, 100, 0,
        [ReplicaLag("r", 0.0, 0)],
    )  # fmt: skip
    late = Incident(alarm="queue-late", subject="s", title="s is late", severity="page", opened_at=NOW)
    return MetricsSnapshot(
        now=NOW, counted_at=NOW, is_sampled=True, subscriptions=[s], unsubscribed={"t": 1},
        processes=[Process(kind="worker", owner="h:1", started_at=NOW, beat_at=NOW, facts=facts)],
        jobs=[JobHeartbeat("j", NOW, NOW, MINUTE, NOW, None)],
        open_breakers=[Breaker(name="mail", opened_at=NOW)], incidents=[late], server=server,
    )  # fmt: skip


@pytest.fixture(scope="module")
def exported() -> set[str]:
    return set(re.findall(r"^(jobs_\w+)", prometheus.render_metrics(a_full_reading()).decode(), re.MULTILINE))


def expressions() -> dict[str, str]:
    board = json.loads((MONITORING / "dashboard.json").read_text())
    rules = yaml.safe_load((MONITORING / "alerts.yml").read_text())
    found = {f"{p['title']} {t['refId']}": t["expr"] for p in board["panels"] for t in p["targets"]}
    return found | {r["alert"]: r["expr"] for group in rules["groups"] for r in group["rules"]}


def test_dashboard_and_rules_ask_only_for_metrics_that_are_exported_and_the_dashboard_shows_all(
    exported: set[str],
) -> None:
    asked = {name: set(re.findall(r"\bjobs_\w+", text)) for name, text in expressions().items()}
    assert {name: names - exported for name, names in asked.items() if names - exported} == {}
    never = exported - set().union(*asked.values())
    assert never == set(), "Give each metric a panel in docs/monitoring/dashboard.json."


def test_every_exported_metric_has_a_sample_in_the_full_reading() -> None:
    text = prometheus.render_metrics(a_full_reading()).decode()
    families = set(re.findall(r"^# TYPE (\w+) ", text, re.MULTILINE))
    sampled = set(re.findall(r"^(jobs_\w+)[{ ]", text, re.MULTILINE))
    assert families == sampled, "Give each metric a value in `a_full_reading`."


def test_the_rules_are_those_that_the_list_of_alarms_generates() -> None:
    assert (MONITORING / "alerts.yml").read_text() == render(), (
        "docs/monitoring/alerts.yml is outdated. Write it again with `manage.py prometheus_rules`."
    )


def test_the_rules_runbooks_exist_and_their_labels_are_known() -> None:
    rules: Any = yaml.safe_load((MONITORING / "alerts.yml").read_text())
    for rule in (rule for group in rules["groups"] for rule in group["rules"]):
        assert (ROOT / rule["annotations"]["runbook"]).exists(), rule["alert"]
        assert rule["labels"]["severity"] in {"warn", "page"}


def test_the_rules_of_a_project_without_runbooks_name_those_of_the_queue(settings):
    settings.RUNBOOKS = None
    folders = set(re.findall(r"runbook: (.*)/", render()))
    assert folders == {"jobs/runbooks"}


def find_promtool() -> str:
    unpacked = ROOT / "var/promtool/usr/bin"  # by .ci/install
    found = shutil.which("promtool") or shutil.which("promtool", path=unpacked)
    return found or pytest.skip("promtool is not installed (Debian: prometheus)")


def test_prometheus_itself_takes_the_rules() -> None:
    promtool = find_promtool()
    done = subprocess.run(
        [promtool, "check", "rules", MONITORING / "alerts.yml"], capture_output=True, text=True, timeout=60, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_prometheus_itself_reads_what_is_exported() -> None:
    promtool = find_promtool()
    done = subprocess.run(
        [promtool, "check", "metrics"],
        input=prometheus.render_metrics(a_full_reading()),
        capture_output=True,
        timeout=60,
        check=False,
    )
    assert b"error" not in done.stderr.lower(), done.stderr


def test_prometheus_waits_as_long_as_the_monitor() -> None:
    """One list, one delay: a rule repeats the monitor's open incident, and waits for nothing else."""
    rules = yaml.safe_load((MONITORING / "alerts.yml").read_text())
    outside, incidents = (group["rules"] for group in rules["groups"])
    asked = {name for rule in incidents for name in re.findall(r'alarm="([\w-]+)"', rule["expr"])}
    assert asked == set(all_alarms()) - {"watchman-silent", "database-away"}
    assert [rule["alert"] for rule in incidents if "for" in rule] == []
    silent = next(rule for rule in outside if rule["alert"] == "WatchmanSilent")
    assert silent["for"] == f"{default_settings.PROCESS_SILENT_AFTER.total_seconds():.0f}s"


def test_every_rule_can_be_evaluated_for_two_web_hosts_and_an_incident_is_one_alert(tmp_path: Path) -> None:
    """As Prometheus stores them: it sets the labels `job` and `instance` itself."""
    samples = re.findall(
        r"^(jobs_\w+)(?:{(.*)})? (\S+)$", prometheus.render_metrics(a_full_reading()).decode(), re.MULTILINE
    )
    series = []
    for name, labels, value in samples:
        assert not re.search(r"\b(job|instance)=", labels), name
        for host in ("a", "b"):
            own = ",".join(filter(None, [labels, f'job="winecellar",instance="{host}"']))
            series.append({"series": f"{name}{{{own}}}", "values": f"{'9999' if 'Inf' in value else value}x10"})
    labels = {"severity": "page", "alarm": "queue-late", "subject": "s", "title": "s is late"}
    late = {"eval_time": "0m", "alertname": "QueueLate", "exp_alerts": [{"exp_labels": labels}]}
    run_promtool(tmp_path, series, [late, {"eval_time": "5m", "alertname": "QueueBehind", "exp_alerts": []}])


def test_prometheus_notices_a_silent_monitor_which_cannot_say_so(tmp_path: Path) -> None:
    """After three minutes its last sign of life is no longer exported, and the alert goes on waiting."""
    labels = 'kind="watchman",owner="h:1",job="winecellar",instance="a"'
    series = [{"series": f"jobs_process_last_sign_seconds{{{labels}}}", "values": "0 60 120 180 stale _x10"}]
    fired = [{"exp_labels": {"severity": "page"}}]
    run_promtool(
        tmp_path,
        series,
        [{"eval_time": time, "alertname": "WatchmanSilent", "exp_alerts": alerts}
         for time, alerts in (("4m", []), ("5m", fired), ("9m", fired))],
    )  # fmt: skip


def run_promtool(folder: Path, series: list[dict[str, str]], expected: list[dict[str, Any]]) -> None:
    """Evaluates the rules as Prometheus does, and compares the alerts."""
    promtool = find_promtool()
    rules = yaml.safe_load((MONITORING / "alerts.yml").read_text())
    for rule in (rule for group in rules["groups"] for rule in group["rules"]):
        del rule["annotations"]
    test = {"interval": "1m", "input_series": series, "alert_rule_test": expected}
    (folder / "rules.yml").write_text(yaml.safe_dump(rules))
    (folder / "test.yml").write_text(yaml.safe_dump({"rule_files": ["rules.yml"], "tests": [test]}))
    done = subprocess.run(
        [promtool, "test", "rules", folder / "test.yml"], capture_output=True, text=True, timeout=60, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_an_alarm_that_only_another_version_has_leads_to_the_runbook_of_deploying():
    assert runbook_path("an-alarm-of-a-newer-version") == "docs/runbooks/deploy.md"
