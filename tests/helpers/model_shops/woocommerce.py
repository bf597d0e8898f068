"""A WooCommerce shop, after the responses of WooCommerce 9.8 and 11.0, and of “Discount Rules” 2.6.6.

Its webhooks have fractions of a second, so that tests need not wait. The real ones have whole seconds.
"""

import copy
import html
import json
import re
from datetime import timedelta
from decimal import ROUND_HALF_UP, Decimal
from typing import NamedTuple
from urllib.parse import parse_qsl, urlsplit

from django.conf import settings
from django.utils import timezone

from tests.helpers.model_shops.products import Product, Variant
from tests.helpers.model_shops.shop import ModelShop
from tests.helpers.pictures.shop import Answer

LIST = "/wp-json/wc/store/v1/products?per_page=100&page=1&orderby=id&order=asc"
HEADER = ["ID", "Type", "SKU", "Name", "Published", "Visibility in catalog", "In stock?", "Stock", "Sale price"]
HEADER += ["Regular price", "Parent", "Attribute 1 name", "Attribute 1 value(s)"]
BY_ID = "/?post_type=product&p="
BUTTON = b"<button>Add to cart"
SENDER = "X-WC-Webhook-Source"
DOLLAR = "&#36;"
OWN_PRICES = {
    "club": {"price_factor": Decimal("0.9"), "is_in_club": True},
    "role": {"price_factor": Decimal("0.8")},
    "currency": {"price_factor": Decimal("0.85"), "sign": "&pound;"},
}
PUBLISHED = {"publish": 1, "private": 0, "draft": -1}


class Viewer(NamedTuple):
    """A person to whom the shop displays prices: with the VAT of their address, and `discount` per cent off.

    Plugins for clubs, roles and currencies multiply the product's own price by `price_factor`, and strike out nothing.
    A club's plugin leaves `regular_price` as it is.
    """

    tax_factor: Decimal
    discount: int = 0
    price_factor: Decimal = Decimal(1)
    sign: str = DOLLAR
    is_in_club: bool = False

    def price(self, entered: Decimal) -> Decimal:
        return _round(entered * self.price_factor)

    def sees(self, entered: Decimal) -> Decimal:
        return _round(self.price(entered) * self.tax_factor)

    def pays(self, entered: Decimal) -> Decimal:
        return _round(self.price(entered) * self.tax_factor * (100 - self.discount) / 100)


