"""Records the price of a followed bottle: as the offer of its private wine, or through its public listing."""

from __future__ import annotations

import secrets
from datetime import datetime

from django.db import transaction
from django.db.models import QuerySet

from pricing.constants import LARGEST_PRICE
from pricing.currencies import exchange_rates
from pricing.following.pasted import documents, stored
from pricing.following.pasted.bottles import PageBottle, describe_bottle
from pricing.following.pasted.listed_prices import evidence_for, link_to, listed_price
from pricing.following.product_pages.product import Variant
from pricing.following.product_pages.variants.listing_details import read_details
from pricing.listings import ending, recording
from pricing.models import FollowedBottle, Listing, Merchant, PastedPage, Wine
from pricing.names import keys
from pricing.offers.services import record_observations, withdraw_offers
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from pricing.terms import Terms
from pricing.times import INSTANT


def merchant_of(followed: FollowedBottle) -> Merchant:
    assert followed.source.merchant is not None  # set with the page's first bottle
    return followed.source.merchant


def wine_of(followed: FollowedBottle) -> Wine | None:
    """Returns the private or the public wine. None if an operator has set its listing aside."""
    if followed.private_wine:
        return followed.private_wine
    listing = Listing.objects.filter(merchant=merchant_of(followed), source_id=followed.listing_id).first()
    return listing.wine if listing else None


def page_listings() -> QuerySet[Listing]:
    merchants = PastedPage.objects.values("merchant")
    return Listing.objects.filter(merchant__in=merchants, source_id__startswith=documents.PREFIX)


def listings_of(page: PastedPage) -> QuerySet[Listing]:
    prefix = f"{documents.source_id(page.pk)}/"
    return Listing.objects.filter(merchant=page.merchant_id, source_id__startswith=prefix).order_by("source_id")


def add_private_wine(bottle: PageBottle, *, category: str) -> Wine:
    """Adds a wine with an ID that cannot be guessed. Search and matching never hear of it."""
    facts = describe_bottle(bottle, category=category).facts
    return Wine.objects.create(
        id=f"wn_{secrets.token_hex(12)}",
        visibility=Wine.Visibility.PRIVATE,
        keys_version=keys.VERSION,  # it needs no keys
        name=bottle.name,
        producer=bottle.producer,
        vintage=bottle.vintage.year if bottle.vintage else None,
        vintage_unknown=bottle.vintage is None,
        size_ml=bottle.size_ml,
        colour=facts.colour,
        country=facts.country,
        region=facts.region,
    )


def is_storable(variant: Variant, bottle: PageBottle, *, now: datetime) -> bool:
    """Returns False if a bottle would cost less than a cent, or more than an offer can."""
    if variant.price is None:
        return True
    each = Terms.parse(bottle.terms).per_bottle(variant.price)
    [converted] = exchange_rates.convert_to_usd([PriceObservation.of("", each, bottle.currency, now)])
    return bool(each and converted.price_usd and converted.price_usd <= LARGEST_PRICE)


def record_price(
    followed: FollowedBottle, variant: Variant | None, *, now: datetime, is_later_reading: bool = False
) -> None:
    """Records the variant's price and stock. None is a variant that is missing. Call it in a transaction.

    If `is_later_reading`, a first price is an arrival: the bottle was sold out when its page was pasted.
    """
    pin, merchant, wine_id = stored.load_pin(followed.pin), merchant_of(followed), followed.private_wine_id
    if variant is None or variant.is_price_unread:
        end_offer(followed, EndReason.PRICE_UNREADABLE if variant else EndReason.NOT_ON_PAGE, now=now)
        return
    if wine_id is None:
        _record_listing(followed, variant, now, has_arrivals=is_later_reading)
        return
    if variant.price is None or not variant.in_stock:
        end_offer(followed, EndReason.NOT_ON_PAGE, now=now)
        return
    bottle = stored.load_bottle(followed.details)
    terms = Terms.parse(bottle.terms)
    observation = PriceObservation.of(
        wine_id,
        terms.per_bottle(variant.price),
        bottle.currency,
        now,
        tax=read_details(pin.reading.product, variant).tax,
        terms=bottle.terms,
        case_price=variant.price if terms.is_case else None,
        url=link_to(pin, variant),
        image_url=variant.image_url,
    )
    # checks.py has refused jumps, so that no user's page puts held prices before an operator.
    record_observations(
        merchant=merchant,
        observations=[observation],
        attributes={},
        now=now,
        trusted=True,
        private=True,
        newly_listed=[observation.wine_terms] if is_later_reading else [],
    )


def _record_listing(followed: FollowedBottle, variant: Variant, now: datetime, *, has_arrivals: bool) -> None:
    merchant, price = merchant_of(followed), listed_price(followed, variant, now=now)
    attributes = documents.save_evidence(merchant, evidence_for(price, followed, variant), now=now)
    recording.record_prices(
        merchant=merchant, prices=[price], attributes=attributes, has_arrivals=has_arrivals, now=now
    )


def end_offer(followed: FollowedBottle, reason: EndReason, *, now: datetime) -> None:
    merchant, wine_id = merchant_of(followed), followed.private_wine_id
    if wine_id is None:
        end_listing(merchant, followed.listing_id, reason, now=now)
    else:
        withdraw_offers(merchant=merchant, wine_ids=[wine_id], at=now, reason=reason, now=now, terms=None)


@transaction.atomic
def end_listing(
    merchant: Merchant, listing_id: str, reason: EndReason = EndReason.PAGE_NOT_FOLLOWED, *, now: datetime
) -> None:
    """Ends a page's listing just after its last reading, so that a newer price from the merchant stays."""
    for listing in ending.lock(merchant, [listing_id]):
        if listing.occurred_at:
            ending.end(merchant, [listing], reason, at=listing.occurred_at + INSTANT, now=now, leaves_list=True)
