"""Lets pages of other apps show which offers can be bought here, and which purchases are on the way."""

from django import template

from winecellar.purchases.models import StockItem
from winecellar.purchases.selectors import available_stock, list_deliveries, uses_purchases

register = template.Library()
register.simple_tag(available_stock, name="stock_of")
register.simple_tag(list_deliveries, name="deliveries_to")
register.filter(uses_purchases)


@register.filter
def at_merchant(stock: dict[str, StockItem], merchant_id: str) -> StockItem | None:
    return stock.get(merchant_id)
