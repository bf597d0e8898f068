"""Pausing, removing and resuming a merchant, in any order, puts only the prices of its current list on sale."""

import pytest

from pricing.models import AnyOffer, Merchant, PriceSource
from tests.helpers.catalogues.importing import csv
from tests.helpers.catalogues.stages import _leave_no_stage  # noqa: F401
from tests.helpers.catalogues.uploading import press, publish, sign_in, upload
from tests.helpers.model_shops.products import simple
from tests.helpers.model_shops.woocommerce import WooCommerceShop
from tests.helpers.sources.following import check
from tests.helpers.sources.linking import HEAD, MEYNEY, MONTROSE, edition, open_merchant
from tests.helpers.sources.servers import site

__all__ = ["site"]

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
OFFLINE = [("Pause merchant", "Resume merchant"), ("Remove merchant", "Restore merchant")]


@pytest.fixture
def operator(client):
    return sign_in(client, "change_pricesource")


def click(operator, *buttons):
    for button in buttons:
        press(open_merchant(operator), button)


def count_offers():
    return AnyOffer.objects.filter(withdrawn_at=None).count()


def test_a_wine_that_left_the_list_during_a_pause_does_not_return_after_the_next(operator):
    publish(upload(operator, edition()))
    click(operator, "Pause merchant")
    publish(upload(operator, csv(f"{MONTROSE},155", f"{MEYNEY},32", head=HEAD)))
    click(operator, "Pause merchant", "Resume merchant")
    assert count_offers() == 2


@pytest.mark.parametrize("buttons", OFFLINE)
def test_the_offers_of_a_removed_shop_do_not_return_with_those_of_its_later_list(operator, site, buttons):
    WooCommerceShop(site, [simple(11, 1, 40), simple(12, 2, 50)]).follow()
    click(operator, "Remove merchant")
    check(PriceSource.shops.get())
    publish(upload(operator, edition(), merchant=Merchant.objects.get().name))
    assert count_offers() == 3
    click(operator, *buttons)
    assert count_offers() == 3
