"""Shows a wine's page: its offers, its price history and the form for a new alert."""

from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal
from typing import Any
from urllib.parse import urlencode

from django.contrib import messages
from django.contrib.auth.views import redirect_to_login
from django.db import router
from django.http import HttpRequest, HttpResponse, HttpResponseRedirect
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_safe

from alerts import labels, services
from alerts.models import Alert
from alerts.views import promises
from alerts.views.forms import AlertForm
from alerts.views.person import is_confirmed
from alerts.views.selectors import list_alerts_on_wine
from alerts.views.similar_wines import list_similar_wines
from alerts.views.widgets import YES
from pricing.currencies import display_currency
from pricing.family_lists import list_relatives
from pricing.history.chart import daily_steps, find_range, first_price_at, is_worth_a_chart, list_ranges, lowest_step
from pricing.history.chart_drawing import draw
from pricing.history.daily_store import all_days
from pricing.history.target_prices import compare_target, suggest_targets
from pricing.listings.shop_titles import load_titles
from pricing.models import Listing, Wine
from pricing.offers.labels import describe_terms
from pricing.offers.price_steps import PriceStep, price_at
from pricing.pictures.selectors import find_pictures
from pricing.selectors import WinePrices, shop_url, wine_prices
from pricing.shopper import Shopper
from pricing.times import WEEK
from pricing.visibility import SHOP_LINKS, get_visible_wine

TABLE_LENGTH = 100  # rows of the table below the chart
FILLED_IN_BY = frozenset({"target", "kind", "currency"})  # an address with one of these parameters fills in the form


@dataclass(frozen=True)
class WinePage:
    """A wine with its prices, and the form for a new alert."""

    wine: Wine
    prices: WinePrices
    form: AlertForm


@require_http_methods(["GET", "HEAD", "POST"])
def wine_page(request: HttpRequest, wine_id: str) -> HttpResponse:
    """Shows a wine. POST creates an alert; parameters such as ?target= and ?kind= fill in the form."""
    page = load_wine_page(request, wine_id)
    if page.wine.pk != wine_id and request.method != "POST":  # not permanently, since a merge can be undone
        return redirect(reverse("wine", args=[page.wine.pk], query=request.GET))
    if request.method != "POST" or not page.form.is_valid():
        return render_wine_page(request, page)
    if not request.user.is_authenticated:
        return redirect_to_login(f"{reverse('wine', args=[page.wine.pk])}?{urlencode(page.form.as_query())}#watch")
    try:
        alert = services.create_alert(
            user=request.user, wine=page.wine, alert_request=page.form.alert_request(), now=timezone.now()
        )
    except services.DuplicateAlertError as error:
        messages.info(request, str(error))
        return redirect("alert", pk=error.alert.pk)
    except services.AlertRefusedError as error:
        page.form.add_error(error.field, str(error))
        return render_wine_page(request, page)
    messages.success(request, promises.confirm_creation(alert, confirmed=is_confirmed(request)))
    return redirect("alert", pk=alert.pk)


def load_wine_page(request: HttpRequest, wine_id: str) -> WinePage:
    """Loads a wine, and reads the form that was sent or that the address fills in. Raises Http404."""
    wine = get_visible_wine(request, wine_id)
    now = timezone.now()
    prices = wine_prices(wine.pk, now=now, shopper=_shopper(request))
    is_filled_in = request.method == "GET" and not FILLED_IN_BY.isdisjoint(request.GET)
    suggested = {
        "includes_untaxed": prices.shopper.includes_untaxed,
        "any_vintage": request.GET.get("any_vintage") == YES,
    }
    form = AlertForm(
        request.POST if request.method == "POST" else None,
        initial=suggested | request.GET.dict() if is_filled_in else suggested,
        merchants=prices.merchant_names,
        visitor=not request.user.is_authenticated,
        today=timezone.localdate(now),
    )
    return WinePage(wine, prices, form)


def _shopper(request: HttpRequest) -> Shopper:
    """Returns the reader. `?untaxed=yes` or `no` decides for this page whether prices without tax count."""
    reader, untaxed = display_currency.current_reader(), request.GET.get("untaxed", "")
    return reader._replace(includes_untaxed=untaxed == YES) if untaxed else reader


def render_wine_page(request: HttpRequest, page: WinePage, **context: Any) -> HttpResponse:
    wine, prices = page.wine, page.prices
    steps, currency = prices.steps(), prices.shopper.currency
    own_alerts = list_alerts_on_wine(
        user_id=request.user.pk, wine=wine, confirmed=is_confirmed(request), now=timezone.now()
    )
    on_chart = next((card for card in own_alerts if _is_on_chart(card.alert, currency)), None)
    defaults = {
        "wine": wine,
        "relatives": list_relatives(wine),
        "similar_wines": list_similar_wines(wine, ticked=page.form.ticked_ids),
        "titles": load_titles([wine.pk], using=router.db_for_read(Listing)),
        "pictures": find_pictures([wine.pk]),
        "prices": prices,
        "currency": currency,
        "week_ago": price_at(steps, prices.until - WEEK),
        "form": page.form,
        "is_form_in_use": page.form.is_bound or not FILLED_IN_BY.isdisjoint(request.GET),
        "my_alerts": own_alerts,
        "suggestions": [compare_target(steps, target) for target in suggest_targets(steps)],
        "checks": labels.CHECKS[promises.interval_of_wine(wine.pk)],
        **_history_context(page, steps, request.GET.get("range", ""), on_chart.alert.target if on_chart else None),
        "target_label": on_chart and on_chart.target_label,
    }
    return render(request, "wines/detail.html", {**defaults, **context})


def _history_context(page: WinePage, recent: list[PriceStep], key: str, target: Decimal | None) -> dict[str, Any]:
    """Returns the chart of the range with this key, and the lowest price. Both begin with the wine's first price."""
    prices, now = page.prices, page.prices.until
    days = all_days(page.wine.pk, prices.price_of)
    first = first_price_at(days, recent)
    if first is None:
        return {}
    ranges = list_ranges(now - first)
    chosen = find_range(key, ranges)
    since = timezone.localtime(max(first, now - timedelta(days=chosen.days)) if chosen.days else first)
    steps = daily_steps(days, since=since, until=now) if chosen.by_day else prices.steps(since=since)
    return {
        "watched_since": timezone.localtime(first),
        "recent_since": timezone.localtime(max(first, prices.since)),
        "lowest": lowest_step(days, recent),
        "range": chosen,
        "ranges": ranges,
        "chart": draw(steps, since=since, until=now, target=target) if is_worth_a_chart(steps, until=now) else None,
        "rows": [
            (step, prices.merchant_names.get(step.merchant_id, step.merchant_id), describe_terms(step.terms))
            for step in reversed(steps[-TABLE_LENGTH:])
        ],
        "changes": len(steps),
    }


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


def _is_on_chart(alert: Alert, currency: str) -> bool:
    """Returns whether a chart in this currency shows the alert's target. That of a search may be far from this wine."""
    if alert.is_search:
        return False
    return alert.state != Alert.State.PAUSED and alert.target is not None and alert.currency == currency
