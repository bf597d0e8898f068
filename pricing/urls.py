"""Routes the wine list, price exports, reports and pictures. A wine's page has the alert form: see alerts/urls.py."""

from django.urls import path, re_path

from pricing import views
from pricing.corrections import views as corrections_views
from pricing.pictures import views as pictures_views

urlpatterns = [
    path("wines", views.wine_list, name="wines"),
    path("wines/<str:wine_id>/prices.csv", views.prices_csv, name="prices-csv"),
    path("wines/<str:wine_id>/report/<slug:merchant_id>", corrections_views.report_price, name="wine-report"),
    re_path(r"^pictures/([0-9a-f]{32})-(small\.webp|large\.webp|small\.jpg)$", pictures_views.picture, name="picture"),
]
