"""Leads from a link in an email to a shop."""

from django.http import HttpRequest, HttpResponse, HttpResponseRedirect
from django.shortcuts import redirect
from django.views.decorators.http import require_safe

from pricing.models import Wine
from pricing.selectors import shop_url
from pricing.visibility import SHOP_LINKS


@require_safe
def go_to_shop(request: HttpRequest, wine_id: str) -> HttpResponse:
    """Redirects to the wine's page at the shop that `at` names, for links in emails, which are read later."""
    merchant_name, terms = request.GET.get("at", ""), request.GET.get("terms", "")
    is_allowed = "\x00" not in wine_id + merchant_name + terms
    if is_allowed and SHOP_LINKS.read(request.GET.get("key", "")) != wine_id:
        is_allowed = not Wine.objects.filter(pk=wine_id, visibility=Wine.Visibility.PRIVATE).exists()
    if url := shop_url(wine_id=wine_id, merchant_name=merchant_name, terms=terms) if is_allowed else "":
        return HttpResponseRedirect(url)
    return redirect("wine", wine_id)
