"""Decides about the host of a pasted page, and reads who sees its prices."""

from pricing.following.pasted import hosts
from pricing.models import AnyOffer, PageHost
from tests.helpers.pasted.user import work

MONTROSE = "Château Montrose 2016"


def trust():
    hosts.decide(host=PageHost.objects.get(), decision=PageHost.Decision.TRUSTED)
    work()


def public_prices():
    offers = AnyOffer.objects.filter(terms="", wine__visibility="public", withdrawn_at=None).order_by("price_usd")
    return list(offers.values_list("price_usd", flat=True))


def decide(decision):
    hosts.decide(host=PageHost.objects.get(), decision=decision)
    work()


def readers(emails):
    return sorted(each.partition(":")[0] for each in emails)
