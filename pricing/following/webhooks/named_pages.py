"""Lets the page of a webhook's product wait, in a shop that we read page by page."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from django.db import transaction

from pricing.constants import PAGE_PREFIX
from pricing.following.product_pages.document import absolute_url
from pricing.following.shops.price_lists import host_name, website_of
from pricing.following.shops.sitemap.pages import page_key
from pricing.following.shops.sitemap.sitemaps import is_followed
from pricing.following.shops.webhook_fields import NamedProduct, ShopUpdate
from pricing.following.shops.woocommerce import variations
from pricing.following.shops.woocommerce.addresses import find_other_sender
from pricing.listings.results import KeptReason, ListingResult
from pricing.models import Listing, Merchant, PriceSource, SitemapPage
from pricing.sale_states import EndReason
from pricing.shop_systems.waits import lapses, list_waits
from pricing.shop_systems.waits.list_waits import NO_ANSWER, NOT_ON_SALE


def record(
    merchant: Merchant, shop: PriceSource, update: NamedProduct | ShopUpdate, headers: Mapping[str, str], now: datetime
) -> list[ListingResult]:
    """Returns a result for each product that the webhook names. Call it in a transaction."""
    if isinstance(update, ShopUpdate):
        _begin_waits(merchant, _find_by_link(shop, update.url), is_for_sale=True, now=now)
        return [ListingResult(price.system_id, None, KeptReason.ASKING_SHOP) for price in update.prices]

    variations.add(merchant, {update.parent: [update.system_id]} if update.parent else {})
    product = variations.find_products(merchant.pk, [update.system_id]).get(update.system_id, update.system_id)
    is_own_page = product == update.system_id
    keys = list(SitemapPage.objects.filter(source=shop, system_id=product).values_list("url_hash", flat=True))
    may_be_copy = bool(find_other_sender(headers, list_url=website_of(shop.url)))
    if not keys and not may_be_copy:
        if is_own_page and update.is_public:
            _add_page(shop, update.url, now)
        keys = _find_by_link(shop, update.url)
        SitemapPage.objects.filter(source=shop, url_hash__in=keys).update(system_id=product)

    is_withdrawn = not update.is_public or not (update.in_stock or update.is_variable)
    _begin_waits(merchant, keys, is_for_sale=may_be_copy or not (is_own_page and is_withdrawn), now=now)
    return [ListingResult(update.system_id, None, KeptReason.ASKING_SHOP)]


def _find_by_link(shop: PriceSource, link: str) -> list[str]:
    """Returns the keys of the product pages at this link, which may have a variation's options."""
    url = absolute_url(shop.url, link)
    if not url:
        return []
    keys = {page_key(url), page_key(url.partition("?")[0])} - {page_key("/")}
    return list(SitemapPage.objects.filter(source=shop, url_hash__in=keys).values_list("url_hash", flat=True))


def _add_page(shop: PriceSource, link: str, now: datetime) -> None:
    url = absolute_url(shop.url, link)
    if url and host_name(url) == host_name(shop.url) and is_followed(url, shop.folder):
        page = SitemapPage(
            source=shop, url_hash=page_key(url), url=url, listed_at=shop.listed_at or now, is_product=True
        )
        SitemapPage.objects.bulk_create([page], ignore_conflicts=True)


def _begin_waits(merchant: Merchant, keys: list[str], *, is_for_sale: bool, now: datetime) -> None:
    pages = [f"{PAGE_PREFIX}{key}" for key in keys]
    answers = dict.fromkeys(pages, NO_ANSWER if is_for_sale else NOT_ON_SALE)
    list_waits.begin(merchant, answers, unanswered=pages, now=now)
    lapses.lapse_after_commit(merchant, now=now)

    def hide() -> None:  # only the page can tell that it has sold out: a hidden product still has one
        for page in pages:
            lapses.lapse_all(
                merchant, Listing.objects.filter(source_id__startswith=page), reason=EndReason.MAY_BE_WITHDRAWN, now=now
            )

    if not is_for_sale:
        transaction.on_commit(hide, robust=True)
