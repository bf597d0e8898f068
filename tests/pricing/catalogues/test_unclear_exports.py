"""A row of a shop's export gets no offer while we do not know its VAT or its stock."""

import pytest

from pricing.models import AnyOffer, CatalogueRemark, Merchant
from tests.helpers.catalogues.importing import csv, taken

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
WOOCOMMERCE = 'ID,Type,SKU,Name,Published,"In stock?",Stock,"Regular price"'
BOTTLE = "1,simple,,Bodega Alba Malbec 2019,1,1,,55"
SHOPIFY = "Handle,Title,Option1 Value,Variant Inventory Tracker,Variant Inventory Policy,Variant Price"


def shop(**fields):
    return Merchant.objects.create(id="mch_a", name="Shop A", default_size_ml=750, **({"currency": "USD"} | fields))


def online():
    return sorted(AnyOffer.objects.filter(withdrawn_at=None).values_list("price_usd", flat=True))


@pytest.mark.parametrize(
    ("merchant", "settings", "prices"),
    [
        ({"country": "GB"}, {}, []),
        ({"country": "GB", "tax": "included"}, {}, [55]),
        ({"country": "GB"}, {"tax": "excluded"}, [55]),
        ({"country": "US"}, {}, [55]),
        ({}, {}, [55]),
    ],
)
def test_woocommerces_prices_need_a_word_on_vat_where_it_may_come_on_top(merchant, settings, prices):
    taken(shop(**merchant), csv(BOTTLE, head=WOOCOMMERCE), **settings)
    assert online() == prices


def test_without_a_country_the_currency_says_whether_vat_may_come_on_top():
    file = taken(shop(currency="GBP"), csv(BOTTLE, "2,simple,,Bodega Brisa Malbec 2019,1,0,,9", head=WOOCOMMERCE))
    assert (file.rejected, file.kept) == (1, 1)
    assert "VAT" in CatalogueRemark.objects.get().reason


def test_a_row_that_names_its_tax_needs_no_answer_and_the_others_follow_it():
    merchant = shop(country="GB")
    export = csv(BOTTLE, "2,simple,,Bodega Brisa Malbec 2019 In Bond,1,1,,30", head=WOOCOMMERCE)
    taken(merchant, export)
    assert online() == [30]
    Merchant.objects.update(tax="included")
    taken(Merchant.objects.get(), export, hours=1)
    assert online() == [30, 55]


def test_shopifys_variant_needs_a_quantity_if_it_can_sell_out():
    rows = (
        "alba,Bodega Alba Malbec 2019,Default Title,shopify,deny,10",
        "brisa,Bodega Brisa Malbec 2019,Default Title,shopify,continue,20",
        "cumbre,Bodega Cumbre Malbec 2019,Default Title,,deny,30",
    )
    taken(shop(), csv(*rows, head=SHOPIFY))
    assert online() == [20, 30]
    assert "no quantity" in CatalogueRemark.objects.get().reason
