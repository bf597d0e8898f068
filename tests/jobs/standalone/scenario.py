"""Uses the queue as an operator would. test_new_project.py runs this file inside its project."""

import os
import re
import signal
import sys
import uuid
from datetime import timedelta
from io import StringIO

import django

# What Windows lacks. The standard library and psycopg have been imported with these names.
import psycopg  # noqa: F401

for module, names in {
    os: "fork register_at_fork setsid killpg WNOHANG getuid geteuid",
    signal: "SIGQUIT SIGKILL SIGCHLD SIGALRM SIGHUP pthread_sigmask alarm setitimer",
}.items():
    for name in names.split():
        delattr(module, name)
sys.modules.update(fcntl=None, resource=None, pwd=None)
django.setup()

from django.apps import apps  # noqa: E402
from django.conf import settings  # noqa: E402
from django.core import mail  # noqa: E402
from django.core.management import CommandError, call_command  # noqa: E402
from django.db import connection, transaction  # noqa: E402
from django.test import Client  # noqa: E402
from django.test.utils import setup_test_environment  # noqa: E402
from shop import routes  # noqa: E402

from jobs.incidents import monitor, notifications  # noqa: E402
from jobs.lib.database import execute, fetch_value, now  # noqa: E402
from jobs.lib.database.process_connections import as_queue_process  # noqa: E402
from jobs.messages import NewMessage  # noqa: E402
from jobs.models import DeadLetter  # noqa: E402
from jobs.outbox import publish  # noqa: E402
from jobs.scheduler.job import load_schedule  # noqa: E402

ORDER = uuid.UUID(int=7)
TOKEN = {"Authorization": "Bearer letmein"}


def command(*arguments):
    call_command(*arguments, stdout=(out := StringIO()))
    return out.getvalue()


def work_until(condition):
    while not condition():
        command("run_worker", "--until-empty")


def make_dead_letters():
    routes.is_broken = True
    with transaction.atomic():
        publish([NewMessage("order.paid", f"order-{number}", {"order": ORDER}) for number in range(3)])
    command("run_worker", "--until-empty")
    assert DeadLetter.objects.filter(decision="").count() == 3
    routes.is_broken = False
    routes.sent.clear()


def alarm_email():
    monitor.evaluate(now() + timedelta(minutes=20))
    notifications.send_pending(now())
    (email,) = [each for each in mail.outbox if "3 dead letters" in each.body]
    assert email.to == ["ops@example.com"]
    return email.body


def prepares_statements():
    """Asks the worker's own connection, which is closed when the command ends."""
    with as_queue_process():
        command("run_worker", "--until-empty")
        return fetch_value("SELECT count(*) FROM pg_prepared_statements") > 0


def use_the_admin():
    client = Client()
    user = apps.get_model(settings.AUTH_USER_MODEL).objects.create(handle="alice")
    client.force_login(user)
    make_dead_letters()
    links = re.findall(r"http://127.0.0.1:8000(\S+)", alarm_email())
    assert any("/runbooks/" in link for link in links)
    assert {client.get(link).status_code for link in links} == {200}
    for link in set(re.findall(r'href="(/admin/jobs/[^"]+)"', client.get("/admin/").text)):
        assert client.get(link, follow=True).status_code == 200, link
    operations = client.get("/admin/jobs/subscription/operations/").text
    assert "Dead letters from receipts still need a decision" in operations
    assert "3 dead letters need a decision now." in operations

    first = DeadLetter.objects.earliest("pk")
    page = client.get("/admin/jobs/deadletter/letters/").text
    assert f'name="letter" value="{first.pk}"' in page
    assert f"{first.dead_lettered_at:%Y-%m-%d %H:%M} UTC" in page
    decision = {"subscription": "receipts", "confirm": "1", "note": "fixed", "rate_per_second": 50, "stop_share": 0.1}
    progress = client.post("/admin/jobs/deadletter/decide/redrive/", decision).url
    work_until(lambda: len(routes.sent) == 3)
    assert "alice: fixed" in client.get(progress).text

    url = "/admin/jobs/subscription/metrics/"
    assert 'subscription="receipts"' in client.get(url).text
    assert 'subscription="receipts"' in Client().get(url, headers=TOKEN).text
    assert Client().get(url, headers={"Authorization": "Bearer wrong"}).status_code == 401
    assert Client().get(url).status_code == 302


def do_without_the_admin():
    make_dead_letters()
    body = alarm_email()
    assert "manage.py dead_letters" in body
    assert "/admin/" not in body
    command("dead_letters", "redrive", "--subscription=receipts", "--by=bob", "--note=fixed")
    work_until(lambda: DeadLetter.objects.filter(outcome="applied").count() == 3)
    assert routes.sent == [str(ORDER)] * 3
    assert 'subscription="receipts"' in Client().get("/metrics", headers=TOKEN).text
    assert Client().get("/metrics").status_code == 401

    assert prepares_statements()
    execute("UPDATE processed_messages SET processed_at = now() - interval '8 days'")
    execute("UPDATE jobs_deadletter SET dead_lettered_at = now() - interval '16 days'")
    execute("UPDATE jobs_deadletter SET decided_at = now() - interval '15 days'")
    for job in load_schedule():
        command("run_job", job)
    assert (fetch_value("SELECT count(*) FROM processed_messages"), DeadLetter.objects.count()) == (0, 0)
    assert routes.sent[-1] == "report"


setup_test_environment()
command("check")
command("migrate")
command("makemigrations", "--check", "--dry-run")
command("migrate", "--database=archive")
execute("SELECT setval(pg_get_serial_sequence('jobs_deadletter', 'id'), 5000)")
use_the_admin() if apps.is_installed("django.contrib.admin") else do_without_the_admin()
assert not hasattr(settings, "SITE_URL"), "the queue's defaults stay out of the project's settings"
try:
    command("run_worker")
except CommandError as error:
    print(error)
connection.close()
