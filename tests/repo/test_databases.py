"""The tests' databases have the declared routes and scheduled jobs, whatever was edited or has run before."""

from dataclasses import replace

import pytest
from django.contrib.contenttypes.models import ContentType

from jobs.lib.database import execute, fetch_value
from pricing.models import Wine
from tests.helpers import clean, databases, declarations
from winecellar.routes import ROUTES
from winecellar.schedule import SCHEDULE

EDITED_SETTINGS = """
from winecellar.settings import *

QUEUE_ROUTES = "edited_routes"
"""
EDITED_ROUTES = """
from dataclasses import replace
from winecellar.routes import ROUTES

ROUTES = [replace(ROUTES[0], message_types=[*ROUTES[0].message_types, "wine.tasted"]), *ROUTES[1:]]
"""


@pytest.mark.parametrize(
    "change", [{"name": "other"}, {"message_types": "wine.tasted"}, {"ordered": True}, {"salt": 7}, {"partitions": 7}]
)
def test_each_stored_option_of_a_route_is_described(change, monkeypatch):
    route = replace(ROUTES[0], ordered=False)
    monkeypatch.setattr("winecellar.routes.ROUTES", [route])
    before = declarations.describe()
    monkeypatch.setattr("winecellar.routes.ROUTES", [replace(route, **change)])
    assert declarations.describe() != before


@pytest.mark.parametrize("change", [{"name": "other"}, {"cron": "1 2 3 4 *"}, {"zone": "Asia/Tokyo"}])
def test_each_stored_option_of_a_job_is_described(change, monkeypatch):
    before = declarations.describe()
    monkeypatch.setattr("winecellar.schedule.SCHEDULE", [replace(SCHEDULE[0], **change), *SCHEDULE[1:]])
    assert declarations.describe() != before


@pytest.mark.slow
def test_a_route_that_is_edited_in_any_file_needs_another_database(tmp_path, monkeypatch):
    current = databases.migrated()
    (tmp_path / "edited_settings.py").write_text(EDITED_SETTINGS)
    (tmp_path / "edited_routes.py").write_text(EDITED_ROUTES)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "edited_settings")
    assert databases.digest() not in current


@pytest.mark.slow
def test_a_test_with_routes_of_its_own_keeps_the_database_that_other_processes_copy(settings):
    current = databases.migrated()
    settings.QUEUE_ROUTES = "tests.helpers.jobs.routes"
    assert databases.digest() in current


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("work_of_a_test", ["SELECT 1", "DELETE FROM jobs_partition WHERE part = 0"])
def test_an_emptied_database_has_the_rows_that_batches_lock(work_of_a_test):
    clean.empty_database()
    execute(work_of_a_test)
    clean.empty_database()
    partitions = fetch_value("SELECT sum(partitions) FROM jobs_subscription")
    assert fetch_value("SELECT count(*) FROM jobs_partition") == partitions


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_each_database_gives_its_own_ids_of_content_types():
    own_id = ContentType.objects.get_for_model(Wine).pk
    databases.create("other_content_types")
    with databases.connected_to("other_content_types"):
        execute("DELETE FROM auth_permission")
        execute("UPDATE django_content_type SET id = -id")
        assert ContentType.objects.get_for_model(Wine).pk == -own_id
    databases.drop("other_content_types")
    assert ContentType.objects.get_for_model(Wine).pk == own_id
