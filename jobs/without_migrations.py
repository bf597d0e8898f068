"""Creates the app's tables if its migrations are turned off, as by `pytest --no-migrations`.

Django would create them from the models, which cannot describe the log's partitions, the sequences and the functions.
It leaves out tables that exist, so `apps.py` calls this before `migrate`.
"""

import pkgutil
from importlib import import_module

from django.db import connection
from django.db.migrations.state import ProjectState

from jobs import migrations
from jobs.conf import settings
from jobs.models import Subscription


def create_tables() -> None:
    """Applies the app's migrations without recording them, unless Django will apply them or the tables exist."""
    modules = settings.MIGRATION_MODULES
    is_turned_off = "jobs" in modules and modules["jobs"] is None  # pytest-django's object has no `get`
    if not is_turned_off or Subscription._meta.db_table in connection.introspection.table_names():
        return
    state = ProjectState()
    for name in sorted(module.name for module in pkgutil.iter_modules(migrations.__path__)):
        migration = import_module(f"jobs.migrations.{name}").Migration(name, "jobs")
        with connection.schema_editor(atomic=migration.atomic) as editor:
            state = migration.apply(state, editor)
