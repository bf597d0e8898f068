"""Saving “Choose columns” unchanged gives no false size to a list with sizes in the merchant's own words."""

import pytest

from pricing.models import AnyOffer, CatalogueFile, Merchant
from tests.helpers.catalogues.columns import RIGHTS, open_choice
from tests.helpers.catalogues.importing import csv, go_on, taken
from tests.helpers.pricing.admin import staff

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
ROWS = ("Hollin Barolo,2019,Blle,60.00", "Hollin Barolo,2019,Magnum,130.00", "Marten Rioja,2018,DBt,8.00")


@pytest.mark.parametrize(("name", "rows"), [("Type", ROWS), ("Extra", ROWS), ("Extra", ROWS[:2])])
def test_the_page_proposes_the_column_as_the_size_and_an_unknown_word_gets_no_offer(client, name, rows):
    shop = Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", default_size_ml=750)
    file = taken(shop, csv(*rows, head=f"Wine,Vintage,{name},Price"))
    operator = staff(client, *RIGHTS)

    operator.post(*open_choice(operator, file))
    go_on(CatalogueFile.objects.latest("pk"))

    assert sorted(AnyOffer.objects.values_list("wine__size_ml", "price_usd")) == [(750, 60), (1500, 130)]


@pytest.mark.parametrize(("name", "other"), [("Gamme", "Tradition"), ("Type", "Brut"), ("Type", "")])
def test_one_word_such_as_balthazar_does_not_make_the_size_our_proposal(client, name, other):
    shop = Merchant.objects.create(pk="mch_1", name="Cave Essai", currency="USD", default_size_ml=750)
    rows = (f"Falk Riesling,2019,{other},12.00", "Hollin Barolo,2019,Balthazar,60.00")
    file = taken(shop, csv(*rows, head=f"Wine,Vintage,{name},Price"))
    operator = staff(client, *RIGHTS)

    operator.post(*open_choice(operator, file))
    go_on(CatalogueFile.objects.latest("pk"))

    assert sorted(AnyOffer.objects.values_list("wine__size_ml", "price_usd")) == [(750, 12), (750, 60)]
