"""What a model shop does whatever its system is: it is followed, sends webhooks and exports, and has visitors."""

import csv
import io
import uuid
from datetime import timedelta
from decimal import Decimal

from django.db.models import F
from django.utils import timezone

from jobs.testing import run_pending
from pricing.catalogues import files
from pricing.feeds import credentials
from pricing.following.sources import services
from pricing.models import AnyOffer, CatalogueFile, FetchHost, Merchant, PriceSource
from tests.helpers.feeds import shops
from tests.helpers.model_shops.products import MAGNUM, Product, Variant


class ModelShop:
    """`site` is the web server of its list. Change `products`, and then call the method that reports the change."""

    system = ""
    delivery_header = topic_header = ""

    def __init__(self, site, products: list[Product]) -> None:
        self.site, self.products = site, products
        self.merchant = Merchant.objects.create(
            pk="mch_shop", name="Harbour Wines", currency="USD", default_size_ml=750, website=site.url("")
        )
        credentials.create_secret(
            merchant=self.merchant, note="", now=timezone.now(), text=shops.SECRET, kind=self.system
        )

    def shown(self, entered: Decimal) -> Decimal:
        return entered

    def prices_on_sale(self) -> list[tuple[tuple[int, int], Decimal]]:
        """Returns each price that a visitor can pay, with the number of its cuvée and its size in ml."""
        return [
            ((product.cuvee, 1500 if variant.size == MAGNUM else 750), self.shown(variant.entered))
            for product in self.products
            for variant in product.variants
            if product.is_public and product.stock_of(variant)
        ]

    def best_prices(self) -> dict[tuple[int, int], Decimal]:
        return dict(sorted(self.prices_on_sale(), key=lambda each: each[1], reverse=True))

    def offers(self) -> dict[tuple[int, int], Decimal]:
        """Returns our offers in the form of `best_prices`."""
        current = AnyOffer.objects.filter(merchant=self.merchant, withdrawn_at=None).select_related("wine")
        return {bottle_of(offer.wine): offer.price_usd for offer in current}

    def follow(self) -> None:
        source = services.add_source(address=self.site.url("/"))
        services.check_now(source=source)
        self.settle()
        services.follow(source=source, now=timezone.now())
        self.settle()

    def check(self) -> None:
        services.check_now(source=self.source)
        self.settle()

    @property
    def source(self) -> PriceSource:
        return PriceSource.objects.get(merchant=self.merchant)

    def send_export(self) -> CatalogueFile:
        text = io.StringIO()
        csv.writer(text).writerows(self.export_rows())
        now = timezone.now()
        data = [text.getvalue().encode()]
        file = files.receive(merchant=self.merchant, name="export.csv", data=data, as_of=now, send=True, by="", now=now)
        self.settle()
        file.refresh_from_db()
        assert (file.status, file.error) == ("done", "")
        return file

    def send(self, topic: str, document: dict, **headers: str) -> dict:
        headers |= {self.topic_header: topic, self.delivery_header: uuid.uuid4().hex}
        response = shops.send(self.system, document, headers, merchant=self.merchant.pk)
        assert response.status_code == 202
        assert "unreadable" not in response.json()
        return response.json()

    def settle(self) -> None:
        """Lets the workers finish, with the shop's list as it is now."""
        self.publish_list()
        FetchHost.objects.update(free_at=F("free_at") - timedelta(days=1))
        run_pending()

    def publish_list(self) -> None:
        raise NotImplementedError

    def export_rows(self) -> list[list]:
        raise NotImplementedError

    def report_product(self, product: Product) -> dict:
        """Sends the webhook that follows a change of the product itself."""
        raise NotImplementedError

    def report_variant(self, product: Product, variant: Variant) -> dict:
        raise NotImplementedError

    def report_deletion(self, product: Product) -> None:
        raise NotImplementedError

    def report_creation(self, product: Product) -> None:
        self.report_product(product)


def bottle_of(wine) -> tuple[int, int]:
    return int(wine.name.rpartition(" ")[2]), wine.size_ml
