"""Lets signed-in users report that a shop's price is for a different wine."""

from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.core.exceptions import BadRequest
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods

from pricing.corrections import labels, reports
from pricing.corrections.selectors import load_cards
from pricing.models import Wine


@login_required
@require_http_methods(["GET", "HEAD", "POST"])
def report_price(request: HttpRequest, wine_id: str, merchant_id: str) -> HttpResponse:
    """Shows what the shop calls the wine. POST sends the report."""
    if "\x00" in wine_id:
        raise BadRequest("NUL in the wine's id")
    wine = get_object_or_404(Wine, pk=wine_id)
    wine = wine.merged_into or wine
    shop = next((each for each in load_cards([wine.pk])[wine.pk].shops if each.offer.merchant_id == merchant_id), None)
    if shop is None:
        messages.info(request, labels.PRICE_IS_GONE)
    elif request.method != "POST":
        return render(request, "corrections/report.html", {"wine": wine, "shop": shop})
    else:
        assert request.user.pk is not None, "behind login_required"
        reports.report(user_id=request.user.pk, wine_id=wine.pk, merchant_id=merchant_id, now=timezone.now())
        messages.success(request, labels.REPORT_RECEIVED.format(shop=shop.offer.merchant))
    return redirect("wine", wine.pk)
