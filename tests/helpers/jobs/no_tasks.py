"""The site's backends for tasks, replaced by one that has no subscriptions."""

import django

DUMMY = f"{'django_tasks' if django.VERSION < (6, 0) else 'django.tasks'}.backends.dummy.DummyBackend"
TASKS = {"default": {"BACKEND": DUMMY}, "labels": {"BACKEND": DUMMY}}
