"""Gathers what a wine's page shows of a listed bottling: its offers, its price history and similar wines."""

from collections.abc import Sequence
from datetime import timedelta
from decimal import Decimal
from typing import Any

from django.db import router
from django.utils import timezone

from alerts import labels
from alerts.models import Alert
from alerts.views import promises
from alerts.views.forms import AlertForm, WineAlertForm
from alerts.views.selectors import AlertCard
from alerts.views.similar_wines import list_similar_wines
from pricing.enquiries import load_enquiries
from pricing.history.chart import daily_steps, find_range, first_price_at, is_worth_a_chart, list_ranges, lowest_step
from pricing.history.chart_drawing import draw
from pricing.history.daily_store import all_days
from pricing.history.past_prices import USUAL_PERIOD, PastPrices
from pricing.history.price_drops import drop_of
from pricing.history.recent_prices import load_histories
from pricing.history.target_prices import compare_target, suggest_targets
from pricing.listings.shop_titles import load_titles
from pricing.models import Listing, Wine
from pricing.offers.labels import describe_terms
from pricing.offers.price_steps import PriceStep
from pricing.pictures.selectors import find_pictures
from pricing.selectors import WinePrices
from winecellar.cellars.wine_page.subject import WineSubject

TABLE_LENGTH = 100  # rows of the table below the chart


def describe_shop_prices(
    subject: WineSubject, form: WineAlertForm, my_alerts: Sequence[AlertCard], *, range_key: str
) -> dict[str, Any]:
    """Returns this part of the template's context. A bottling that is not listed has no prices, and no picture."""
    wine, prices = subject.wine, subject.prices
    if prices is None:
        return {"prices": None, "pictures": {}}
    steps, currency = prices.steps(), prices.shopper.currency
    offers = prices.all_offers
    history = load_histories([wine.pk], since=prices.until - USUAL_PERIOD)[wine.pk]
    past = PastPrices(history, offers.of(wine.pk), prices.shopper, offers.converter, now=prices.until)
    without_link = {offer.wine_id for offer in prices.offers if not offer.details["url"]}
    on_chart = next((card for card in my_alerts if _is_on_chart(card.alert, currency)), None)
    return {
        "similar_wines": list_similar_wines(wine, ticked=form.ticked_ids if isinstance(form, AlertForm) else []),
        "titles": load_titles([wine.pk], using=router.db_for_read(Listing)),
        "enquiries": load_enquiries(without_link, using=router.db_for_read(Listing)),
        "pictures": find_pictures([wine.pk]),
        "prices": prices,
        "currency": currency,
        "usual_price": past.usual,
        "drop": drop_of(prices.best, past),
        "suggestions": [compare_target(steps, target) for target in suggest_targets(steps)],
        "checks": labels.CHECKS[promises.interval_of_wine(wine.pk)],
        **_describe_history(wine, prices, steps, range_key, on_chart.alert.target if on_chart else None),
        "target_label": on_chart and on_chart.target_label,
    }


def _describe_history(
    wine: Wine, prices: WinePrices, recent: list[PriceStep], key: str, target: Decimal | None
) -> dict[str, Any]:
    """Returns the chart of the range with this key, and the lowest price. Both begin with the wine's first price."""
    now = prices.until
    days = all_days(wine.pk, prices.price_of)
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


def _is_on_chart(alert: Alert, currency: str) -> bool:
    """Returns whether a chart in this currency shows the alert's target. That of a search may be far from this wine."""
    if alert.is_search:
        return False
    return alert.state != Alert.State.PAUSED and alert.target is not None and alert.currency == currency
