"""Serves the page of a wine that a household owns or drank, and creates its alert."""

from django.contrib import messages
from django.core.paginator import Paginator
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.http import require_POST, require_safe

from alerts.services import AlertRefusedError, DuplicateAlertError
from alerts.views.person import is_confirmed
from alerts.views.promises import confirm_creation
from pricing.currencies.display_currency import shown_currency
from pricing.views import page_number
from winecellar.cellars.models import Cellar
from winecellar.cellars.my_wines.cellar_names import CellarNames, MyWine
from winecellar.cellars.my_wines.labels import describe_held
from winecellar.cellars.my_wines.selectors import list_shop_prices, load_records
from winecellar.cellars.my_wines.wine_alerts import create_wine_alert, find_alert
from winecellar.cellars.views.helpers import own_cellar, signed_in_user

NOTES_PER_PAGE = 50


@own_cellar
@require_safe
def my_wine_page(request: HttpRequest, cellar: Cellar, kind: str, pk: int) -> HttpResponse:
    wine = find_my_wine(cellar, kind, pk)
    (record,) = load_records(cellar, [wine])
    context = {
        "wine": wine,
        "record": record,
        "held": describe_held(record),
        "notes": Paginator(record.notes, NOTES_PER_PAGE).get_page(max(page_number(request), 1)),
        "prices": list_shop_prices(wine),
        "alert": find_alert(user_id=signed_in_user(request).pk, wine=wine),
    }
    return render(request, "cellar/my_wines/wine.html", context)


@own_cellar
@require_POST
def create_alert(request: HttpRequest, cellar: Cellar, kind: str, pk: int) -> HttpResponse:
    wine = find_my_wine(cellar, kind, pk)
    try:
        alert = create_wine_alert(
            user=signed_in_user(request),
            wine=wine,
            prices=list_shop_prices(wine),
            currency=shown_currency(),
            now=timezone.now(),
        )
    except DuplicateAlertError as error:
        messages.info(request, str(error))
        return redirect("alert", pk=error.alert.pk)
    except AlertRefusedError as error:
        messages.error(request, str(error))
        return redirect(wine.url)
    messages.success(request, confirm_creation(alert, confirmed=is_confirmed(request)))
    return redirect("alert", pk=alert.pk)


def find_my_wine(cellar: Cellar, kind: str, pk: int) -> MyWine:
    row = (kind, pk)
    wine = CellarNames(cellar.pk).find_by_rows([row]).get(row)
    if wine is None:
        raise Http404("Not a bottle or note of this user's cellar")
    return wine
