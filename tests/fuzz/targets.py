"""Every parser of what comes from outside: what it is fed, how, and which refusals it has declared. No database."""

from __future__ import annotations

import io
import json
import zipfile
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, date, datetime

from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.catalogues.rows.row_interpreter import interpret
from pricing.feeds import cloudevents, formats, observations
from pricing.feeds.errors import FeedError
from pricing.feeds.strict_json import parse_json
from pricing.fetching.robots import Robots, decode_robots
from pricing.following.shops.shopify import webhook as shopify
from pricing.following.shops.sitemap import sitemaps
from pricing.following.shops.webhook_fields import UnknownTopicError
from pricing.following.shops.woocommerce import webhook as woocommerce
from pricing.money import ecb_files
from pricing.money.number_format import NumberColumn, UnclearNumbersError
from pricing.names.bottle_sizes import UnclearSizeError, read_packing
from pricing.names.codes import InvalidCodeError, read_gtin, read_lwin
from pricing.names.details import UnclearVintageError, read_title, read_vintage
from pricing.names.likeness import compare
from pricing.names.listed import ListedPrice, read_listing
from pricing.names.matching import describe_listing
from pricing.names.products import is_wine
from pricing.names.wine_names import read_wine
from pricing.pictures.convert import FORMATS, UnusablePictureError, convert
from pricing.tables.limits import UnreadableFileError
from tests.fuzz.mutate import gzipped, zipped
from tests.helpers.catalogues.reading import take, workbook
from tests.helpers.cellars.exports import BOTTLES, CONSUMED, INVENTORY, LIST, PURCHASE, browser, tabs
from tests.helpers.cellars.exports import read as read_cellar
from tests.helpers.feeds.shops import shopify_product, shopify_variant, woo_product
from tests.helpers.pictures.shop import bottle_photo
from tests.helpers.sources.sitemap_shops import index, urlset
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError
from winecellar.cellars.photos.label_details import read_details
from winecellar.cellars.photos.label_words import LabelWords
from winecellar.cellars.photos.reading import LabelLine

NOW = datetime(2026, 3, 14, 9, 12, 4, tzinfo=UTC)
OBSERVATION = {"wine_id": "wn_4417", "price": "154.00", "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"}
EVENT = {"specversion": "1.0", "id": "1", "source": "/shop", "type": "price", "time": "2026-03-14T09:12:04Z"}
CSV = (
    "id,title,price,currency,size,vintage,availability\n"
    "7,Ch. Montrose 2016,154.00,EUR,75cl,2016,in stock\n8,Yquem,1 230,,,,\n"
)
RSS = (
    '<?xml version="1.0" encoding="UTF-8"?><rss version="2.0" xmlns:g="http://base.google.com/ns/1.0"><channel><item>'
    "<g:id>7</g:id><title>Ch. Montrose &amp; <![CDATA[x]]> 2016</title><g:price>154.00 EUR</g:price>"
    "<g:availability>in_stock</g:availability><g:size>75cl</g:size></item></channel></rss>"
)
SHOPIFY = (
    "Handle,Title,Published,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price,Status\n"
    "yquem,Ch. d'Yquem 2011,true,Size,75cl,Y,3,230.00,active\nyquem,,,,150cl,,0,480.00,\n"
)
HEAD = ["id", "name", "price"]
WORKBOOK = workbook([HEAD, [7, "Ch. Montrose 2016", 154.5], [8, "Yquem", date(2030, 5, 1)]], formats={"C2": '"£"0.00'})
WINE_SEARCHER = (
    '<?xml version="1.0"?><wine-searcher-datafeed><product-list><row><name>Montrose</name><price>154</price>'
    "<vintage>2016</vintage><bottle-size>75cl</bottle-size><link>https://shop.example/7</link></row></product-list>"
    "</wine-searcher-datafeed>"
)
VIVINO = (
    "<vivino-product-list><product><product-name>Montrose 2016</product-name><price>154.00</price>"
    '<bottles size="750 ml" quantity="1"/><product-id>7</product-id></product></vivino-product-list>'
)
RATES = b"Date,USD,JPY,TRL,\n2026-03-13,1.1002,161.33,N/A,\n1999-01-04,1.1789,133.73,372274,\n"
DAILY = b"Date, USD, JPY, BGN, \n13 March 2026, 1.1002, 161.33, N/A, \n"


@dataclass(frozen=True)
class Target:
    """`feed` gives the parser one input. It raises what the parser does, but for what it has `declared`."""

    name: str
    seeds: Sequence[bytes]
    feed: Callable[[bytes], object]
    declared: tuple[type[Exception], ...] = ()
    is_json: bool = False
    pack: Callable[[bytes], bytes] | None = None  # every other input, so that what is inside is damaged too


