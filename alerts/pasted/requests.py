"""Creates an alert for a pasted page: at once if we get the shop's whole list, else when the user has confirmed it."""

from __future__ import annotations

from datetime import datetime
from decimal import Decimal

from django.contrib.auth import get_user_model
from django.db import transaction

from alerts import labels, services
from alerts.models import Alert, PageRequest
from alerts.pasted import upkeep
from alerts.services import AlertRequest
from pricing.following.pasted import prices
from pricing.following.pasted import services as pages
from pricing.following.pasted.bottles import PageBottle
from pricing.following.pasted.pins import Pin
from pricing.models import Merchant, Wine
from pricing.offers.selectors import load_offers


def paste_page(*, user_id: int, address: str, target: Decimal | None, currency: str, now: datetime) -> PageRequest:
    """Raises SourceRefusedError or AlertRefusedError."""
    with transaction.atomic():
        source, wine = pages.add_page(address=address, now=now)
        request = PageRequest(user_id=user_id, source=source, target=target, currency=currency, created_at=now)
        if wine:
            request.alert = _create_alert(request, wine, None, now)
        request.save()
    return request


def confirm(*, request: PageRequest, pin: Pin, bottle: PageBottle, wants_other_shops: bool, now: datetime) -> None:
    """Follows the bottle and creates its alert. Raises SourceRefusedError or AlertRefusedError."""
    with transaction.atomic():
        followed = pages.follow_bottle(
            user_id=request.user_id,
            source=request.source,
            pin=pin,
            bottle=bottle,
            wants_other_shops=wants_other_shops,
            now=now,
        )
        if (wine := prices.wine_of(followed)) is None:
            raise services.AlertRefusedError(labels.WINE_RETIRED)
        is_for_all = wants_other_shops and not wine.is_private and pin.variant.in_stock
        request.alert = _create_alert(request, wine, None if is_for_all else prices.merchant_of(followed), now)
        request.save(update_fields=["alert", "target"])
        upkeep.add_other_shops(followed, now=now)


def _create_alert(request: PageRequest, wine: Wine, merchant: Merchant | None, now: datetime) -> Alert:
    offers = [each for each in load_offers([wine.pk]).of(wine.pk) if not merchant or each.merchant_id == merchant.pk]
    alert_request = AlertRequest(
        kind=Alert.Kind.THRESHOLD if request.target else Alert.Kind.ANY,
        target=request.target,
        currency=request.currency,
        merchant=merchant,
        includes_untaxed=bool(offers) and all(offer.is_untaxed for offer in offers),  # the user has chosen that price
    )
    try:
        user = get_user_model()(pk=request.user_id)
        return services.create_alert(user=user, wine=wine, alert_request=alert_request, now=now)
    except services.DuplicateAlertError as error:
        return error.alert
