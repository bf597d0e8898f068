"""The value of a bottle in plain Python, to compare the product's SQL with."""

from dataclasses import dataclass
from datetime import date
from decimal import ROUND_HALF_UP, Decimal
from typing import NamedTuple

from winecellar.cellars.models import Bottle
from winecellar.cellars.value_sources import Source


class ShopPrice(NamedTuple):
    usd: Decimal
    size_ml: int
    seen_on: date | None = None  # if no shop has it any more


@dataclass
class Valuer:
    currency: str
    rates: dict[str, Decimal]
    scales_by_size: bool

    def convert(self, amount, currency):
        if amount is None or currency not in self.rates:
            return None
        if currency != self.currency:
            amount = amount * self.rates[self.currency] / self.rates[currency]
        return amount.quantize(Decimal("0.01"), ROUND_HALF_UP) or None

    def value(self, bottle: Bottle, price: ShopPrice | None) -> tuple[Decimal | None, Source, date | None]:
        if own := self.convert(bottle.own_value, bottle.own_currency):
            return own, Source.OWN, None
        imported = self.convert(bottle.imported_value, bottle.imported_currency)
        fits = price and (self.scales_by_size or price.size_ml == bottle.size_ml)
        if fits and (by_shop := self.convert(price.usd * bottle.size_ml / price.size_ml, "USD")):
            if price.seen_on is None:
                return by_shop, Source.OFFER, None
            if not imported or bottle.imported_value_on <= price.seen_on:
                return by_shop, Source.LAST_OFFER, price.seen_on
        if imported:
            return imported, Source.IMPORTED, bottle.imported_value_on
        if paid := self.convert(bottle.paid, bottle.paid_currency):
            return paid, Source.PAID, None
        return None, Source.NONE, None
