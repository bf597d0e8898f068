from django.apps import AppConfig


class PricingConfig(AppConfig):
    name = "pricing"
    verbose_name = "Prices"

    def ready(self) -> None:
        from pricing.following.shops.registry import register_file_formats

        register_file_formats()
