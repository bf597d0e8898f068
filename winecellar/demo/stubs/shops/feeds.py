"""Writes product feeds: Google Merchant Center and CSV."""

from __future__ import annotations

import csv
import html
import io
from collections.abc import Mapping

from winecellar.demo.stubs.shops.shop import NOT_FOUND, Answer, Shop


def answer_feed(shop: Shop, path: str, query: Mapping[str, str]) -> Answer:
    if path == "/google.xml":
        return 200, _google_feed(shop), "application/rss+xml", {}
    if path == "/stock.csv":
        out = io.StringIO()
        writer = csv.writer(out, lineterminator="\n")
        writer.writerow(["sku", "producer", "name", "price", "currency", "stock"])
        for bottle in shop.bottles:
            stock = 12 if bottle.in_stock else 0
            writer.writerow([bottle.id, bottle.producer, bottle.title, bottle.price, shop.currency, stock])
        return 200, out.getvalue(), "text/csv", {}
    return NOT_FOUND


def _google_feed(shop: Shop) -> str:
    items = "".join(
        f"<item><g:id>{bottle.id}</g:id><g:title>{html.escape(bottle.title)}</g:title>"
        f"<g:brand>{html.escape(bottle.producer)}</g:brand><g:product_type>{html.escape(bottle.category)}</g:product_type>"
        f"<g:link>{shop.page_of(bottle)}</g:link><g:price>{bottle.price} {shop.currency}</g:price>"
        f"<g:availability>{'in_stock' if bottle.in_stock else 'out_of_stock'}</g:availability></item>\n"
        for bottle in shop.bottles
    )
    namespace = "http://base.google.com/ns/1.0"
    return (
        f'<?xml version="1.0"?>\n<rss version="2.0" xmlns:g="{namespace}"><channel>\n'
        f"<title>{html.escape(shop.name)}</title>\n{items}</channel></rss>\n"
    )
