"""Routes the buyers' pages, the merchants' shipping confirmation, and the payment provider's webhook."""

from django.urls import path

from winecellar.purchases import views
from winecellar.purchases.payments import webhooks

urlpatterns = [
    path("buy/<int:pk>", views.buy, name="buy"),
    path("purchases", views.purchase_list, name="purchases"),
    path("purchases/<int:pk>", views.purchase_page, name="purchase"),
    path("purchases/<int:pk>/cancel", views.purchase_cancel, name="purchase-cancel"),
    path("ship/<str:key>", views.ship_order, name="ship-order"),
    path("purchases/address", views.delivery_address, name="delivery-address"),
    path("purchases/card", views.card_begin, name="card-begin"),
    path("purchases/card/back", views.card_back, name="card-back"),
    path("purchases/card/remove", views.card_remove, name="card-remove"),
    path("payments/reports", webhooks.receive_webhook, name="payment-reports"),
]
