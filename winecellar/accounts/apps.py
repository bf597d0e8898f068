from django.apps import AppConfig
from django.contrib.admin import apps as admin_apps


class AccountsConfig(AppConfig):
    name = "winecellar.accounts"
    verbose_name = "People"

    def ready(self) -> None:
        from pricing import callbacks as pricing_callbacks
        from winecellar.accounts import checks, security_log, services  # noqa: F401  # importing checks registers them

        security_log.connect()
        pricing_callbacks.warn_silent_merchant.connect(services.warn_silent_merchant)


class OperatorAdminConfig(admin_apps.AdminConfig):
    """Replaces Django's admin site by one that requires a second factor."""

    default = False  # "winecellar.accounts" in INSTALLED_APPS means AccountsConfig
    default_site = "winecellar.accounts.second_factor.OperatorSite"
