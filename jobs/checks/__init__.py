"""Registers system checks, so that `manage.py check` finds settings, routes and schedules that cannot work."""

from jobs.checks import alarms, commands, databases, email, libraries, routes, schedule, settings

__all__ = ["alarms", "commands", "databases", "email", "libraries", "routes", "schedule", "settings"]
