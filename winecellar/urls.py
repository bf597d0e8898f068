"""Defines the site's URLs."""

from collections.abc import Callable

from django.contrib import admin
from django.http import HttpRequest, HttpResponsePermanentRedirect
from django.urls import include, path, reverse
from django.views.generic import RedirectView

from winecellar.web import visitor_alerts
from winecellar.web.deliveries import purchase_arrived
from winecellar.web.manifest import manifest
from winecellar.web.views import home, security_txt

admin.site.site_header = admin.site.site_title = "Winecellar"
handler400 = "winecellar.web.bad_requests.bad_request"
handler429 = "winecellar.accounts.views.too_many_requests"  # allauth asks for it by this name

# Released addresses, and the names of the pages that they lead to.
OLD_ADDRESSES = {
    "sign-up/look-into-your-mail": "account_email_verification_sent",
    "sign-in/closed": "account_inactive",
    "new-password/look-into-your-mail": "account_reset_password_done",
    "account/address": "account_email",
    "account/address/works": "address-works",
    "account/it-is-you": "account_reauthenticate",
    "account/it-is-you/code": "mfa_reauthenticate",
    "account/second-factor": "mfa_index",
    "account/second-factor/add": "mfa_activate_totp",
    "account/second-factor/remove": "mfa_deactivate_totp",
    "account/recovery-codes/file": "mfa_download_recovery_codes",
    "account/erase": "account-erase",
    "account/notifications/mail": "email-preferences",
    "cellar/consumed/<int:pk>/give-back": "bottle-undo-consumption",
    "admin/pricing/pricesource/": "shops",
    "admin/pricing/pricesource/add/": "shop-add",
}


def moved(name: str) -> Callable[..., HttpResponsePermanentRedirect]:
    """Returns a view that redirects to a page by its name. Forms are sent again to the new address."""

    def redirect(request: HttpRequest, **arguments: int) -> HttpResponsePermanentRedirect:
        query = request.META.get("QUERY_STRING", "")
        address = reverse(name, kwargs=arguments) + (f"?{query}" if query else "")
        return HttpResponsePermanentRedirect(address, preserve_request=True)

    return redirect


def moved_shop(request: HttpRequest, object_id: str) -> HttpResponsePermanentRedirect:
    """Redirects from a followed shop's pages in the admin."""
    return moved("followed-shop")(request, pk=int(object_id)) if object_id.isdecimal() else moved("shops")(request)


urlpatterns = [
    # First, since patterns are tried in order and this one is requested most.
    path("feeds/", include("pricing.feed_urls")),
    path("", home, name="home"),
    path("wines/<str:wine_id>/alert", visitor_alerts.create_alert, name="visitor-alert"),
    path("alerts/search/request", visitor_alerts.create_search_alert, name="visitor-search-alert"),
    path("alerts/activate/<str:key>", visitor_alerts.activate_alert, name="alert-activate"),
    path("", include("pricing.urls")),
    path("", include("alerts.urls")),
    # Before the accounts, where a password's link has any text behind new-password/.
    *(path(old, moved(name)) for old, name in OLD_ADDRESSES.items()),
    path("", include("winecellar.accounts.urls")),
    path("", include("winecellar.cellars.urls")),
    path("purchases/<int:pk>/arrived", purchase_arrived, name="purchase-arrived"),
    path("", include("winecellar.purchases.urls")),
    path("", include("winecellar.operators.urls")),
    *(
        path(f"admin/pricing/pricesource/<path:object_id>/{page}", moved_shop)
        for page in ("change/", "delete/", "history/", "")
    ),
    path("admin/", admin.site.urls),
    path("manifest.webmanifest", manifest, name="manifest"),
    path(".well-known/security.txt", security_txt),
    # Addresses that visitors often guess.
    path("signup", moved("account_signup")),
    path("login", moved("account_login")),
    path("feeds", RedirectView.as_view(pattern_name="feeds-described", permanent=True)),
    path("wines/", RedirectView.as_view(pattern_name="wines", permanent=True, query_string=True)),
]
