"""Has the followed Shopify shops checked at once, since only a check tells whether their webhooks have our prices."""

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.models import Merchant, PriceSource, SigningSecret
from pricing.shop_systems.waits import early_readings


def check_shops(run: Run) -> None:
    shops = PriceSource.shops.filter(kind=PriceSource.Kind.SHOPIFY).exclude(stated__has_key="market")
    secrets = SigningSecret.objects.all()  # of any kind, since a worker may read only their merchants
    merchants = Merchant.objects.filter(pk__in=shops.values("merchant")).filter(pk__in=secrets.values("merchant"))
    for done, merchant in enumerate(merchants, start=1):
        with run.fenced():
            early_readings.ask_for_list(merchant, now=database.now())
        run.progress(done)
