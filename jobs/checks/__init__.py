"""Registers system checks, so that `manage.py check` finds settings, routes and schedules that cannot work."""

from jobs.checks import alarms, email, private_servers, routes, schedule

__all__ = ["alarms", "email", "private_servers", "routes", "schedule"]
