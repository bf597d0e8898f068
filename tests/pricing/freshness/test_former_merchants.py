"""An operator ends the offers of a merchant that has stopped sending."""

import pytest
from django.core import mail
from django.db.models import F

from jobs.testing import run_pending
from pricing.models import AnyOffer, Listing, Merchant, Wine
from tests.helpers.cast import alert
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.pricing.admin import act, staff

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
ROWS = ("1,Bodega Alba Malbec 2019 75cl,30,USD", "2,Bodega Alba Malbec 2019 75cl,20,USD", "3,Alba Jeroboam,90,USD")


def send(sender, hours=0):
    taken(sender, csv(*ROWS, head="id,title,price,currency"), hours=hours)
    run_pending()


def online():
    return sorted(AnyOffer.objects.filter(withdrawn_at=None).values_list("merchant", "price_usd"))


def test_only_its_offers_lapse_and_its_next_list_brings_them_back_without_an_email(client):
    former, other = (Merchant.objects.create(id=f"mch_{name}", name=f"Shop {name}") for name in "ab")
    send(former)
    send(other)
    alert(None, kind="back", state="fired", wine=Wine.objects.get(), merchant=former)

    staff(client, "view_merchant")
    act(client, Merchant, "end_offers", former)
    assert len(online()) == 2

    staff(client, "view_merchant", "change_merchant")
    assert "1 offer" in act(client, Merchant, "end_offers", former)
    assert online() == [(other.pk, 20)]
    assert AnyOffer.objects.filter(withdrawn_at=F("lapsed_at")).count() == 1
    assert not Listing.objects.filter(merchant=former).exclude(price=None).exists()

    send(former, hours=1)
    assert (online(), mail.outbox) == ([(former.pk, 20), (other.pk, 20)], [])
