"""Settings of worker processes under test: the queue's own routes, and short leases so that tests need not wait."""

from winecellar.settings import *  # noqa: F403
from winecellar.settings import env, timedelta

# isort: split
from jobs.processes import supervisor
from tests.helpers.jobs.no_tasks import TASKS  # noqa: F401
from tests.helpers.time_limits import *  # noqa: F403

QUEUE_ROUTES = "tests.helpers.jobs.routes"
VISIBILITY_TIMEOUT = timedelta(seconds=env.decimal("TEST_LEASE", default=2.0))
HANDLER_TIME_LIMIT = 0.75 * VISIBILITY_TIMEOUT
RETRY_BACKOFF_BASE = timedelta(seconds=env.decimal("TEST_BACKOFF", default=0.05))
WORKER_POLL_INTERVAL = timedelta(milliseconds=500)
WORKER_GRACE = timedelta(seconds=env.decimal("TEST_GRACE", default=60.0))
WORKER_WATCHDOG = timedelta(seconds=env.decimal("TEST_WATCHDOG", default=60.0))
supervisor.AFTER_GRACE_SECONDS = 60.0  # with a short grace, a busy machine would get its stopping worker killed
