"""Provides the way to order an offer without a link to a wine's page."""

from django import template

from pricing.enquiries import Enquiries
from pricing.offers.enquiry import Enquiry
from pricing.offers.selectors import CurrentOffer

register = template.Library()


@register.filter
def enquiry_about(enquiries: Enquiries, offer: CurrentOffer) -> Enquiry | None:
    return enquiries.get((offer.wine_id, offer.key))
