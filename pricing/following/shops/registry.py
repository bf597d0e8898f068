"""Lists the shop systems: their price lists, their webhooks and the formats of their files."""

from __future__ import annotations

import re
from types import ModuleType
from typing import Protocol

from pricing.catalogues.readers.detect_format import EXPORTS_BY_HEADER, EXPORTS_BY_ROWS
from pricing.catalogues.readers.open_catalogue import READERS, TABLES
from pricing.catalogues.readers.options import Format
from pricing.following.shops.price_lists import HomePage, PriceList
from pricing.following.shops.shopify import export as shopify_export
from pricing.following.shops.shopify import price_list as shopify_list
from pricing.following.shops.shopify import products as shopify_products
from pricing.following.shops.shopify import webhook as shopify_webhook
from pricing.following.shops.sitemap import price_list as sitemap_list
from pricing.following.shops.woocommerce import export as woocommerce_export
from pricing.following.shops.woocommerce import price_list as woocommerce_list
from pricing.following.shops.woocommerce import products as woocommerce_products
from pricing.following.shops.woocommerce import webhook as woocommerce_webhook
from pricing.models import PriceSource, SigningSecret


class ListReader(Protocol):
    """A system's price_list.py. Its functions raise NoPriceListError, FetchError or HostBusyError."""

    MARKS: re.Pattern[str]  # what gives the system away in a page

    def find(self, source: PriceSource, home: HomePage) -> PriceList | None:
        """Reads the list of a new source, or returns None if the shop has none of this kind."""

    def read(self, source: PriceSource) -> PriceList:
        """Reads the list of a source again."""


# They are tried in this order, but first those whose marks the home page has, and a sitemap that robots.txt names.
PRICE_LISTS: dict[str, ListReader] = {
    PriceSource.Kind.SHOPIFY: shopify_list,
    PriceSource.Kind.WOOCOMMERCE: woocommerce_list,
    PriceSource.Kind.SITEMAP: sitemap_list,
}
WEBHOOKS: dict[str, ModuleType] = {
    SigningSecret.Kind.SHOPIFY.value: shopify_webhook,
    SigningSecret.Kind.WOOCOMMERCE.value: woocommerce_webhook,
}


def register_file_formats() -> None:
    """Lets catalogues/ read the files of shop systems. Called once, when Django starts."""
    READERS[Format.SHOPIFY_JSON] = shopify_products.read_rows
    TABLES[Format.SHOPIFY_TEXT] = shopify_export.TABLE
    EXPORTS_BY_HEADER[Format.SHOPIFY_TEXT] = shopify_export.is_shopify_header

    READERS[Format.WOOCOMMERCE_JSON] = woocommerce_products.read_rows
    TABLES[Format.WOOCOMMERCE_TEXT] = woocommerce_export.TABLE
    EXPORTS_BY_ROWS[Format.WOOCOMMERCE_TEXT] = woocommerce_export.is_export
