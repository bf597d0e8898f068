"""Writes one product in each of the forms in which WooCommerce gives it out."""

import csv
import html
import io
import json
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from tests.helpers.pasted.markup import offer, page, product

URL = "https://shop.example/product/wine/"
ID = 70


@dataclass
class WooProduct:
    """A fact has a value or a list of them. A variation is its price and its options."""

    name: str
    price: str = ""
    facts: dict[str, Any] = field(default_factory=dict)
    variations: list[tuple[str, dict[str, str]]] = field(default_factory=list)
    visibility: str = "visible"

    @property
    def kind(self) -> str:
        return "variable" if self.variations else "simple"

    @property
    def choices(self) -> dict[str, list[str]]:
        names = dict.fromkeys(name for _, options in self.variations for name in options)
        return {name: list(dict.fromkeys(each[name] for _, each in self.variations if name in each)) for name in names}

    @property
    def attributes(self) -> dict[str, list[str]]:
        return {name: each if isinstance(each, list) else [each] for name, each in self.facts.items()} | self.choices

    def numbered(self) -> list[tuple[int, str, dict[str, str]]]:
        return [(number, *variation) for number, variation in enumerate(self.variations, ID + 1)]

    def name_with(self, options: dict[str, str]) -> str:
        return f"{self.name} - {', '.join(options.values())}"

    def in_store_api(self) -> tuple[dict[str, Any], list[dict[str, Any]]]:
        def entry(number: int, price: str, **more: Any) -> dict[str, Any]:
            prices = {"price": str(int(Decimal(price or 1) * 100)), "currency_code": "USD", "currency_minor_unit": 2}
            return {"id": number, "name": self.name, "prices": prices, **more}

        attributes = [
            {"name": name, "terms": [{"name": value} for value in values]} for name, values in self.attributes.items()
        ]
        variations = [
            entry(number, price, type="variation", parent=ID, variation=", ".join(map(": ".join, options.items())))
            for number, price, options in self.numbered()
        ]
        return entry(ID, self.price, type=self.kind, attributes=attributes), variations

    def as_webhooks(self) -> list[dict[str, Any]]:
        """Returns the product's, and then those of its variations."""
        shared = {"date_modified_gmt": "2026-03-14T09:12:04", "catalog_visibility": self.visibility}
        attributes = [{"name": name, "options": values} for name, values in self.attributes.items()]
        own = {"id": ID, "type": self.kind, "name": self.name, "price": self.price, "attributes": attributes}
        documents = [shared | own | {"variations": [number for number, _, _ in self.numbered()]}]
        for number, price, options in self.numbered():
            chosen = [{"name": name, "option": value} for name, value in options.items()]
            variation = {"id": number, "type": "variation", "parent_id": ID, "name": self.name_with(options)}
            documents.append(shared | variation | {"price": price, "attributes": chosen})
        return documents

    def as_export(self) -> str:
        def cells(attributes: dict[str, list[str]]) -> list[str]:
            texts = {
                name: ", ".join(each.replace(",", "\\,") for each in values) for name, values in attributes.items()
            }
            return [*(cell for pair in texts.items() for cell in pair), *[""] * 2 * (5 - len(texts))]

        header = ["ID", "Type", "Name", "Published", "Visibility in catalog", "Regular price", "Parent"]
        header += [f"Attribute {number} {part}" for number in range(1, 6) for part in ("name", "value(s)")]
        rows = [header, [ID, self.kind, self.name, 1, self.visibility, self.price, "", *cells(self.attributes)]]
        for number, price, options in self.numbered():
            chosen = cells({name: [value] for name, value in options.items()})
            rows.append([number, "variation", self.name_with(options), 1, self.visibility, price, f"id:{ID}", *chosen])
        text = io.StringIO()
        csv.writer(text).writerows(rows)
        return text.getvalue()

    def table(self) -> str:
        rows = (f"<tr><th>{name}<td><p>{', '.join(values)}</p>" for name, values in self.attributes.items())
        return f"<table>{''.join(rows)}</table>"

    def form(self, url: str = URL, **fields: Any) -> str:
        """Its variations know their options only by slugs."""
        keys = {name: f"attribute_pa_{number}" for number, name in enumerate(self.choices)}
        variations = [
            {
                "attributes": {
                    key: f"slug-{self.choices[name].index(options[name])}" if name in options else ""
                    for name, key in keys.items()
                },
                "display_price": float(price),
                "variation_id": number,
                **fields,
            }
            for number, price, options in self.numbered()
        ]
        lists = "".join(
            f'<label for="{key}">{name}</label><select id="{key}" name="{key}"><option value="">Choose'
            + "".join(f'<option value="slug-{number}">{value}' for number, value in enumerate(self.choices[name]))
            + "</select>"
            for name, key in keys.items()
        )
        data = html.escape(json.dumps(variations))
        return f'<form action="{url}" data-product_variations="{data}">{lists}<button>Add to cart</button></form>'

    def as_page(self, body: str | None = None, url: str = URL) -> bytes:
        """With an empty `body`, it has only its markup."""
        low, *others = sorted({Decimal(price) for price, _ in self.variations} or {Decimal(self.price)})
        span = others and {"lowPrice": str(low), "highPrice": str(others[-1]), "priceCurrency": "USD"}
        if body is None:
            body = (self.form(url) if self.variations else "<button>Add to cart</button>") + self.table()
        return page(product(span or offer(str(low)), name=self.name), heading=self.name, body=body).encode()
