"""Builds shops' pages."""

import json
from typing import Any

NAME = "Château Figeac 2015"


def offer(price: Any = "154.00", **more: Any) -> dict[str, Any]:
    stock = "https://schema.org/InStock"
    return {"@type": "Offer", "price": price, "priceCurrency": "USD", "availability": stock, **more}


def product(*offers: Any, name: str = NAME, **more: Any) -> dict[str, Any]:
    return {"@type": "Product", "name": name, "offers": list(offers) or offer(), **more}


def script(document: Any, before: str = "", after: str = "") -> str:
    return f'<script type="application/ld+json">{before}{json.dumps(document)}{after}</script>'


def page(*documents: Any, heading: str = NAME, head: str = "", body: str = "") -> str:
    scripts = "".join(map(script, documents))
    return f"<!doctype html><title>Shop</title>{head}{scripts}<body><h1>{heading}</h1>{body}"


def item(name: str, price: str, attributes: str = "") -> str:
    return f"""<div {attributes} itemscope itemtype="https://schema.org/Product"><b itemprop="name">{name}</b>
    <p itemprop="offers" itemscope itemtype="https://schema.org/Offer"><span itemprop="price">{price}</span></div>"""


def tags(**values: str) -> str:
    return "".join(f'<meta property="og:{name.replace("__", ":")}" content="{text}">' for name, text in values.items())


def show(site, *offers, path="/figeac", name=NAME, body="", **more):
    """Lets a site show a product, and returns its address."""
    return site.shows(path, page(product(*offers, name=name, **more), heading=name, body=body).encode(errors="ignore"))
