"""Looks up how a currency is written in its own country, in Babel's copy of the Unicode CLDR. Pure."""

from __future__ import annotations

from contextlib import suppress
from functools import cache

from babel import UnknownLocaleError
from babel.languages import get_official_languages
from babel.numbers import get_currency_symbol

from pricing.money.currency_marks import currencies_of


@cache
def find_local_signs(currency: str) -> tuple[str, ...]:
    """Returns a currency's signs that we do not know otherwise, such as “S/” for PEN. Takes "" for none."""
    country = currency[:2]  # so ISO 4217 forms its codes
    locales = ["en"] + [f"{language}_{country}" for language in get_official_languages(country, de_facto=True)]
    signs = set()
    for locale in locales:
        with suppress(UnknownLocaleError):
            signs.add(get_currency_symbol(currency, locale))
    return tuple(sorted(sign for sign in signs if sign and not currencies_of(sign)))
