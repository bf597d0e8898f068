"""Recognises a price with and without VAT. Pure."""

from decimal import ROUND_HALF_UP, Decimal

from pricing.money import CENT

MAX_TAX_FACTOR = Decimal("1.28")  # Hungary's VAT is 27%
TAX_RATES = (*range(5, 28), Decimal("8.1"), Decimal("25.5"))  # in per cent


def find_tax_factor(net: Decimal, gross: Decimal) -> Decimal | None:
    """Returns a factor such as 1.2 if a rate of VAT leads from one price to the other, give or take a cent."""
    for rate in TAX_RATES:
        factor = 1 + Decimal(rate) / 100
        if abs(net * factor - gross) <= CENT:
            return factor
    return None


def round_to_cent(amount: Decimal) -> Decimal:
    return amount.quantize(CENT, ROUND_HALF_UP)
