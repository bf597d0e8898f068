from types import ModuleType

from django.apps import AppConfig
from django.db.models.signals import post_migrate, pre_migrate

from winecellar.config.completion import complete_settings


class DeploymentConfig(AppConfig):
    name = "winecellar.deployment"
    verbose_name = "Deployment"

    def __init__(self, app_name: str, app_module: ModuleType | None) -> None:
        super().__init__(app_name, app_module)
        complete_settings()  # `ready` would be too late for modules that read a setting when they are imported

    def ready(self) -> None:
        from jobs import hooks as queue_hooks
        from winecellar.accounts import callbacks as account_callbacks
        from winecellar.config import checks  # noqa: F401  (registers the system checks)
        from winecellar.deployment import library_checks  # noqa: F401
        from winecellar.deployment.backups.erasures import record_erasure
        from winecellar.deployment.disk.space import database_disk_is_full
        from winecellar.deployment.grants import grant_after_migrate, remember_tables_before_migrate

        account_callbacks.record_erasure.connect(record_erasure)
        queue_hooks.database_disk_is_full.connect(database_disk_is_full)
        pre_migrate.connect(remember_tables_before_migrate, sender=self)
        post_migrate.connect(grant_after_migrate, sender=self)