class WooCommerceShop(ModelShop):
    """`tax_factor` leads from an entered price to the shown one. A plugin takes `discount` per cent off for all.

    Webhooks are written for the `account` that is signed in, or else for a visitor. While `has_location` is false, they
    are written as cron does in a shop that geolocates: without VAT. Another plugin multiplies the prices of visitors by
    `visitors_factor`, but does not run in cron. While `ignores_include`, each request gets the whole list.

    While it `locates_visitors`, its list lacks the VAT that it adds to entered prices. It then also takes us for a
    visitor from a country with `our_vat` per cent, unless we say that we are a crawler. Its own country has 20.
    """

    system = "woocommerce"
    delivery_header, topic_header = "X-WC-Webhook-Delivery-ID", "X-WC-Webhook-Topic"

    def __init__(self, site, products: list[Product], *, tax_factor: Decimal | str = "1", suffix: str = "") -> None:
        super().__init__(site, products)
        self.tax_factor, self.suffix, self.has_location = Decimal(tax_factor), suffix, True
        self.discount, self.visitors_factor = 0, Decimal(1)
        self.ignores_include = self.locates_visitors = False
        self.our_vat = 20
        self.has_quantity_field = True
        self.account: Viewer | None = None
        self.listed_attributes: list[dict] = []  # of each product in its list
        self.address: str | None = site.url("/")  # as its webhooks name it
        site.otherwise = self._answer_for_products

    def send(self, topic: str, document: dict, **headers: str) -> dict:
        return super().send(topic, document, **{SENDER: self.address} | headers)

    def make_copy(self, address: str = "https://staging.example/") -> "WooCommerceShop":
        """Returns a copy as hosts make it: with the products of today, and with the shop's webhooks and secret."""
        clone = copy.copy(self)
        clone.address = address
        clone.products = copy.deepcopy(self.products)
        return clone

    def sign_in_abroad(self, vat: int) -> None:
        """Lets an administrator work whose country has `vat` per cent. That of the shop has 20."""
        self.account = Viewer(self.tax_factor / Decimal("1.2") * (100 + vat) / 100, self.discount)

    def sign_in_with_own_price(self, plugin: str) -> None:
        """Lets an administrator work for whom one of OWN_PRICES applies."""
        self.account = self.webhook_viewer._replace(**OWN_PRICES[plugin])

    def add_long_cache(self) -> None:
        """Puts a cache in front of the shop that keeps the first good answer for each address for ever."""
        kept = {}

        def answer(path: str) -> Answer:
            found = kept.get(path) or self.site.answer(path)
            if found.status == 200:
                kept[path] = copy.copy(found)
            return found

        self.site.in_front = answer

    def shown(self, entered: Decimal) -> Decimal:
        return self.visitor.sees(entered)

    def paid(self, entered: Decimal) -> Decimal:
        return self.visitor.pays(entered)

    @property
    def visitor(self) -> Viewer:
        return Viewer(self.tax_factor, self.discount, self.visitors_factor)

    @property
    def our_viewer(self) -> Viewer:
        if not self.locates_visitors or re.search("bot|crawl|spider", settings.FETCH_USER_AGENT.lower()):
            return self.visitor
        return self.visitor._replace(tax_factor=self.tax_factor / Decimal("1.2") * (100 + self.our_vat) / 100)

    @property
    def list_viewer(self) -> Viewer:
        if self.locates_visitors and self.tax_factor > 1:
            return self.visitor._replace(tax_factor=Decimal(1))
        return self.our_viewer

    @property
    def webhook_viewer(self) -> Viewer:
        if self.account:
            return self.account
        return Viewer(self.tax_factor if self.has_location and not self.locates_visitors else Decimal(1), self.discount)

    def price_html(self, variant: Variant, viewer: Viewer) -> str:
        """The plugin strikes out all that WooCommerce would display, except what that has struck out itself."""
        suffix = f' <small class="woocommerce-price-suffix">{self.suffix}</small>' if self.suffix else ""
        regular, own = (_amount(viewer.sees(price), viewer) for price in (variant.regular, variant.entered))
        struck = ""
        if variant.sale:
            struck = f'<del aria-hidden="true">{regular}</del>'
            own = (
                f' <span class="screen-reader-text">Original price was: {regular}.</span>'
                f'<ins aria-hidden="true">{own}</ins><span class="screen-reader-text">Current price is: {own}.</span>'
            )
        if viewer.discount:
            return f"<del>{own}{suffix}</del>&nbsp;<ins>{_amount(viewer.pays(variant.entered), viewer)}</ins>{suffix}"
        return struck + own + suffix

    def _price_range(self, product: Product) -> str:
        viewer = self.webhook_viewer
        prices = sorted(variant.entered for variant in product.variants)
        ends = sorted({prices[0], prices[-1]})
        own = " &ndash; ".join(self.price_html(Variant(0, end), viewer._replace(discount=0)) for end in ends)
        if not viewer.discount:
            return own
        discounted = " &ndash; ".join(_amount(viewer.pays(end), viewer) for end in ends)
        return f"<del>{own}</del><br><ins>{discounted}</ins>"

    def permalink(self, product: Product, variant: Variant | None = None) -> str:
        query = f"post_type=product&p={product.id}" if product.status == "draft" else f"product={product.handle}"
        choice = f"&attribute_pa_size={variant.size}" if variant and variant.size else ""
        if self.has_pages and product.status != "draft" and not choice:
            return self.site.url(f"/product/{product.handle}/")
        return self.site.url(f"/?{query}{choice}")

    def publish_list(self) -> None:
        """The variations of all products are listed, whether the product is public or not."""
        products, variations = [], []
        for product in self.products:
            entry = self._entry(product, product.variants[0]) | {"is_password_protected": product.has_password}
            if product.has_sizes:
                entry |= {"id": product.id, "type": "variable"}
                for variant in product.variants:
                    own = {"type": "variation", "parent": product.id, "variation": f"Size: {variant.size}"}
                    variations.append(self._entry(product, variant) | own)
            if product.status == "publish":
                products.append(entry)
        self.site.shows("/", b'<!doctype html><link rel="https://api.w.org/" href="/wp-json/">')
        for query, entries in (("catalog_visibility=catalog", products), ("type=variation", variations)):
            self.site.shows(f"{LIST}&{query}", json.dumps(entries).encode(), headers={"X-WP-TotalPages": "1"})
        if self.has_pages:
            self._publish_product_pages()

    def _publish_product_pages(self) -> None:
        """A page also has an address with its ID. Only a product that is published has a page."""
        for path in [path for path in self.site.answers if path.startswith(("/product/", BY_ID))]:
            del self.site.answers[path]
        paths = []
        for product in self.products:
            if product.status == "publish":
                paths.append(f"/product/{product.handle}/")
                for path in (paths[-1], f"{BY_ID}{product.id}"):
                    self._show_page(path, self._write_page(product))
        self.publish_sitemap(paths)

    def _show_page(self, path: str, page: bytes) -> None:
        """PHP's `uniqid` gives the field for the quantity the time of each request. A cache keeps an earlier one."""

        def write_time() -> None:
            at = timezone.now() - timedelta(minutes=14 if self._is_list_frozen else 0)
            field = f'<input id="quantity_{int(at.timestamp()):08x}{at.microsecond:05x}" name="quantity" value="1">'
            answer.body = page.replace(BUTTON, field.encode() + BUTTON) if self.has_quantity_field else page

        answer = Answer(page, headers={"Content-Type": "text/html; charset=utf-8"}, before=write_time)
        self.site.answers[path] = answer

    def _write_page(self, product: Product) -> bytes:
        price = min(self.our_viewer.pays(variant.entered) for variant in product.variants) * self.page_factor
        in_stock = any(map(product.stock_of, product.variants))
        offer = {"@type": "Offer", "price": f"{price:.2f}", "priceCurrency": "USD"}
        offer["availability"] = "InStock" if in_stock else "OutOfStock"
        node = json.dumps({"@context": "https://schema.org", "@type": "Product", "name": product.name, "offers": offer})
        markup = f'<script type="application/ld+json">{node}</script>' if self.has_markup else ""
        content = f'<p class="price">${price:.2f}</p>'
        if product.has_password:
            content = '<form class="post-password-form"></form>'
        elif product.has_sizes:
            content += self._write_form(product)
        else:
            content += "<button>Add to cart</button>" if in_stock else "<p>Out of stock</p>"
        body = f'<body class="single-product postid-{product.id}"><main><h1>{product.name}</h1>{content}</main></body>'
        return f"<!doctype html><html><head>{markup}</head>{body}</html>".encode()

    def _write_form(self, product: Product) -> str:
        """The plugin's discount is only in `price_html`."""
        variations = [
            {
                "variation_id": variant.id,
                "attributes": {"attribute_pa_size": variant.size},
                "display_price": float(self.our_viewer.sees(variant.entered)),
                "display_regular_price": float(self.our_viewer.sees(variant.regular)),
                "price_html": self.price_html(variant, self.our_viewer),
                "is_in_stock": product.stock_of(variant) > 0,
            }
            for variant in product.variants
        ]
        options = "".join(f'<option value="{each.size}">{each.size}</option>' for each in product.variants)
        return (
            f'<form class="variations_form" data-product_variations="{html.escape(json.dumps(variations))}">'
            f'<label for="size">Size</label><select id="size" name="attribute_pa_size">{options}</select>'
            "<button>Add to cart</button></form>"
        )

    def _answer_for_products(self, path: str) -> Answer:
        """Cuts the published list to the IDs in `include`, or to the variations of those in `parent`."""
        query = dict(parse_qsl(urlsplit(path).query))
        part = "type=variation" if query.get("type") == "variation" else "catalog_visibility=catalog"
        whole = self.site.answers.get(f"{LIST}&{part}")
        if whole is None or not path.startswith(LIST):
            return Answer(status=404)
        if self.ignores_include:
            return whole
        entries = json.loads(whole.body)
        for parameter, field in (("include", "id"), ("parent", "parent")):
            if query.get(parameter):
                entries = [entry for entry in entries if str(entry.get(field)) in query[parameter].split(",")]
        return Answer(json.dumps(entries).encode(), whole.status, {"X-WP-TotalPages": "1" if entries else "0"})

    def _entry(self, product: Product, variant: Variant) -> dict:
        viewer = self.list_viewer
        cents, regular = (str(int(viewer.sees(price) * 100)) for price in (variant.entered, variant.regular))
        return {
            "id": variant.id,
            "type": "simple",
            "name": product.name,
            "permalink": self.permalink(product, variant),
            "prices": {"price": cents, "regular_price": regular, "currency_code": "USD", "currency_minor_unit": 2},
            "price_html": self.price_html(variant, viewer),
            "attributes": self.listed_attributes,
            "is_purchasable": True,
            "is_in_stock": product.stock_of(variant) > 0,
        }

    def export_rows(self) -> list[list]:
        rows = [HEADER]
        for product in self.products:
            state = [PUBLISHED[product.status], "visible"]
            if product.has_sizes:
                sizes = ", ".join(variant.size for variant in product.variants)
                stock = "" if product.shared_stock is None else product.shared_stock
                rows.append([product.id, "variable", "", product.name, *state, 1, stock, "", "", "", "Size", sizes])
            for variant in product.variants:
                stock = [int(product.stock_of(variant) > 0), "parent" if variant.stock is None else variant.stock]
                cells = [*stock, variant.sale or "", variant.regular]
                if product.has_sizes:
                    name, parent = f"{product.name} - {variant.size}", f"id:{product.id}"
                    rows.append([variant.id, "variation", "", name, 1, "visible", *cells, parent, "Size", variant.size])
                else:
                    rows.append([variant.id, "simple", f"sku-{variant.id}", product.name, *state, *cells, "", "", ""])
        return rows

    def report_product(self, product: Product, topic: str = "product.updated") -> dict:
        document = self.document(product, product.variants[0])
        document |= {"status": product.status, "post_password": "secret" if product.has_password else ""}
        if product.has_sizes:
            # With a stock of its own, a product ignores that of its variations.
            stock = product.shared_stock
            in_stock = any(each.stock for each in product.variants) if stock is None else stock > 0
            document |= {
                "id": product.id,
                "type": "variable",
                "permalink": self.permalink(product),
                "price_html": self._price_range(product),
                "variations": [variant.id for variant in product.variants],
                "attributes": [{"name": "Size", "options": [variant.size for variant in product.variants]}],
                "manage_stock": stock is not None,
                "stock_quantity": stock,
                "stock_status": "instock" if in_stock else "outofstock",
            }
        return self.send(topic, document)

    def report_variant(self, product: Product, variant: Variant, topic: str = "product.updated") -> dict:
        """A variation is published whatever its product is."""
        if not product.has_sizes:
            return self.report_product(product)
        own = {
            "type": "variation",
            "parent_id": product.id,
            "name": f"{product.name} - {variant.size}",
            "attributes": [{"name": "Size", "option": variant.size}],
        }
        return self.send(topic, self.document(product, variant) | own)

    def report_creation(self, product: Product) -> None:
        for variant in product.variants if product.has_sizes else ():
            self.report_variant(product, variant)
        self.report_product(product)

    def report_restoring(self, product: Product) -> None:
        self.report_product(product)
        for variant in product.variants if product.has_sizes else ():
            self.report_variant(product, variant, "product.restored")
        self.report_product(product, "product.restored")

    def report_deletion(self, product: Product) -> None:
        for id_ in dict.fromkeys([*(variant.id for variant in product.variants), product.id]):
            self.send("product.deleted", {"id": id_})

    def document(self, product: Product, variant: Variant) -> dict:
        viewer = self.webhook_viewer
        return {
            "id": variant.id,
            "type": "simple",
            "name": product.name,
            "status": "publish",
            "permalink": self.permalink(product, variant),
            "date_modified_gmt": timezone.now().replace(tzinfo=None).isoformat(),
            "price": str(viewer.price(variant.entered)),
            "regular_price": str(variant.regular if viewer.is_in_club else viewer.price(variant.regular)),
            "price_html": self.price_html(variant, viewer),
            "tax_status": "taxable",
            "variations": [],
            "manage_stock": "parent" if variant.stock is None else True,
            "stock_quantity": product.stock_of(variant),
            "stock_status": "instock" if product.stock_of(variant) else "outofstock",
        }


def _round(amount: Decimal) -> Decimal:
    return amount.quantize(Decimal("0.01"), ROUND_HALF_UP)


def _amount(price: Decimal, viewer: Viewer) -> str:
    sign = f'<span class="woocommerce-Price-currencySymbol">{viewer.sign}</span>'
    return f'<span class="woocommerce-Price-amount amount"><bdi>{sign}{price:.2f}</bdi></span>'
