"""Routes the wine list, exports, reports, shops and pictures. A wine's page has the alert form: see alerts/urls.py."""

from django.urls import path, re_path

from pricing import views
from pricing.corrections import views as corrections_views
from pricing.fetching import views as fetching_views
from pricing.following.pasted import views as pages_views
from pricing.following.sources import views as sources_views
from pricing.merchants.views import merchant, preview, shops
from pricing.pictures import views as pictures_views
from pricing.search import views as search_views

urlpatterns = [
    path("wines", views.wine_list, name="wines"),
    path("wines/suggestions", search_views.suggestions, name="wine-suggestions"),
    path("wines/<str:wine_id>/prices.csv", views.prices_csv, name="prices-csv"),
    path("wines/<str:wine_id>/report/<slug:merchant_id>", corrections_views.report_price, name="wine-report"),
    path("shops", shops.shop_list, name="shops"),
    path("shops/add", shops.add_merchant, name="shop-add"),
    path("shops/<int:pk>", sources_views.shop_page, name="followed-shop"),
    path("shops/<int:pk>/wines", sources_views.shop_wines, name="shop-wines"),
    path("shops/upload", shops.add_merchant, name="list-upload"),
    path("shops/lists/<int:pk>", preview.preview_list, name="list-preview"),
    path("shops/lists/<int:pk>/answers", preview.open_answers, name="list-answers"),
    path("shops/merchants/<slug:merchant_id>", merchant.merchant_page, name="list-merchant"),
    path("shops/rates", sources_views.change_rate_subscription, name="rate-subscription"),
    path("shops/requested", pages_views.requested_shops, name="requested-shops"),
    path("shops/requested/<int:pk>", pages_views.decide, name="requested-shop"),
    path("shops/pages", pages_views.pasted_pages, name="pasted-pages"),
    path(".well-known/http-message-signatures-directory", fetching_views.key_directory),
    re_path(r"^pictures/([0-9a-f]{32})-(small\.webp|large\.webp|small\.jpg)$", pictures_views.picture, name="picture"),
]
