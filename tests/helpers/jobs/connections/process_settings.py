"""Settings of a worker with a second database, whose role a test can limit. It lacks the site's timeouts."""

import os
from datetime import timedelta

from tests.helpers.jobs.process_settings import *  # noqa: F403
from tests.helpers.jobs.process_settings import DATABASE_CONNECTION, DATABASES
from tests.helpers.processes.child_settings import TASKS  # noqa: F401

_options = {name: value for name, value in DATABASES["default"]["OPTIONS"].items() if name not in DATABASE_CONNECTION}
_options["keepalives_idle"] = 77
DATABASES["second"] = {**DATABASES["default"], "USER": os.environ["TEST_ROLE"], "OPTIONS": _options}
MONITORING_LOCK_LIMIT = timedelta(seconds=1)
OUTAGE_LONGEST_WAIT = timedelta(seconds=0.5)
