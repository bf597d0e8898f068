"""Makes the site's short time limits long, so that a busy machine fails no test. Only the test of a limit shortens it.

tests/conftest.py applies these settings to all tests, and the settings of processes under test import them.
"""

from datetime import timedelta

WAIT_TIMEOUT = 120.0  # seconds for which a test waits for something that should happen
_long = timedelta(seconds=30)

FEED_LOCK_TIMEOUT = _long
MAIL_TIMEOUT = _long
METRICS_IDLE_LIMIT = _long
MIGRATION_LOCK_LIMIT = _long
MONITOR_TIMEOUT = _long
MONITORING_LOCK_LIMIT = _long
MONITORING_TIME_LIMIT = _long
PAYMENT_TIMEOUT = _long
REPLICA_ANSWER_TIME = _long
EXTERNAL_TIME_LIMIT = 4 * PAYMENT_TIMEOUT  # as the system checks require
