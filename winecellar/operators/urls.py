"""Routes the setup and the mailbox page."""

from django.urls import path

from pricing.following.sources import views as sources_views
from pricing.merchants.views import preview, shops
from winecellar.operators import mailbox_views, setup_views

urlpatterns = [
    path("setup", setup_views.create_account, name="setup"),
    path("setup/browser", setup_views.recognise_browser, name="setup-browser"),
    path("setup/shop", shops.add_merchant, {"flow": setup_views.FIRST_SHOP}, name="setup-shop"),
    path("setup/shop/<int:pk>", sources_views.shop_page, {"flow": setup_views.FIRST_SHOP}, name="setup-preview"),
    path("setup/list/<int:pk>", preview.preview_list, {"flow": setup_views.FIRST_SHOP}, name="setup-list"),
    path("setup/shop/<int:pk>/email", setup_views.check_email, name="setup-email"),
    path("setup/email", setup_views.check_email, name="setup-email"),
    path("mailbox", mailbox_views.mailbox, name="mailbox"),
    path("mailbox/<int:pk>", mailbox_views.email_page, name="mailbox-email"),
    path("mailbox/<int:pk>/html", mailbox_views.email_html, name="mailbox-email-html"),
]
