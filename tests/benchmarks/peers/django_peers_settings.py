"""Django settings for the systems that are backends of Django's Tasks API; BENCH_BACKEND selects one."""

import os
from urllib.parse import parse_qs, urlsplit

import django

_url = urlsplit(os.environ["BENCH_URL"])
_app, _backend = {
    "ox": ("django_ox", "django_ox.backend.OxBackend"),
    "dj-queue": ("dj_queue", "dj_queue.backend.DjQueueBackend"),
    "tasks-db": ("django_tasks_db", "django_tasks_db.DatabaseBackend"),
    "jobs": ("jobs", "jobs.tasks.backend.QueueBackend"),
}[os.environ["BENCH_BACKEND"]]

SECRET_KEY = "of the benchmarks"
USE_TZ = True
INSTALLED_APPS = [_app] if django.VERSION >= (6, 0) else ["django_tasks", _app]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": _url.path.lstrip("/"),
        "HOST": parse_qs(_url.query)["host"][0],
        "USER": _url.username,
        "CONN_MAX_AGE": None,
        "OPTIONS": {"prepare_threshold": 5, "server_side_binding": bool(os.environ.get("BENCH_BINDING"))},
    }
}
if "BENCH_PROXY_PORT" in os.environ:
    DATABASES["default"] |= {"HOST": "127.0.0.1", "PORT": os.environ["BENCH_PROXY_PORT"]}
TASKS = {"default": {"BACKEND": _backend, "QUEUES": os.environ.get("BENCH_QUEUES", "default").split()}}
if _app == "jobs" and "BENCH_THREADS" in os.environ:
    TASKS["default"]["OPTIONS"] = {"THREADS": int(os.environ["BENCH_THREADS"])}
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "handlers": {"console": {"class": "logging.StreamHandler"}},
    "root": {"handlers": ["console"], "level": "ERROR"},
    "loggers": {name: {"level": "ERROR"} for name in ("django_tasks", _app)},
}
