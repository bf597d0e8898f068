from django.apps import AppConfig


class AlertsConfig(AppConfig):
    name = "alerts"
    verbose_name = "Alerts"

    def ready(self) -> None:
        from alerts import services
        from alerts.cover import searches, watched
        from alerts.deliver.channels import services as channels
        from alerts.matching import corrections, misread_lists
        from alerts.pasted.corrections import correct_page_alerts
        from pricing import callbacks as pricing_callbacks
        from winecellar.accounts import callbacks as account_callbacks

        pricing_callbacks.move_alerts.connect(corrections.move_alerts)
        pricing_callbacks.correct_alerts.connect(misread_lists.correct_alerts)
        pricing_callbacks.correct_page_alerts.connect(correct_page_alerts)
        pricing_callbacks.wines_with_alerts.connect(watched.wines_with_alerts)
        pricing_callbacks.wines_chosen_for_alerts.connect(watched.wines_chosen_for_alerts)
        pricing_callbacks.find_searched_wines.connect(searches.find_searched_wines)
        pricing_callbacks.list_watched.connect(watched.list_watched)
        account_callbacks.pause_channels.connect(channels.pause_all)
        account_callbacks.delete_pending_alerts.connect(services.delete_pending_alerts)
