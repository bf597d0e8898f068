"""Routes the pages of alerts and notifications."""

from django.urls import path

from alerts.deliver.channels import telegram
from alerts.deliver.email import bounce_webhooks
from alerts.views import (
    actions,
    alerts,
    atom_feed,
    channels,
    inbox,
    pages,
    reader_settings,
    searches,
    settings,
    shop_links,
    unsubscribe,
)

urlpatterns = [
    path("wines/<str:wine_id>/shop", shop_links.go_to_shop, name="shop"),
    path("alerts", alerts.alert_list, name="alerts"),
    path("alerts/add", pages.add_bottle, name="alert-add"),
    path("alerts/add/<int:pk>", pages.adding_bottle, name="alert-adding"),
    path("alerts/search", searches.save_search, name="alert-search"),
    path("alerts/found", searches.found_wines, name="found-wines"),
    path("alerts/bulk", actions.alerts_bulk, name="alerts-bulk"),
    path("alerts/convert", reader_settings.convert_alerts, name="alerts-convert"),
    path("alerts/undo", actions.alerts_undo, name="alerts-undo"),
    path("alerts/<int:pk>", alerts.alert_page, name="alert"),
    path("alerts/<int:pk>/edit", alerts.alert_edit, name="alert-edit"),
    path("alerts/<int:pk>/accept", actions.alert_accept, name="alert-accept"),
    path("alerts/<int:pk>/pause", actions.alert_pause, name="alert-pause"),
    path("alerts/<int:pk>/resume", actions.alert_resume, name="alert-resume"),
    path("alerts/<int:pk>/snooze", actions.alert_snooze, name="alert-snooze"),
    path("alerts/<int:pk>/delete", actions.alert_delete, name="alert-delete"),
    path("alerts/<int:pk>/restore", actions.alert_restore, name="alert-restore"),
    path("unsubscribe/<str:key>", unsubscribe.unsubscribe_page, name="unsubscribe"),
    path("account/email/resume", settings.address_works, name="address-works"),
    *(path(f"mail/reports/{name}", view) for name, view in bounce_webhooks.WEBHOOKS.items()),
    path("telegram", telegram.webhook, name="telegram"),
    path("alerts/feed/<str:key>", atom_feed.atom_feed, name="atom-feed"),
    path("notifications", inbox.notifications, name="notifications"),
    path("notifications/read", inbox.notifications_read, name="notifications-read"),
    path("notifications/weeks/<int:pk>", inbox.digest, name="digest"),
    path("account/notifications", settings.notification_settings, name="notification-settings"),
    path("account/notifications/review", settings.channel_review, name="channel-review"),
    path("account/notifications/reader", reader_settings.save_reader_settings, name="reader-settings"),
    path("account/notifications/email", settings.save_email_preferences, name="email-preferences"),
    path("account/notifications/channels", channels.add_channel, name="channel-add"),
    path("account/notifications/channels/ntfy", channels.add_ntfy, name="channel-ntfy"),
    path("account/notifications/channels/<int:pk>/<slug:action>", channels.channel_action, name="channel-action"),
    path("account/notifications/feed", settings.feed_open, name="feed-open"),
    path("account/notifications/feed/on", settings.feed_on, name="feed-on"),
    path("account/notifications/feed/close", settings.feed_close, name="feed-close"),
]