SHEET = "xl/worksheets/sheet1.xml"
with zipfile.ZipFile(io.BytesIO(WORKBOOK)) as _whole:
    PARTS = {name: _whole.read(name) for name in _whole.namelist()}


def _sheet(content: bytes) -> object:
    """A workbook with these bytes as its sheet: damage to the archive itself ends at its check sums."""
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as damaged:
        for name, part in PARTS.items():
            damaged.writestr(name, content if name == SHEET else part)
    return _catalogue("list.xlsx")(out.getvalue())


def _json(document: object) -> bytes:
    return json.dumps(document).encode()


def _feed_of(media_type: str, **headers: str) -> Callable[[bytes], object]:
    return lambda body: formats.read(media_type, headers, body, merchant_id="mch_082", now=NOW)


def _binary_event(body: bytes) -> object:
    """The headers of an event in binary form are from outside too."""
    head, _, rest = body.partition(b"\n\n")
    lines = [line.partition(b":") for line in head.decode("latin-1").encode("latin-1").split(b"\n")]
    headers = {f"ce-{name.decode('latin-1').lower()}": value.decode("latin-1") for name, _, value in lines}
    return formats.read(observations.JSON, headers, rest, merchant_id="mch_082", now=NOW)


def _shopify(body: bytes) -> object:
    headers = {shopify.TOPIC: "products/update", shopify.TRIGGERED: "2026-03-14T09:12:04.5Z"}
    return shopify.adapt(headers, parse_json(body), currency="USD", now=NOW)


def _woo(body: bytes) -> object:
    return woocommerce.adapt({woocommerce.TOPIC: "product.updated"}, parse_json(body), currency="EUR", now=NOW)


def _catalogue(name: str, file_format: str = "") -> Callable[[bytes], object]:
    settings = FileSettings(currency="EUR", format=file_format)

    def read(content: bytes) -> object:
        """As a refresh does: every row, then what each one means. `take` lets pass a declared refusal of the file."""
        taken = take(content, name=name, currency="EUR", format=file_format)
        numbers = NumberColumn()
        numbers.feed(row.price for row in taken.raw)
        style = numbers.style()
        meant = [interpret(row, settings, style, NOW) for row in taken.raw]
        assert all(isinstance(one, (ListedPrice, RejectedRow)) for one in meant)
        if taken.fault:
            raise taken.fault
        return meant

    return read


def _label(data: bytes) -> None:
    lines = [LabelLine(text, 1) for text in data.decode(errors="replace").split("|")]
    read_details(lines, this_year=2026)
    LabelWords(lines, known=()).find("arbelle")


def _words(content: bytes) -> object:
    """All that is read of a single field."""
    text = content.decode("utf-8", "replace").replace("\x00", "")
    for read, refusals in (
        (read_packing, UnclearSizeError),
        (read_vintage, UnclearVintageError),
        (read_title, (UnclearVintageError, UnclearSizeError)),
        (read_gtin, InvalidCodeError),
        (read_lwin, InvalidCodeError),
    ):
        with suppress(refusals):  # type: ignore[arg-type]
            read(text)
    return (
        interpret(
            RawRow(line=1, source_id="7", title=text, price=text[:40]), FileSettings(), NumberColumn().style(), NOW
        ),
        compare(read_wine(text), MONTROSE),
        is_wine(listed := read_listing(text, producer=text[:20], category=text[20:60])),
        (described := describe_listing(listed, shop="Shop", default_size_ml=None)).facts,
        described.keys,
    )


