from django.apps import AppConfig

from . import set_up


class MonitoredConfig(AppConfig):
    name = "monitored"

    def ready(self) -> None:
        set_up.at("IN_READY")
