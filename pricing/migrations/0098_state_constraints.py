"""Ties the state of a listing or an offer to its reason, and to its price or the time of its end."""

from django.contrib.postgres.operations import AddConstraintNotValid
from django.db import migrations, models
from django.db.models import Q

ENDED = ["out_of_stock", "unconfirmed"]


class Migration(migrations.Migration):
    dependencies = [("pricing", "0097_fill_sale_states")]

    operations = [
        AddConstraintNotValid(
            "anyoffer",
            models.CheckConstraint(
                name="pricing_anyoffer_state",
                condition=Q(state="on_sale", reason="", withdrawn_at=None)
                | (Q(state__in=ENDED, withdrawn_at__isnull=False) & ~Q(reason="")),
            ),
        ),
        AddConstraintNotValid(
            "listing",
            models.CheckConstraint(
                name="pricing_listing_state",
                condition=Q(state="on_sale", reason="", price__isnull=False, last_price=None)
                | (Q(state__in=ENDED, price=None, state_since__isnull=False) & ~Q(reason="")),
            ),
        ),
    ]
