"""Provides the queue, outbox, scheduler and dead letters on Postgres, as a Django app."""

from jobs.lib import moved_modules

moved_modules.install()
