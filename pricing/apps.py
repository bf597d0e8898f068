from django.apps import AppConfig


class PricingConfig(AppConfig):
    name = "pricing"
    verbose_name = "Prices"

    def ready(self) -> None:
        from pricing import callbacks
        from pricing.following.pasted import shop_lists
        from pricing.following.shops.registry import register_file_formats

        register_file_formats()
        callbacks.find_wines_on_page.connect(shop_lists.find_wines)
