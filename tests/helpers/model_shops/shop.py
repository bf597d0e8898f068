"""What a model shop does whatever its system is: it is followed, sends webhooks and exports, and has visitors."""

import csv
import io
import json
import time
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta
from decimal import Decimal
from types import SimpleNamespace
from unittest.mock import patch

from django.db.models import DateTimeField, F
from django.test import override_settings
from django.utils import timezone

from alerts.services import AlertRequest, create_alert
from jobs.models import Delivery
from jobs.testing import run_job, run_pending
from pricing.catalogues import files
from pricing.feeds import credentials
from pricing.fetching import hosts
from pricing.following.sources import services
from pricing.models import AnyOffer, CatalogueFile, FetchHost, ListWait, Merchant, PriceSource
from tests.helpers import cast
from tests.helpers.feeds import shops
from tests.helpers.model_shops.products import Product, ShopWine, Variant
from tests.helpers.pictures.shop import Answer
from winecellar import default_settings

AGED_TIMES = ("due_at", "products_due_at", "products_paced_until", "unanswered_since")
AGED_TIMES += ("unused_webhook_at", "unused_webhook_asked_at")
HOST_TIMES = [field.name for field in FetchHost._meta.fields if isinstance(field, DateTimeField)]


class ModelShop:
    """`site` is the web server of its list. Change `products`, and then call the method that reports the change."""

    system = ""
    folder = ""  # of the address that we follow
    delivery_header = topic_header = ""

    def __init__(self, site, products: list[Product]) -> None:
        self.site, self.products = site, products
        self.has_pages = self.has_markup = False
        self.page_factor = Decimal(1)  # a plugin or a theme applies it on pages only
        self._is_list_frozen = False
        self._keeps_pauses = False
        self._unsent: list[tuple[str, dict, dict]] | None = None
        self.merchant = Merchant.objects.create(
            pk="mch_shop", name="Harbour Wines", currency="USD", default_size_ml=750, website=site.url("")
        )
        credentials.create_secret(
            merchant=self.merchant, note="", now=timezone.now(), text=shops.SECRET, kind=self.system
        )

    def shown(self, entered: Decimal) -> Decimal:
        return entered

    def paid(self, entered: Decimal) -> Decimal:
        return self.shown(entered)

    def prices_on_sale(self) -> list[tuple[ShopWine, Decimal]]:
        """Returns each price that a visitor can pay, with its wine."""
        return [
            (product.wine_of(variant), self.paid(variant.entered) * self.page_factor)
            for product in self.products
            for variant in product.variants
            if product.is_public and product.stock_of(variant)
        ]

    def best_prices(self) -> dict[ShopWine, Decimal]:
        return dict(sorted(self.prices_on_sale(), key=lambda each: each[1], reverse=True))

    def offers(self) -> dict[ShopWine, Decimal]:
        """Returns our offers in the form of `best_prices`."""
        current = AnyOffer.objects.filter(merchant=self.merchant, withdrawn_at=None).select_related("wine")
        return {bottle_of(offer.wine): offer.price_usd for offer in current}

    def follow(self) -> None:
        source = services.add_source(address=self.site.url(f"{self.folder}/"))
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
        if self._unsent is not None:
            self._unsent.append((topic, document, headers))
            return {}
        headers |= {self.topic_header: topic, self.delivery_header: uuid.uuid4().hex}
        response = shops.send(self.system, document, headers, merchant=self.merchant.pk)
        assert response.status_code == 202, response.status_code
        assert "unreadable" not in response.json()
        return response.json()

    def settle(self, *subscriptions: str) -> None:
        """Lets the workers finish, with the shop's list as it is now."""
        if not self._is_list_frozen:
            self.publish_list()
        if not self._keeps_pauses:
            self.free_host()
        run_pending(*subscriptions)

    def free_host(self) -> None:
        FetchHost.objects.update(free_at=F("free_at") - timedelta(days=1))

    def pass_minutes(self, minutes: float, *, runs_job: bool = True) -> None:
        """Ages the waits, the unused webhooks and the next checks, and runs the job that looks after them."""
        passed = timedelta(minutes=minutes)
        ListWait.objects.update(**{column: F(column) - passed for column in ("began_at", "asked_at", "checked_at")})
        checks = Delivery.objects.filter(subscription__name__in=("product-checking", "source-checking"))
        checks.update(visible_at=F("visible_at") - passed)
        age_host(passed)
        for column in AGED_TIMES:
            PriceSource.objects.update(**{column: F(column) - passed})
        if runs_job:
            run_job("due-sources")
        self.settle()

    @contextmanager
    def cached_list(self) -> Iterator[None]:
        """The list stays as it is at the beginning, as in a cache that ignores our parameter."""
        self.publish_list()
        self._is_list_frozen = True
        yield
        self._is_list_frozen = False

    @contextmanager
    def failing_list(self, status: int = 502) -> Iterator[None]:
        with self.cached_list():
            for answer in self.site.answers.values():
                answer.status = status
            yield

    @contextmanager
    def usual_pauses(self) -> Iterator[None]:
        """We pause between requests as a site does by default. Only `pass_minutes` ends a pause of some length."""
        pauses = override_settings(FETCH_PAUSE=default_settings.FETCH_PAUSE)
        clock = SimpleNamespace(monotonic=time.monotonic, sleep=lambda _: age_host(default_settings.FETCH_PAUSE))
        self._keeps_pauses = True
        with pauses, patch.object(hosts, "time", clock):
            yield
        self._keeps_pauses = False

    @contextmanager
    def outage(self, answer: Answer) -> Iterator[None]:
        """The shop's public side gives this answer to everything, while it goes on selling and sending webhooks."""
        usual = self.site.in_front
        self.site.in_front = lambda _: answer
        yield
        self.site.in_front = usual

    def fail_once(self) -> None:
        """The next request gets a 502."""
        usual = self.site.in_front

        def fail(_: str) -> Answer:
            self.site.in_front = usual
            return Answer(status=502)

        self.site.in_front = fail

    @contextmanager
    def late_webhooks(self) -> Iterator[None]:
        """They are delivered at the end, with the times of their changes."""
        self._unsent = unsent = []
        yield
        self._unsent = None
        for topic, document, headers in unsent:
            self.send(topic, document, **headers)

    @contextmanager
    def reading(self) -> Iterator[None]:
        """We have downloaded the list at the beginning, and import it at the end, after any further download."""
        services.check_now(source=self.source)
        self.settle("source-checking")
        yield
        self.settle("source-checking")
        self.settle()

    def show_pages(self, *, has_markup: bool = True) -> None:
        """Until then, its product pages are missing, which spares a test the time for reading them."""
        self.has_pages, self.has_markup = True, has_markup

    def publish_pages(self, prices: dict[str, tuple[str, Decimal, Decimal]]) -> None:
        """`prices` has each page's name, the price in its markup and the displayed one, by its path."""
        for path, (name, marked_up, displayed) in prices.items():
            offer = {"@type": "Offer", "price": f"{marked_up:.2f}", "priceCurrency": "USD", "availability": "InStock"}
            product = json.dumps({"@context": "https://schema.org", "@type": "Product", "name": name, "offers": offer})
            markup = f'<script type="application/ld+json">{product}</script>' if self.has_markup else ""
            body = f'<main><h1>{name}</h1><p class="price">${displayed:.2f}</p><button>Add to cart</button></main>'
            page = f"<!doctype html><html><head>{markup}</head><body>{body}</body></html>"
            self.site.shows(path, page.encode(), headers={"Content-Type": "text/html; charset=utf-8"})
        self.publish_sitemap(list(prices))

    def publish_sitemap(self, paths: list[str]) -> None:
        urls = "".join(f"<url><loc>{self.site.url(path)}</loc></url>" for path in paths)
        sitemap = f'<urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">{urls}</urlset>'
        self.site.shows("/sitemap.xml", sitemap.encode())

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

    def report_restoring(self, product: Product) -> None:
        self.report_product(product)

    def report_creation(self, product: Product) -> None:
        self.report_product(product)


def age_host(passed: timedelta) -> None:
    FetchHost.objects.update(**{column: F(column) - passed for column in HOST_TIMES if column != "robots_at"})


def bottle_of(wine) -> ShopWine:
    return ShopWine(int(wine.name.rpartition(" ")[2]), wine.size_ml, wine.vintage)


def watch_stock(wine) -> None:
    """Gives Carol an alert for the wine's return. As on the site, it notes whether the wine is in stock now."""
    create_alert(user=cast.person("carol"), wine=wine, alert_request=AlertRequest(kind="back"), now=timezone.now())


def watch_vintages(wine) -> None:
    """Gives Bob an alert that each vintage of the wine meets."""
    wanted = AlertRequest(target=Decimal(200), currency="USD", any_vintage=True)
    create_alert(user=cast.person("bob"), wine=wine, alert_request=wanted, now=timezone.now())
