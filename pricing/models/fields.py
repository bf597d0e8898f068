"""Defines the fields, constraints and lookups that the models share."""

from __future__ import annotations

from collections.abc import Iterable
from decimal import Decimal
from typing import Any, TypeAlias

from django.core.exceptions import ValidationError
from django.db import models
from django.db.models import CharField, Lookup, Q
from django.db.models.fields.json import KeyTransform

from pricing.constants import CURRENCIES, MAX_LINK_LENGTH, TAX_EXCLUDED, TAX_INCLUDED, TAX_UNKNOWN, TAXES
from pricing.countries import COUNTRIES
from pricing.import_settings import ImportSettings
from pricing.sale_states import SaleState
from pricing.terms import MAX_KEY_LENGTH, PLAIN

TAX_LABELS = {TAX_INCLUDED: "with tax", TAX_EXCLUDED: "without tax"}

# numeric(10, 2): up to 99,999,999.99. The dearest bottle ever sold cost half a million.
PRICE_DIGITS, PRICE_DECIMALS = 10, 2
# Prices in other currencies need more digits: a dollar is 26,000 dong.
NATIVE_DIGITS = 14

OptionalAmount: TypeAlias = "models.DecimalField[str | float | Decimal | None, Decimal | None]"


def validate_country(code: str) -> None:
    if code not in COUNTRIES:
        raise ValidationError("Enter a country code of two capital letters, for example GB.")


def validate_currency(code: str) -> None:
    if code not in CURRENCIES:
        raise ValidationError("Enter a currency code of three capital letters, for example EUR.")


def native_price_constraint(name: str) -> models.CheckConstraint:
    """Requires a currency for each native price, which cannot be in dollars."""
    neither = Q(native_price__isnull=True, native_currency="")
    both = Q(native_price__gt=0, native_currency__regex=r"^[A-Z]{3}$") & ~Q(native_currency="USD")
    return models.CheckConstraint(name=name, condition=neither | both)


def tax_field(help_text: str) -> models.CharField[str, str]:
    choices = list(TAX_LABELS.items())
    return models.CharField(max_length=8, blank=True, db_default=TAX_UNKNOWN, choices=choices, help_text=help_text)


def native_price_field(help_text: str = "The price in the merchant's currency, if that is not USD.") -> OptionalAmount:
    return models.DecimalField(
        max_digits=NATIVE_DIGITS, decimal_places=PRICE_DECIMALS, null=True, blank=True, help_text=help_text
    )


def terms_field() -> models.CharField[str, str]:
    """Returns a field for the key of an offer's Terms."""
    return models.CharField(
        max_length=MAX_KEY_LENGTH,
        blank=True,
        default=PLAIN,
        db_default=PLAIN,
        help_text="Such as in_bond,case_6. Empty for a single bottle at an ordinary price.",
    )


def link_field(help_text: str) -> models.CharField[str, str]:
    """Returns a field for a URL that `constants.read_link` has checked."""
    return models.CharField(max_length=MAX_LINK_LENGTH, blank=True, db_default="", help_text=help_text)


def tax_constraint(name: str) -> models.CheckConstraint:
    return models.CheckConstraint(name=name, condition=Q(tax__in=[*TAXES, TAX_UNKNOWN]))


@CharField.register_lookup
@models.TextField.register_lookup
class AnyOf(Lookup):  # type: ignore[type-arg]
    """Sends a long list as one array. `__in` would make a placeholder for each member, which is slow for thousands."""

    lookup_name = "any_of"

    def get_prep_lookup(self) -> list[str]:
        members: Iterable[str] = self.rhs
        return list(members)

    def get_db_prep_lookup(self, value: Any, connection: Any) -> Any:
        return "%s", (value,)

    def as_sql(self, compiler: Any, connection: Any) -> Any:
        left, parameters = self.process_lhs(compiler, connection)
        right, members = self.process_rhs(compiler, connection)
        return f"{left} = ANY ({right}::text[])", (*parameters, *members)


ENDED_STATES = [SaleState.OUT_OF_STOCK.value, SaleState.UNCONFIRMED.value]


def state_field() -> models.TextField[str, str]:
    """Returns the field for a SaleState."""
    return models.TextField(default=SaleState.ON_SALE.value, db_default=SaleState.ON_SALE.value, editable=False)


def reason_field() -> models.TextField[str, str]:
    """Returns the field for an EndReason. It has no choices, so that a new reason needs no migration."""
    return models.TextField(default="", db_default="", editable=False, help_text="Why it is not on sale.")


class ImportSettingsField(models.JSONField):
    """Stores ImportSettings as JSON. To migrations, it is a plain JSONField."""

    def from_db_value(self, value: Any, expression: Any, connection: Any) -> Any:
        stored = super().from_db_value(value, expression, connection)
        return stored if isinstance(expression, KeyTransform) else self.to_python(stored)

    def to_python(self, value: Any) -> Any:
        return ImportSettings.from_json(value) if isinstance(value, dict) else value

    def get_prep_value(self, value: Any) -> Any:
        return super().get_prep_value(value.as_json() if isinstance(value, ImportSettings) else value)

    def value_to_string(self, obj: models.Model) -> Any:
        return self.get_prep_value(self.value_from_object(obj))

    def deconstruct(self) -> tuple[str, str, Any, Any]:
        name, _, args, kwargs = super().deconstruct()
        return name, "django.db.models.JSONField", args, kwargs

    def clone(self) -> Any:
        _, _, args, kwargs = self.deconstruct()
        return models.JSONField(*args, **kwargs)
