"""Provides the queue, outbox, scheduler and dead letters on Postgres, as a Django app."""

from jobs.lib import released_names

released_names.install()
