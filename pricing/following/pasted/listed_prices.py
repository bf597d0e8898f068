"""Makes the listing of a public bottle. It keeps the confirmed name, so that it never becomes another wine."""

from __future__ import annotations

from dataclasses import asdict, dataclass, replace
from datetime import datetime

from pricing import labels
from pricing.catalogues.readers.rows import MAX_CATEGORY_LENGTH, MAX_PRODUCER_LENGTH, MAX_TEXT_LENGTH
from pricing.catalogues.rows.row_interpreter import MAX_NAME_LENGTH
from pricing.feeds import fields
from pricing.feeds.errors import FeedError
from pricing.following.pasted import documents, stored
from pricing.following.pasted.bottles import read_bottle
from pricing.following.pasted.pins import Pin
from pricing.following.product_pages.product import Variant
from pricing.following.product_pages.variants.listing_details import read_details
from pricing.following.product_pages.wording.captions import read_caption
from pricing.following.sources.services import host_of
from pricing.models import FollowedBottle
from pricing.names.listed import ListedPrice, read_listing


@dataclass(frozen=True, slots=True)
class _Confirmed:
    """The texts that describe the pinned variant, under their names in the evidence."""

    name: str
    size: str
    vintage: str
    terms: str
    gtin: str
    producer: str
    category: str


def listed_price(followed: FollowedBottle, variant: Variant, *, now: datetime) -> ListedPrice:
    """Returns the bottle's listing with the variant's price. Raises FeedError if they cannot be stored."""
    pin = _load_confirmed_pin(followed)
    confirmed, currency = _read_confirmed(pin, variant), pin.variant.currency
    listed = read_listing(
        confirmed.name,
        size=confirmed.size,
        vintage=confirmed.vintage,
        is_vintage_selected=True,
        terms=confirmed.terms,
        gtin=confirmed.gtin,
        producer=confirmed.producer,
        category=confirmed.category,
        tags=pin.reading.product.tags,
    )
    if len(listed.name) > MAX_NAME_LENGTH:
        raise FeedError(422, "invalid_product", labels.NAME_TOO_LONG.format(limit=MAX_NAME_LENGTH), field="title")
    variant_key = documents.variant_key(pin.variant, confirmed.size, confirmed.vintage)
    image_url = variant.image_url if len(variant.image_url) <= MAX_TEXT_LENGTH else ""
    return ListedPrice(
        source_id=followed.listing_id or documents.source_id(followed.source_id, variant_key),
        listed=listed,
        price=fields.read_price(str(variant.price), "price", currency) if variant.price else None,
        currency=currency,
        occurred_at=now,
        in_stock=variant.in_stock,
        offer_details={"url": link_to(pin, variant), "image_url": image_url},
    )


def evidence_for(price: ListedPrice, followed: FollowedBottle, variant: Variant) -> dict[str, object]:
    """Returns the document from which `documents.read_evidence` makes the same price."""
    return {
        "id": followed.source_id,
        "variant": price.source_id.rpartition("/")[2],
        **asdict(_read_confirmed(_load_confirmed_pin(followed), variant)),
        "currency": price.currency,
        "price": str(price.price or ""),
        "in_stock": price.in_stock,
        **price.offer_details,
    }


def link_to(pin: Pin, variant: Variant) -> str:
    return variant.url if host_of(variant.url) == host_of(pin.reading.url) else pin.reading.url


def _load_confirmed_pin(followed: FollowedBottle) -> Pin:
    """Leaves out attributes that were read only after the user had confirmed the bottle."""
    pin, confirmed = stored.load_pin(followed.pin), stored.load_bottle(followed.details)
    product, plain = pin.reading.product, replace(pin.variant, name=pin.variant.own_name)
    is_later = read_bottle(product, pin.variant) != confirmed == read_bottle(product, plain)
    return replace(pin, variant=plain) if is_later else pin


def _read_confirmed(pin: Pin, variant: Variant) -> _Confirmed:
    """Returns the details of the bottle that the user has confirmed.

    The terms are today's if the page says anything about tax: a shop may begin to show prices without it.
    """
    product = pin.reading.product
    details = read_details(product, pin.variant)
    described = variant if read_details(product, variant).tax else pin.variant
    return _Confirmed(
        name=details.title,
        size=f"{details.packing.pack} x {details.packing.size_ml} ml" if details.packing else "",
        vintage=str(details.vintage.year or "NV") if details.vintage else "",
        terms=read_caption(described).terms.strip(),
        gtin=pin.variant.gtin,
        producer=product.producer[:MAX_PRODUCER_LENGTH],
        category=product.category[:MAX_CATEGORY_LENGTH],
    )
