"""Lets signed-in users report that a shop's price is for a different wine."""

from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods

from pricing.corrections import labels, reports
from pricing.corrections.selectors import load_cards
from pricing.visibility import get_visible_wine


@login_required
@require_http_methods(["GET", "HEAD", "POST"])
def report_price(request: HttpRequest, wine_id: str, merchant_id: str) -> HttpResponse:
    """Shows what the shop calls the wine. POST sends the report."""
    wine = get_visible_wine(request, wine_id)
    shop = next((each for each in load_cards([wine.pk])[wine.pk].shops if each.offer.merchant_id == merchant_id), None)
    if shop is None or wine.is_private:
        messages.info(request, labels.PRICE_IS_GONE)
    elif request.method != "POST":
        return render(request, "corrections/report.html", {"wine": wine, "shop": shop})
    else:
        assert request.user.pk is not None, "behind login_required"
        reports.report(user_id=request.user.pk, wine_id=wine.pk, merchant_id=merchant_id, now=timezone.now())
        messages.success(request, labels.REPORT_RECEIVED.format(shop=shop.offer.merchant))
    return redirect("wine", wine.pk)
