"""Knows when the site did not run, so that no time limit passes while nothing can be tried.

periods       measures time without those periods
running_time  reads them from the incidents of the two alarms below
"""

# Explains every other alarm: what the monitor finds after an outage is its consequence.
DATABASE_UNAVAILABLE = "database-away"
# Explains what is late after everything was switched off, for as long as the site may take to catch up.
SITE_WAS_OFF = "site-was-off"
OUTAGE_ALARMS = (DATABASE_UNAVAILABLE, SITE_WAS_OFF)
