"""Routes the URLs under /feeds/. A final slash is optional, since a redirect would lose the body.

A merchant's id in the URL says whose signature or key to expect. openapi/endpoints.py describes each endpoint.
"""

from django.urls import path, re_path

from pricing.feeds.views import catalogues, prices
from pricing.following.shops.registry import WEBHOOKS
from pricing.following.webhooks import views as webhook_views
from pricing.openapi import views as openapi_views

urlpatterns = [
    path("", openapi_views.guide, name="feeds-described"),
    path("reference", openapi_views.reference, name="feeds-reference"),
    path("openapi.json", openapi_views.openapi_json, name="feeds-openapi"),
    re_path(r"^v1/price-changes/?$", prices.price_changes, name="feed-price-changes"),
    re_path(r"^v1/price-changes/(?P<merchant_id>mch_[a-z0-9_]{1,36})/?$", prices.price_changes),
    re_path(r"^v1/catalogues/?$", catalogues.upload_catalogue, name="feed-catalogues"),
    re_path(r"^v1/catalogues/(?P<file_id>[0-9]{1,18})/?$", catalogues.catalogue_report, name="feed-catalogue"),
    re_path(
        rf"^v1/(?P<system>{'|'.join(WEBHOOKS)})/(?P<merchant_id>mch_[a-z0-9_]{{1,36}})/?$",
        webhook_views.shop_webhook,
        name="feed-shop",
    ),
]
