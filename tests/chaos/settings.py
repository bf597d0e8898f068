"""Settings for the processes of chaos runs: the product's own with more subscriptions. CHAOS_LEASE sets the lease
in seconds; timeouts that depend on the lease are shortened with it.
"""

from winecellar.settings import *  # noqa: F403
from winecellar.settings import env, timedelta

QUEUE_ROUTES = "tests.chaos.routes"
# The product guarantees this time, and long runs keep it. A run of one minute cannot wait for it five times.
PROMISED_LEASE = 30.0
CHAOS_LEASE = env.decimal("CHAOS_LEASE", default=PROMISED_LEASE)
if CHAOS_LEASE < PROMISED_LEASE:
    _shorter = CHAOS_LEASE / PROMISED_LEASE
    VISIBILITY_TIMEOUT = timedelta(seconds=CHAOS_LEASE)
    HANDLER_TIME_LIMIT = timedelta(seconds=25 * _shorter)
    WORKER_GRACE = timedelta(seconds=20 * _shorter)
    WORKER_WATCHDOG = timedelta(seconds=env.decimal("CHAOS_WATCHDOG", default=2 * CHAOS_LEASE))
    RETRY_BACKOFF_BASE = timedelta(seconds=_shorter)
    BREAKER_FIRST_WAIT = timedelta(seconds=5 * _shorter)
    BREAKER_LONGEST_WAIT = timedelta(seconds=10 * _shorter)
    MAIL_TIMEOUT = timedelta(seconds=3)
    ANYMAIL = {**ANYMAIL, "REQUESTS_TIMEOUT": 3.0}  # noqa: F405
    EXTERNAL_TIME_LIMIT = timedelta(seconds=20)
    PAYMENT_TIMEOUT = timedelta(seconds=5)
    OUTAGE_LONGEST_WAIT = timedelta(seconds=2 * CHAOS_LEASE)
    REDRIVE_TURN = timedelta(seconds=1)
TASKS = {
    "default": {
        "BACKEND": "jobs.tasks.backend.QueueBackend",
        "OPTIONS": {"TIME_LIMIT": timedelta(seconds=3 * CHAOS_LEASE)},
    }
}
# In every run reservations expire, pending payments are looked up again, and unclear ones reach an operator.
RESERVATION_TIME = timedelta(seconds=2.5 * CHAOS_LEASE)
PAYMENT_POLL_INTERVAL = timedelta(seconds=CHAOS_LEASE / 2)
PAYMENT_ESCALATE_AFTER = timedelta(seconds=10 * CHAOS_LEASE)
REDRIVE_RATE = 500  # the run is short and has many dead letters
FEED_REQUESTS_PER_MINUTE = 1_000_000
ALERT_COOLDOWN = timedelta(0)  # prices change much faster than in a real market
ALERTS_PER_USER = 100_000
PURCHASES_PER_DAY = UNDONE_PURCHASES_PER_DAY = 100_000  # a few people buy and cancel all the time
ACTION_RATES = {name: rate for name, rate in ACTION_RATES.items() if name not in ("buy", "purchase-cancel")}  # noqa: F405
