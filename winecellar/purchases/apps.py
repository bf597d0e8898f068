from django.apps import AppConfig


class PurchasesConfig(AppConfig):
    name = "winecellar.purchases"
    verbose_name = "Purchases"

    def ready(self) -> None:
        from pricing import callbacks as pricing_callbacks
        from winecellar.accounts import callbacks as account_callbacks
        from winecellar.purchases import checks, erasure, stock_counts  # noqa: F401  (importing checks registers them)

        pricing_callbacks.count_stock.connect(stock_counts.count_stock)
        pricing_callbacks.move_stock.connect(stock_counts.move_stock)
        account_callbacks.detach_buyer.connect(erasure.detach_buyer)
