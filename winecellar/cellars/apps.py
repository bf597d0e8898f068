from django.apps import AppConfig


class CellarsConfig(AppConfig):
    name = "winecellar.cellars"
    verbose_name = "Cellars"

    def ready(self) -> None:
        from pricing import callbacks
        from winecellar.cellars import services

        callbacks.move_bottles.connect(services.move_to_wine)
