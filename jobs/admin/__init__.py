"""Registers the admin pages of the queue when Django imports this package."""

from jobs.admin import dead_letters, event_history, incidents, operations, schedule, tasks

__all__ = ["dead_letters", "event_history", "incidents", "operations", "schedule", "tasks"]
