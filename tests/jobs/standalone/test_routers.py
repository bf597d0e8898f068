"""A project with several databases, whose router would move the queue, can migrate and test as the manual says."""

import re

import django
import pytest

from tests import ROOT
from tests.jobs.standalone.project import empty_database, new_project

pytestmark = pytest.mark.slow

SETTINGS = """
INSTALLED_APPS = ["shop", "jobs"]
MIDDLEWARE = []
ROOT_URLCONF = "shop.routes"
POSTGRES = {"ENGINE": "django.db.backends.postgresql"}
DATABASES = {
    "default": {**POSTGRES, "NAME": "routed"},
    "owner": {**POSTGRES, "NAME": "routed"},
    "warehouse": {**POSTGRES, "NAME": "routed_warehouse"},
    "cache": {"ENGINE": "django.db.backends.sqlite3", "NAME": BASE_DIR / "cache.sqlite3"},
}
DATABASE_ROUTERS = ["shop.routers.AwayFromDefault"]
TASKS = {"default": {"BACKEND": "jobs.tasks.backend.QueueBackend"}}
JOBS_QUEUE_ROUTES = "shop.routes"
"""
ROUTERS = """
class AwayFromDefault:
    def db_for_read(self, model, **hints):
        return "warehouse"

    db_for_write = db_for_read

    def allow_migrate(self, db, app_label, **hints):
        return db != "default"
"""
APP = """
from django.db import router

router.allow_migrate("default", "shop")  # Django reads its routers before the queue is loaded
"""
ROUTES = """
from jobs.subscriptions import Route
from shop.invoices import enqueue_invoices

ROUTES = [Route("invoices", "order.paid", enqueue_invoices)]
urlpatterns = []
"""
TESTS = """
from decimal import Decimal

from django.core import mail
from django.db import connections, transaction
from django.test import TransactionTestCase, override_settings
from jobs.messages import NewMessage
from jobs.models import Subscription
from jobs.outbox import publish
from jobs.testing import published, run_pending
from shop.invoices import send_invoice

class Invoices(TransactionTestCase):
    databases = {"default", "warehouse", "cache"}

    def test_the_task_gets_every_digit(self):
        amounts = [Decimal("19.90"), 40, Decimal("0.1234567890123456789")]
        with transaction.atomic():
            publish([NewMessage("order.paid", "a", {"email": "a@example.com", "amount": each}) for each in amounts])
        run_pending()
        self.assertCountEqual([email.subject for email in mail.outbox], [f"Invoice for ${each}" for each in amounts])
        with self.assertRaises(TypeError):
            send_invoice.enqueue(published("order.paid")[0].body)

    @override_settings(DATABASE_ROUTERS=["shop.routers.AwayFromDefault"])
    def test_only_the_default_database_is_used(self):
        self.assertTrue(Subscription.objects.exists())
        self.assertFalse(Subscription.objects.using("warehouse").exists())
        self.assertNotIn("jobs_subscription", connections["cache"].introspection.table_names())
"""
PUBLISH = """
from django.core.management import call_command
from django.db import transaction
from jobs.messages import NewMessage
from jobs.outbox import publish

call_command("check")
with transaction.atomic():
    publish([NewMessage("order.paid", "a", {})])
"""


def example_of_the_manual():
    (code,) = re.findall(
        r"```python\n# orders/invoices.py\n(.*?)```", (ROOT / "docs/queue/handlers.md").read_text(), re.S
    )
    return code.replace("django.tasks", "django_tasks") if django.VERSION < (6, 0) else code


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    extras = ["tasks"] if django.VERSION < (6, 0) else []
    with (
        new_project(tmp_path_factory.mktemp("routed"), database="routed", extras=extras) as made,
        empty_database("routed_warehouse"),
    ):
        made.write("shop/settings.py", SETTINGS)
        made.write("shop/routers.py", ROUTERS)
        made.write("shop/apps.py", APP)
        made.write("shop/routes.py", ROUTES)
        made.write("shop/invoices.py", example_of_the_manual())
        made.write("shop/tests.py", TESTS)
        yield made


@pytest.mark.expensive
def test_the_tests_of_the_project_find_the_queue_in_the_default_database(project):
    assert "Ran 2 tests" in project.manage("test", "--noinput")


@pytest.mark.expensive
def test_another_alias_can_create_the_tables_and_a_publisher_warns_until_the_routes_are_migrated(project):
    project.manage("migrate", "--database=owner")
    assert 'route.not_migrated routes="invoices' in project.manage("shell", "-c", PUBLISH)
    count = "from jobs.models import Delivery; print(Delivery.objects.filter(subscription__name='invoices').count())"
    assert project.manage("shell", "-c", count).split()[-1] == "1"
    project.manage("migrate")
    assert "route.not_migrated" not in project.manage("shell", "-c", PUBLISH)
