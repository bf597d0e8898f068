"""Provides a wine's last correction, and the titles of its listings, to the pages of corrections."""

from django import template
from django.utils.html import format_html
from django.utils.safestring import SafeString

from pricing.corrections.selectors import standing_corrections
from pricing.listings.shop_titles import ShopTitles
from pricing.models import AnyOffer, Correction, Listing
from pricing.offers.selectors import CurrentOffer
from pricing.sale_states import SaleState

register = template.Library()


@register.simple_tag
def last_correction(wine_id: str) -> Correction | None:
    """Returns the wine's latest correction that is not undone: 1 query."""
    return standing_corrections([wine_id]).first()


@register.filter
def title_of(titles: ShopTitles, offer: CurrentOffer) -> str:
    return titles.get((offer.wine_id, offer.key), "")


@register.filter
def state_label(offer: AnyOffer) -> str:
    return SaleState(offer.state).label


@register.filter
def quoted_title(listing: Listing) -> SafeString:
    """Returns the shop's title in quotes, with its link and its producer if the listing has them."""
    title = listing.title
    if listing.url:
        title = format_html('<a href="{}" rel="nofollow noopener">{}</a>', listing.url, listing.title)
    if listing.producer:
        return format_html("“{}” by {}", title, listing.producer)
    return format_html("“{}”", title)