MONTROSE = read_wine("Ch. Montrose", producer="Château Montrose")
STORE_PRODUCT = {
    "id": 7,
    "name": "Ch. Montrose &#8211; 2016",
    "permalink": "https://shop.example/7",
    "is_in_stock": True,
    "prices": {"price": "15400", "currency_code": "EUR", "currency_minor_unit": 2},
    "attributes": [{"name": "Size", "terms": [{"name": "75cl"}]}],
}
MUCH_BEFORE = RSS.replace("<rss", "<!-- a --><?b?>" * 30 + "<rss")
CELLARS = [tabs(each, {}) for each in (INVENTORY, LIST, BOTTLES, PURCHASE, CONSUMED)]
TARGETS = [
    Target(
        "canonical",
        [_json({"observations": [OBSERVATION, {**OBSERVATION, "price": 154}]})],
        _feed_of(observations.JSON),
        (FeedError,),
        is_json=True,
    ),
    Target(
        "ndjson",
        [_json(OBSERVATION) + b"\n" + _json(OBSERVATION) + b"\n"],
        _feed_of(formats.NDJSON),
        (FeedError,),
    ),
    Target(
        "cloudevent",
        [_json({**EVENT, "data": OBSERVATION})],
        _feed_of(cloudevents.CLOUDEVENT),
        (FeedError,),
        is_json=True,
    ),
    Target(
        "cloudevents",
        [_json([{**EVENT, "data": OBSERVATION}] * 2)],
        _feed_of(cloudevents.CLOUDEVENTS),
        (FeedError,),
        is_json=True,
    ),
    Target(
        "cloudevent in headers",
        [b"\n".join(f"{k}:{v}".encode() for k, v in EVENT.items()) + b"\n\n" + _json(OBSERVATION)],
        _binary_event,
        (FeedError,),
    ),
    Target(
        "shopify",
        [_json(shopify_product()), _json(shopify_product(shopify_variant(1, "9", "6 x 75cl")))],
        _shopify,
        (FeedError, UnknownTopicError),
        is_json=True,
    ),
    Target("woocommerce", [_json(woo_product())], _woo, (FeedError, UnknownTopicError), is_json=True),
    Target(
        "catalogue csv",
        [CSV.encode(), CSV.replace(",", "\t").encode("cp1252"), SHOPIFY.encode()],
        _catalogue("list.csv"),
        (UnclearNumbersError, UnreadableFileError),
        pack=gzipped,
    ),
    Target(
        "catalogue xml",
        [
            RSS.encode(),
            WINE_SEARCHER.encode(),
            VIVINO.encode(),
            RSS.replace("<rss", "<!-- a --><?b?>" * 30 + "<rss").encode(),
        ],
        _catalogue("list.xml"),
        (UnclearNumbersError, UnreadableFileError),
        pack=gzipped,
    ),
    Target(
        "catalogue gzip",
        [gzipped(CSV.encode()), gzipped(RSS.encode())],
        _catalogue("list.csv.gz"),
        (UnclearNumbersError, UnreadableFileError),
    ),
    Target(
        "catalogue workbook",
        [WORKBOOK, workbook([["Price list"], [], HEAD, ["7", "Yquem", "=1+1"]])],
        _catalogue("list.xlsx"),
        (UnclearNumbersError, UnreadableFileError),
    ),
    Target(
        "shopify products",
        [_json({"products": [shopify_product(), shopify_product(shopify_variant(1, "9", "6 x 75cl"))]})],
        _catalogue("", "shopify-json"),
        (UnclearNumbersError, UnreadableFileError),
    ),
    Target(
        "woocommerce products",
        [_json(STORE_PRODUCT), _json([STORE_PRODUCT, {**STORE_PRODUCT, "id": 8, "variation": "Size: Magnum"}])],
        _catalogue("", "woocommerce-json"),
        (UnclearNumbersError, UnreadableFileError),
    ),
    Target(
        "sitemap",
        [urlset("https://shop.example/rosé?a=1"), index("https://shop.example/1.xml"), b"https://shop.example/1\n"],
        lambda body: list(sitemaps.read_entries(body, "https://shop.example/sitemap.xml")),
        (UnreadableFileError,),
        pack=gzipped,
    ),
    Target(
        "robots.txt",
        [b"User-agent: *\nDisallow: /*?q=%C3$\nAllow: /a\nCrawl-delay: 1.5\nSitemap: https://shop.example/s.xml\n"],
        lambda body: Robots(decode_robots(body)).allows("https://shop.example/a?q=1"),
    ),
    Target("workbook sheet", [PARTS[SHEET]], _sheet, (UnclearNumbersError, UnreadableFileError)),
    Target(
        "cellar file",
        [*CELLARS, browser(INVENTORY, {"Barcode": "2"}), workbook([list(INVENTORY), list(INVENTORY.values())])],
        read_cellar,
        (UnreadableCellarFileError,),
    ),
    Target(
        "rates",
        [RATES, DAILY, zipped(RATES)],
        lambda content: ecb_files.read_ecb_file(content, today=date(2026, 3, 14)),
        (ecb_files.RatesError,),
        pack=zipped,
    ),
    Target(
        "pictures",
        [bottle_photo(each, size=(500, 120), mode="P" if each == "GIF" else "RGB") for each in FORMATS],
        convert,
        (UnusablePictureError,),
    ),
    Target("labels", [b"CHATEAU|D'ARBELLE|2 0 1 9|Pauillac|13% vol 150 cl|since 1985"], _label, ()),
    Target(
        "words",
        [b"Ch. Montrose 2016 6 x 75cl", b"Magnum", b"4006381333931", b"1012781", b"1.234,50 EUR"],
        _words,
        (UnclearNumbersError,),
    ),
]
