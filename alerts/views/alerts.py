"""Shows a person's alerts. Another person's alert is a 404."""

from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_safe

from alerts import labels, services
from alerts.cover.found import list_found
from alerts.cover.reach import Reach
from alerts.cover.unread import unread_of_alert
from alerts.models import Alert
from alerts.views import promises
from alerts.views.forms import AlertForm, BaseAlertForm
from alerts.views.near_names import near_alert
from alerts.views.person import is_confirmed, user_id
from alerts.views.search_form import SearchAlertForm
from alerts.views.selectors import (
    DEFAULT_SORT,
    FILTERS,
    OLD_FILTERS,
    SORTS,
    AlertCard,
    get_alert,
    get_log,
    get_reach,
    is_last_alert_unsent,
    last_alert_price,
    list_alerts,
)
from alerts.views.similar_wines import list_similar_wines
from pricing.currencies.display_currency import current_reader
from pricing.following import unread_prices
from pricing.pictures.selectors import find_pictures
from pricing.selectors import merchant_names

UNDO = "undo-alerts"  # the session key of the last action, which can be undone
FOUND_SHOWN = 5  # wines on the page of an alert for a search
LONGEST_ID = 18  # digits that always fit into a bigint


@login_required
@require_safe
def alert_list(request: HttpRequest) -> HttpResponse:
    filter_name, sort = request.GET.get("show", "all"), request.GET.get("sort", "")
    filter_name = filter_name if filter_name in FILTERS else OLD_FILTERS.get(filter_name, "all")
    sort = sort if sort in SORTS else DEFAULT_SORT
    after = request.GET.get("after", "")
    page = list_alerts(
        user_id=user_id(request),
        confirmed=is_confirmed(request),
        filter_name=filter_name,
        sort=sort,
        after=read_id(after),
        now=timezone.now(),
    )
    is_any_active = is_confirmed(request) and not {"watching", "met"}.isdisjoint(page.counts)
    promise = ""
    if is_any_active:
        outlook = promises.find_outlook(user_id(request))
        promise = promises.describe_promise(outlook, promises.interval_of_person(user_id(request)))
    context = {
        "page": page,
        "promise": promise.removeprefix(labels.ALERT_ACTIVE),
        "shown": filter_name,
        "filters": [(name, label, page.counts.get(name, 0)) for name, label in FILTERS.items()],
        "sort": sort,
        "sorts": SORTS.items(),
        "is_filtered_or_sorted": filter_name != "all" or sort != DEFAULT_SORT,
        "undo": request.session.get(UNDO, {}).get("words"),
        "pictures": find_pictures(wine.pk for card in page.cards if (wine := card.alert.wine or card.wine)),
        "is_later": bool(after),
    }
    return render(request, "alerts/list.html", context)


@login_required
@require_safe
def alert_page(request: HttpRequest, pk: int) -> HttpResponse:
    card = find_alert(request, pk)
    found = list_found(user_id=user_id(request), alert_id=pk, size=FOUND_SHOWN)[0] if card.found_count else []
    outlook = promises.find_outlook(user_id(request), alert_id=pk)
    log = get_log(card.alert, outlook.route)
    context = {
        "card": card,
        "alert": card.alert,
        # Functions, since the page shows one of them at most.
        "promise": lambda: promises.describe_promise(outlook, promises.interval_of_alert(card.alert)),
        "exception": lambda: promises.describe_exception(outlook).removeprefix(labels.ALERT_ACTIVE),
        "checks": lambda: labels.CHECKS[promises.interval_of_alert(card.alert)],
        "found": found,
        "pictures": find_pictures([row.match.wine_id for row in found]) if found else {},
        "log": log,
        "last_price": last_alert_price(card.alert, log),
        "is_last_unsent": is_last_alert_unsent(log),
        "notify": outlook.verb,
        "notify_again": labels.notify_again(card.alert) if outlook.is_emailed else "",
        "own_currency": current_reader().currency,
        "last_day": labels.last_day(card.alert),
        "undo_days": labels.undo_days(),
    }
    # While the alert is being checked, a script reloads only its status.
    if "standing" in request.GET:
        reach = None if card.status == labels.CHECKING else get_reach(card.alert)
        return render(request, "alerts/_status.html", context | {"reach": reach})
    return render(request, "alerts/detail.html", context | _describe_reach(card.alert))


@login_required
@require_http_methods(["GET", "HEAD", "POST"])
def alert_edit(request: HttpRequest, pk: int) -> HttpResponse:
    card = find_alert(request, pk)
    if card.alert.deleted_at is not None:
        return redirect("alert", pk=pk)
    now = timezone.now()
    form = _edit_form(request, card.alert)
    if request.method == "POST" and form.is_valid():
        try:
            services.change_alert(alert=card.alert, alert_request=form.alert_request(), now=now)
        except services.AlertRefusedError as error:
            form.add_error(error.field, str(error))
        except Alert.DoesNotExist as error:
            raise Http404("Deleted meanwhile") from error
        else:
            messages.success(request, labels.changed(card.alert, confirmed=is_confirmed(request)))
            return redirect("alert", pk=pk)
    context: dict[str, object] = {"card": card, "alert": card.alert, "form": form, **_describe_reach(card.alert)}
    if card.alert.wine and isinstance(form, AlertForm):
        context["similar_wines"] = list_similar_wines(card.alert.wine, ticked=form.ticked_ids)
    return render(request, "alerts/edit.html", context)


def _describe_reach(alert: Alert) -> dict[str, object]:
    """Returns the context of _reach.html or _no_reach.html, and of _unread_products.html."""
    if alert.deleted_at or (alert.wine and alert.wine.retired_at):
        return {}
    reach = get_reach(alert)
    unread_products = unread_of_alert(alert, country=current_reader().country, now=timezone.now())
    context: dict[str, object] = {"reach": reach, "unread_products": unread_products}
    if reach.is_empty:
        return context | {"near": near_alert(alert)}
    return context | {"unread_prices": _list_unread_prices(alert, reach)}


def _list_unread_prices(alert: Alert, reach: Reach) -> list[unread_prices.UnreadWinePrice]:
    """Leaves out the shops that do not count for the alert, and those that we cannot read at all."""
    readable = {shop.merchant_id for shop in reach.shops if not shop.trouble}
    unread = unread_prices.of_wines(reach.wine_ids, user_id=alert.user_id)
    return [price for price in unread if price.merchant_id in readable]


def _edit_form(request: HttpRequest, alert: Alert) -> BaseAlertForm:
    data, today = request.POST or None, timezone.localdate()
    if alert.wine_id is None:
        form = SearchAlertForm(data, alert=alert, today=today)
        if corrected := request.GET.get("q"):
            form.initial["q"] = corrected
        return form
    return AlertForm(data, merchants=merchant_names(alert.wine_id), alert=alert, today=today)


def read_id(text: str) -> int | None:
    return int(text) if text.isascii() and text.isdigit() and len(text) <= LONGEST_ID else None


def find_alert(request: HttpRequest, pk: int) -> AlertCard:
    """Returns the person's alert. Raises Http404 for another person's, as if it did not exist."""
    try:
        return get_alert(user_id=user_id(request), pk=pk, confirmed=is_confirmed(request), now=timezone.now())
    except Alert.DoesNotExist as error:
        raise Http404("No such alert of this person") from error
