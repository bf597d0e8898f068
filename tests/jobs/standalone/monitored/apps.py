from django.apps import AppConfig

from . import set_up


class MonitoredConfig(AppConfig):
    name = "monitored"

    def ready(self) -> None:
        from jobs.tasks import attempts
        from jobs.worker.external.children import pool, process

        attempts.REPORT_SECONDS = pool.EXIT_SECONDS = process.EXIT_SECONDS = 60  # so that a busy machine loses nothing
        set_up.at("IN_READY")
